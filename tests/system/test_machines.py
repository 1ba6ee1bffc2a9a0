# SPDX-License-Identifier: AGPL-3.0-or-later
"""Forming a cluster on separate hosts."""
import hashlib
import json
import shutil
import time

import pytest
from cluster import base32, raw_id
from kadenza import wait_until
from machines import (ADD_ACCOUNT, PASSWORD, SERVE_IPV6, check_shared, first_node, form_cluster, logs_in,
                      members_report, next_node, operate, refusal, root_of, token_of, trusts,
                      wait_connected, warnings)
from nemesis import partitioned


@pytest.mark.real_timeouts
@pytest.mark.timeout(600)
def test_the_guides_cluster_shares_a_real_album(hosts, album):
    lan = hosts.lan()
    machines = [hosts.host(lan) for _ in range(3)]
    machines[2].limit_uplink(2e6)
    nodes = form_cluster(machines)
    operate(nodes[1], *ADD_ACCOUNT, "--password-stdin", input=PASSWORD)

    files = sorted(path for path in album.iterdir() if path.suffix)
    for number, node in enumerate(nodes):
        result = node.cli("upload", *files[number::3], timeout=400)
        assert result.returncode == 0, result.stdout + result.stderr

    originals = {base32(hashlib.sha256(path.read_bytes()).digest()): path for path in files}
    for node in nodes:
        wait_until(lambda: len(node.json("/songs")["items"]) == len(files), f"{node.name} lists the album", 60)
        for song in node.json("/songs")["items"]:
            wait_until(lambda: song["id"] in [hit["id"] for hit in node.search(song["title"])["songs"]], "it is found")
            assert node.audio(song["id"]).content == originals[song["audio_hash"]].read_bytes()
        assert logs_in(node, "ana")
        assert trusts(machines[0], root_of(nodes[0]), node.host.addresses[0])


def test_a_cluster_forms_over_ipv6(hosts, next_tune):
    lan = hosts.lan(ipv4=False, ipv6=True)
    first = first_node(hosts.host(lan), SERVE_IPV6).start()
    host = hosts.host(lan)
    assert "--rpc [::]:4748" in refusal(next_node(host, first))
    assert len(members_report(first)["members"]) == 1

    second = first_node(host, [*SERVE_IPV6, "--join", token_of(first)]).start()
    wait_connected([first, second])
    check_shared([first, second], next_tune)
    urls = [url for member in first.json("/network")["nodes"] for url in member["http"]]
    assert sorted(urls) == ["https://[fd00:1::1]:4747", "https://[fd00:1::2]:4747"]


def test_the_issuer_has_interfaces_that_lead_elsewhere(hosts, next_tune):
    unrouted, silent, shared = hosts.lan(), hosts.lan(), hosts.lan()
    machines = [hosts.host(unrouted, silent, shared), hosts.host(shared), hosts.host(hosts.lan(), shared)]
    machines[1].run(f"ip route add {machines[0].addresses[1]} via {machines[2].addresses[1]}")  # not forwarded
    check_shared(form_cluster(machines), next_tune)


@pytest.mark.parametrize("ipv6", [False, True])
def test_the_issuer_is_reached_at_another_address_than_it_sends_from(hosts, next_tune, ipv6):
    behind, shared = hosts.lan(not ipv6, ipv6), hosts.lan(not ipv6, ipv6)
    issuer, other = hosts.host(behind, shared), hosts.host(shared)
    other.run(f"ip route add {issuer.addresses[0]} via {issuer.addresses[1]}")
    advertised = f"[{issuer.addresses[0]}]:4748" if ipv6 else f"{issuer.addresses[0]}:4748"
    first = first_node(issuer, [*SERVE_IPV6, "--advertise", advertised]).start()
    second = first_node(other, [*SERVE_IPV6, "--join", token_of(first)]).start()
    wait_connected([first, second])
    check_shared([first, second], next_tune)


def test_an_unfinished_join_blocks_no_upload_and_recovers_from_an_unusable_seed(hosts, next_tune):
    lan = hosts.lan()
    first = first_node(hosts.host(lan)).start()
    wait_connected([first])
    second = next_node(hosts.host(lan), first)
    second.options += ["--https-name", "public.example"]
    assert "There is no certificate" in refusal(second)
    first.stored(next_tune())
    assert "host1" in warnings(first, "pending_join")[0]

    membership = json.loads((second.data / "membership").read_text())
    seed = raw_id(membership["seeds"][0])
    assert bytes([192, 168, 1, 1]) in seed
    membership["seeds"] = [base32(seed.replace(bytes([192, 168, 1, 1]), bytes(4)))]
    (second.data / "membership").write_text(json.dumps(membership))
    first.stop()
    for node in (first, second):
        (node.data / "contacts").unlink(missing_ok=True)
    nodes = [first.start(), first_node(second.host).start()]
    wait_connected(nodes)
    check_shared(nodes, next_tune)
    assert not warnings(first, "pending_join")


def test_only_a_lone_node_changes_its_cluster(hosts, next_tune):
    lan = hosts.lan()
    first, empty, full = [first_node(hosts.host(lan)).start() for _ in range(3)]
    tune = next_tune()
    song = full.stored(tune)
    stale = token_of(full)
    empty.stop()
    full.stop()

    before = (empty.data / "membership").read_bytes()
    empty.options += ["--join", stale]
    assert "not found" in refusal(empty)
    assert (empty.data / "membership").read_bytes() == before

    joined = next_node(empty.host, first).start()
    wait_connected([first, joined])
    check_shared([first, joined], next_tune)
    assert trusts(first.host, root_of(first), joined.host.addresses[0])
    assert {member["name"] for member in members_report(joined)["members"]} == {first.name, joined.name}

    full.start()
    joined.stop()
    assert "kadenza node drain" in refusal(next_node(joined.host, full))
    assert len(members_report(full)["members"]) == 1, "the token was not used"

    full.stop()
    merged = next_node(full.host, first).start()
    wait_connected([first, merged])
    wait_until(lambda: first.audio(song["id"]).content == tune, "the cluster plays the song that it brought")


def test_a_copied_data_folder_is_named(hosts):
    lan = hosts.lan()
    first, second = form_cluster([hosts.host(lan), hosts.host(lan)])
    copy = first_node(hosts.host(lan))
    second.stop()
    shutil.copytree(second.data, copy.data)
    for node in (first, second.start(), copy.start()):
        [warning] = wait_until(lambda: warnings(node, "duplicate_node"), f"{node.name} notices", 90)
        assert "host1 is running twice" in warning
        assert second.host.addresses[0] in warning and copy.host.addresses[0] in warning
    wait_until(lambda: "running twice" in copy.log(), "the copy logs it")


@pytest.mark.timeout(600)
def test_the_sides_of_a_partition_reunite_after_all_nodes_have_restarted(hosts):
    lan = hosts.lan()
    nodes = form_cluster([hosts.host(lan) for _ in range(4)])
    sides = nodes[:2], nodes[2:]

    def contacts(node):
        return node.json("/network/lookup/" + base32(bytes(32)))["nearest"]

    with partitioned(*sides):
        # The first restart empties the tables of the other side, and the second the saved ones.
        for _ in range(2):
            for node in nodes:
                node.stop()
            for node in nodes:
                node.start()
            for side in sides:
                wait_connected(side)
        time.sleep(100)  # the partition outlasts the retries that follow a start
        known = len(contacts(nodes[0]))
    wait_until(lambda: all(len(contacts(node)) == known + 2 for node in nodes), "lookups find the other side", 120)
