# SPDX-License-Identifier: AGPL-3.0-or-later
"""A node whose disk fills up, is unplugged, turns read-only or hangs."""
import concurrent.futures
import shutil
import socket

import pytest
from cluster import Cluster, at_node
from disks import health, problems
from kadenza import assert_problem, wait_until


def wait_for_disk(node, state):
    wait_until(lambda: f'kadenza_disk_state{{state="{state}"}} 1' in node.get("/metrics").text, f"the disk is {state}")


def log_in(node):
    account = {"user": "ana", "password": "a long password"}
    assert node.request("POST", "/users", json=account).status_code == 201
    return node.request("POST", "/session", json=account)


def test_replicas_leave_a_reserve_for_the_database(new_node, new_disk, next_tune):
    disk = new_disk(megabytes=16)
    cluster = Cluster(new_node)
    large = cluster.add("--write-quorum", "1")
    small = cluster.add(data=disk.path / "data")
    cluster.wait_complete()
    songs = [large.stored(next_tune(seconds=120)) for _ in range(18)]
    wait_for_disk(small, "full")
    assert shutil.disk_usage(disk.path).free > 2 << 20
    assert "audio_disk_full" in problems(small) and "member_disk_full" in problems(large)
    assert log_in(small).status_code == 201
    small.finds(songs[-1], songs[-1]["title"])
    assert small.stop() == 0
    small.start()


def test_a_node_starts_on_a_disk_that_another_program_filled(new_node, new_disk, next_tune):
    disk = new_disk(megabytes=24)
    node = Cluster(new_node).add(data=disk.path / "data")
    tune = next_tune()
    song = node.stored(tune)
    disk.fill()
    wait_until(lambda: shutil.disk_usage(disk.path).free > 0, "the node releases ballast")
    assert log_in(node).status_code == 201
    assert node.stop() == 0
    disk.fill()
    assert "data_disk_full" in problems(node)
    node.start()
    assert node.audio(song["id"]).content == tune

    node.kill()
    (node.data / "ballast").unlink(missing_ok=True)  # as after an upgrade
    disk.fill()
    node.start()
    assert node.audio(song["id"]).content == tune
    disk.free()
    node.stored(next_tune())


def test_an_unplugged_disk_is_repaired_elsewhere_and_returns_without_a_restart(new_node, new_disk, next_tune):
    disk = new_disk()
    cluster = Cluster(new_node)
    first = cluster.add("--replicas", "2", "--capacity", "40MB")
    usb = cluster.add("--audio", disk.path / "audio", "--capacity", "40MB")
    third = cluster.add("--capacity", "40MB")
    cluster.wait_complete()
    tune = next_tune()
    song = usb.stored(tune, **cluster.tags_placed_on(usb))
    assert len(cluster.holders(song)) == 2

    disk.unplug()
    wait_for_disk(usb, "missing")
    assert usb.get("/readyz").status_code == 503
    assert "cannot read its audio disk" in usb.cli("node", "drain", "--data", usb.data).stderr
    assert usb.audio(song["id"]).content == tune
    assert "audio_disk_missing" in problems(usb) and "node1" in problems(first)["member_disk_down"]
    wait_until(lambda: first.holds(song) and third.holds(song), "the song is copied in its place")
    first.stored(next_tune())
    assert not any(disk.path.iterdir()), "nothing is written to the mount point"

    disk.plug_in()
    wait_for_disk(usb, "working")
    assert usb.holds(song)
    wait_until(lambda: health(first)["nodes"][1].get("songs"), "the returned disk's copies count")
    assert usb.get("/readyz").status_code == 200
    usb.stored(next_tune())
    assert usb.json("/network")["repair"]["rotten"] == 0
    assert "corrupt" not in usb.log()


def test_a_read_only_disk_plays_and_refuses_uploads(new_node, new_disk, next_tune):
    disk = new_disk()
    node = new_node("--audio", disk.path / "audio")
    tune = next_tune()
    song = node.stored(tune)
    disk.set_read_only(True)
    for starts in (2, 3):
        assert assert_problem(node.upload(next_tune()), 503, "unavailable")["message_id"] == "disk_read_only"
        assert assert_problem(node.get("/readyz"), 503, "unavailable")["message_id"] == "node_disk_down"
        assert "audio_disk_read_only" in problems(node)
        assert node.audio(song["id"]).content == tune
        assert node.stop() == 0
        node.launch()
        wait_until(lambda: node.log().count("Kadenza is ready") == starts, "the node serves")  # noqa: B023
    disk.set_read_only(False)
    wait_until(node.is_ready, "the node is ready")
    node.stored(next_tune())


@pytest.mark.real_timeouts
@pytest.mark.timeout(180)
def test_a_hung_disk_delays_one_upload_and_no_search(new_node, new_disk, next_tune):
    disk = new_disk(freezable=True)
    cluster = Cluster(new_node)
    first = cluster.add("--capacity", "40MB")
    nas = cluster.add("--audio", disk.path / "audio", "--capacity", "40MB")
    cluster.add("--capacity", "40MB")
    cluster.wait_complete()
    song, tune = cluster.upload(first, [next_tune()])[0]
    nas.finds(song, song["title"])
    tunes = [next_tune() for _ in range(24)]  # more than the node has threads
    with concurrent.futures.ThreadPoolExecutor(len(tunes)) as pool, disk.hung():
        uploads = [pool.submit(first.stored, one) for one in tunes[:4]]
        refused = [pool.submit(nas.upload, one) for one in tunes[4:]]
        assert nas.search(song["title"])["songs"]
        first.stored(next_tune(), **cluster.tags_placed_on(nas))
        assert all(upload.result() for upload in uploads)
        assert {answer.result().status_code for answer in refused} <= {503, 429}
        assert assert_problem(nas.get("/readyz"), 503, "unavailable")["message_args"] == ["not_responding"]
        assert "audio_disk_not_responding" in problems(nas)
        assert nas.audio(song["id"]).content == tune
    wait_for_disk(nas, "working")
    wait_until(lambda: health(first)["under_replicated"] == 0, "the node catches up", 120)


def test_the_doctor_explains_why_a_stopped_node_cannot_start(new_node, new_disk, next_tune):
    disk = new_disk()
    node = new_node("--audio", disk.path / "audio")
    song = node.stored(next_tune())
    node.stop()
    assert problems(node) == {}

    with socket.create_server(("127.0.0.1", node.port)):
        assert node.launch().process.wait(30) == 1
    assert str(node.port) in problems(node)["last_start_failed"]

    disk.unplug()
    assert node.launch().process.wait(30) == 1
    assert list(problems(node)) == ["audio_folder_missing"]
    shown = at_node(node, "doctor")
    assert shown.returncode == 3 and "Check that its disk is mounted" in shown.stdout

    (node.data / "blobs").unlink()  # the remedy for a dead disk
    node.start()
    assert [lost["id"] for lost in health(node)["lost"]["songs"]] == [song["id"]]
    node.stop()
    assert problems(node) == {}
