# SPDX-License-Identifier: AGPL-3.0-or-later
"""A small cluster lives through the ordinary accidents of its years, by following `kadenza doctor`."""
import shutil
import subprocess

import pytest
from disks import health, problems
from kadenza import wait_until
from machines import (first_node, next_node, operate, root_of, wait_connected, wait_problem,
                      wait_web_authority_copied)

DAY = 86400


@pytest.mark.timeout(1200)
def test_a_cluster_survives_its_founder_its_disks_and_400_days(hosts, new_disk, next_tune):
    lan = hosts.lan()
    machines = [hosts.host(lan) for _ in range(4)]
    for host in machines:
        host.set_clock(0)
    library = {}

    def upload(node):
        for tune in (next_tune(), next_tune()):
            library[node.stored(tune)["id"]] = tune

    def check_plays(nodes):
        for node in nodes:
            for song, tune in library.items():
                wait_until(lambda: node.audio(song).content == tune, f"{node.name} plays {song}")

    def check_recovered(nodes):
        wait_connected(nodes)
        for node in nodes:
            wait_until(lambda: not problems(node), f"doctor finds nothing on {node.name}", 180)
        report = health(nodes[0])
        short = len(library) if len(nodes) < report["replicas"] else 0
        assert (report["songs"], report["under_replicated"], report["lost"]["count"]) == (len(library), short, 0)
        check_plays(nodes)

    founder = first_node(machines[0]).start()
    ana, ben = next_node(machines[1], founder), next_node(machines[2], founder)
    small, removable = new_disk(megabytes=400), new_disk(megabytes=400)
    for node, disk in ((ana, small), (ben, removable)):
        node.options += ["--audio", disk.path / "audio"]
        node.start()
    root = root_of(founder)
    wait_connected([founder, ana, ben])
    upload(founder)
    wait_web_authority_copied([founder, ana, ben])
    check_recovered([founder, ana, ben])

    founder.kill()
    shutil.rmtree(founder.data)
    assert "kadenza cluster remove" in wait_problem(ana, "member_not_responding")
    check_plays([ana, ben])
    operate(ana, "cluster", "remove", founder.name)
    check_recovered([ana, ben])
    carl = next_node(machines[3], ana).start()
    nodes = [ana, ben, carl]
    check_recovered(nodes)

    small.fill()
    assert "Free" in wait_problem(ana, "audio_disk_full")
    upload(ben)
    check_plays(nodes)
    small.free()
    check_recovered(nodes)

    removable.unplug()
    assert "mount" in wait_problem(ben, "audio_disk_missing")
    assert ben.name in wait_problem(carl, "member_disk_down")
    upload(carl)
    check_plays(nodes)
    removable.plug_in()
    check_recovered(nodes)

    operate(carl, "node", "drain")
    assert carl.process.wait(60) == 0
    assert "kadenza cluster remove" in wait_problem(ben, "member_not_responding")
    operate(ben, "cluster", "remove", carl.name)
    check_recovered([ana, ben])
    operate(ben, "cluster", "replication", "--replicas", 2, "--yes")
    check_recovered([ana, ben])

    ben.stop()
    for host in machines:
        host.set_clock(400 * DAY)
    assert "Start it" in wait_problem(ana, "member_not_responding")
    check_plays([ana])
    ben.start()
    wait_connected([ana, ben])
    upload(ben)
    check_recovered([ana, ben])
    assert root_of(ana) == root_of(ben) == root
    for node in (ana, ben):
        verify = [*node.host.prefix(), "openssl", "s_client", "-connect", f"{node.host.addresses[0]}:{node.port}",
                  "-verify_return_error", "-CAfile", node.home / "root.pem"]
        (node.home / "root.pem").write_text(root)
        wait_until(lambda: subprocess.run(verify, input="", capture_output=True).returncode == 0,
                   "a device with the founder's root and today's date trusts the node")
