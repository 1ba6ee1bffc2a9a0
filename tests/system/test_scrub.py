# SPDX-License-Identifier: AGPL-3.0-or-later
"""One scrub reads stored copies, library folders and sidecars, and between its runs the disks are left alone."""
import datetime
import os
import shutil
from pathlib import Path

from disks import problems
from fixtures import mp3
from kadenza import wait_until
from test_folders import files, folder, write_album


def scrub(node):
    return node.json("/health")["scrub"]


def corrupt(path):
    before, content = path.stat(), bytearray(path.read_bytes())
    content[-2] ^= 1
    with open(path, "r+b") as file:
        file.write(content)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def unwatched_link(path, link):
    link.hardlink_to(path)
    return link


def test_a_standalone_node_checks_stored_copies_and_sidecars(new_node, next_tune):
    node = new_node("--scrub-every", "1s", standalone=True)
    song = node.stored(next_tune())
    sidecar = wait_until(lambda: next((node.data / "blobs/records").rglob("*.pb"), None), "the sidecar is written")
    good = sidecar.read_bytes()
    corrupt(sidecar)
    corrupt(node.blobs()[song["audio_hash"]])
    wait_until(lambda: sidecar.read_bytes() == good, "the sidecar is rewritten")
    wait_until(lambda: node.json("/health")["lost"]["count"] == 1, "the corrupt copy is not counted")


def test_every_file_of_a_folder_is_checked_also_beside_another_copy(new_node, tmp_path):
    node, music = new_node("--scrub-every", "1s", standalone=True), tmp_path / "Music"
    paths = write_album(music, "One", 0)
    node.stored(paths[0])
    album = paths[0].parent
    for name in ("a.log", "b.log", "c.log"):
        (album / name).write_text("no errors")
    paths += [album / "a.log", album / "c.log", Path(shutil.copy(paths[1], album / "copy.mp3"))]
    links = [unwatched_link(path, tmp_path / path.name) for path in paths]
    folder(node, "add", music)
    for link in links:
        corrupt(link)
    wait_until(lambda: {music / name for name, file in files(node).items() if file.get("suspect")} == set(paths),
               "the corrupt files are suspect")


def test_the_position_survives_a_restart_and_health_shows_the_date(new_node):
    node = new_node(standalone=True)
    since = wait_until(lambda: scrub(node).get("verified_since"), "the first pass")
    assert f"for corruption since {since[:10]}." in node.cli("health", "--data", node.data).stdout
    node.stop()
    (node.data / "scrub").write_text("32768 0 0 0\n0 1767225600000 0\n")  # half of a pass that began on that day
    node.start()
    wait_until(lambda: scrub(node).get("verified_since", "").startswith("2026-01-01"), "that pass is finished")


def test_a_watched_folder_is_scanned_at_three_in_the_morning(new_node, tmp_path):
    music = tmp_path / "Music"
    link = unwatched_link(write_album(music, "One", 0, 1)[0], tmp_path / "link")

    def is_scanned_when_due(seconds):
        """None if the node was not ready in time."""
        due = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
        zone = f"TZ=TEST{due - datetime.timedelta(hours=3):%H:%M:%S}"
        node = new_node(standalone=True, command_prefix=["env", zone])
        folder(node, "add", music)
        link.write_bytes(mp3.tune(1, title=f"After {seconds}", artist="Ana", album="One"))
        if datetime.datetime.now(datetime.timezone.utc) > due - datetime.timedelta(seconds=1):
            return None
        return wait_until(lambda: node.search(f"After {seconds}")["songs"], "the change is found", seconds + 60)

    assert any(map(is_scanned_when_due, (8, 60)))


def test_a_corrupt_copy_is_no_error_once_it_is_deleted(new_node, next_tune):
    node = new_node("--scrub-every", "1s")
    song = node.stored(next_tune())
    corrupt(node.blobs()[song["audio_hash"]])
    wait_until(lambda: "corrupt_songs_unrepaired" in problems(node), "the scrub finds it")
    assert node.request("DELETE", f"/songs/{song['id']}").ok
    node.cli_json("trash", "empty", "--yes")
    wait_until(lambda: not problems(node), "the error ends", 120)
