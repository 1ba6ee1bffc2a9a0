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
from test_folder_backup import causes, said, wait_backed_up
from test_holds import album, back_up, scan
from test_notifications import kinds, pass_hours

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
    pass_hours(world, 4 * 24)
    wait_until(lambda: [one for one in control(ana, "doctor")["findings"]
                        if one.get("alert") and "Nothing has been copied for 4 days" in one["detail"]], "the alert")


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
