# SPDX-License-Identifier: AGPL-3.0-or-later
"""Nothing says that all is well while the backup could not be relied on."""
import contextlib
import shutil
import time

import pytest
from inbox import Inbox
from kadenza import wait_until
from retention.pool import digest
from retention.world import command, control, tree
from test_folder_backup import causes, said, status, wait_backed_up
from test_folders import folder
from test_holds import album, back_up, scan
from test_notifications import OFTEN, kinds, pass_hours, wait_noticed

pytestmark = pytest.mark.timeout(600)


def test_a_machine_that_is_off_during_its_hours_is_stuck(world):
    ana, _ = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    assert "on the same disk" in said(ana, "folder", "status") and "on the same disk" in said(ana, "folder", "verify")
    hour = time.localtime().tm_hour
    command(ana, "uplink", "set", "--rate", "0", "--hours-rate", "8Mbit/s",
            "--hours", f"{(hour + 8) % 24}:00-{(hour + 10) % 24}:00")
    scan(ana, album("New", 10))
    assert not causes(ana)
    pass_hours(world, 24)
    scan(ana, {"duplicate.mp3": album("Tides", 0)["Tides/1.mp3"]})
    assert not causes(ana)
    pass_hours(world, 3 * 24)
    wait_until(lambda: [one for one in control(ana, "doctor")["findings"]
                        if one.get("alert") and "Nothing has been copied for 4 days" in one["detail"]], "the alert")


def test_a_loss_is_told_although_the_node_was_off_for_a_month(world):
    with contextlib.closing(Inbox()) as inbox:
        ana, _ = world.join(*OFTEN, "--notify", inbox.url), world.join()
        back_up(ana, album("Kept", 0, tracks=5) | album("Lost", 10))
        control(ana, "doctor")
        shutil.rmtree(ana.disk.root / "Lost")
        wait_backed_up(ana)
        wait_noticed(ana, "files_vanished")
        pass_hours(world, 32 * 24)
        assert "Lost" in inbox.next()[1]
        wait_until(lambda: '"resolved"' in (ana.data / "problems.json").read_text(), "the message is recorded")
        for _ in range(3):
            pass_hours(world, 24)
            control(ana, "doctor")
        assert "still missing from the folder" in inbox.next()[1]


def test_a_restore_names_the_damaged_files_of_a_surviving_disk(world):
    _, ana = world.join(), world.join()
    back_up(ana, files := album("Tides", 0))
    world.replace_data(ana, as_successor=True)
    ana.disk.write("Tides/1.mp3", b"")
    ana.disk.write("Tides/2.mp3", files["Tides/2.mp3"][:-2000] + bytes(2000), keep_time=True)
    report = folder(ana, "restore", "--yes", expect=1)
    assert (report["failed"], report["newer"], report["conflicts"]) == (2, 0, 0)
    wait_until(lambda: status(ana)["suspect"]["count"] == 2, "the scan finds the damage")
    assert folder(ana, "repair")["repaired"] == 2


def test_after_a_failure_verify_passes_only_once_every_copy_is_good(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0, tracks=60))
    wait_backed_up(ana)
    for blob in sorted(bob.blobs().values())[:12]:
        blob.write_bytes(blob.read_bytes()[::-1])

    def verify():
        return control(ana, "folder.verify")["folders"][0]["result"]

    wait_until(lambda: verify() == "failed", "a sample has a corrupt copy")
    wait_until(lambda: verify() == "passed", "the copies are repaired", 180)
    assert all(digest(blob.read_bytes()) == name for name, blob in bob.blobs().items())
    assert "copies_corrupt" in kinds(control(bob, "doctor")["findings"])


def test_a_replacement_keeps_its_surviving_disk_and_misses_its_notifications(world):
    with contextlib.closing(Inbox()) as inbox:
        world.join()
        ana = world.join("--notify", inbox.url)
        back_up(ana, album("Tides", 0) | album("Deleted", 10))
        shutil.rmtree(ana.disk.root / "Deleted")
        wait_backed_up(ana)
        ana.member_options = [option for option in ana.member_options if option not in ("--notify", inbox.url)]
        world.replace_data(ana, as_successor=True)
    ana.disk.write("Tides/1.mp3", album("Tides", 0, genre="Folk")["Tides/1.mp3"])
    before = tree(ana.disk.root)
    restored = ana.cli("folder", "restore", "--yes", "--data", ana.data, timeout=180)
    assert restored.returncode == 0 and tree(ana.disk.root) == before, restored
    wait_backed_up(ana)
    for text in (restored.stderr, said(ana, "doctor")):
        assert "sent notifications" in " ".join(text.split()) and inbox.url not in text
