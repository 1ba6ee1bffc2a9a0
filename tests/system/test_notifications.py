# SPDX-License-Identifier: AGPL-3.0-or-later
"""Each problem is told once through the real apprise, shown as a banner, and told again when it is over."""
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess

import pytest
from cluster import base32
from inbox import DISCORD, PUSHOVER, Inbox
from kadenza import wait_until
from retention.world import control, wait_for_none
from test_folder_backup import status, wait_backed_up
from test_folders import folder
from test_holds import album, back_up, scan

pytestmark = pytest.mark.timeout(600)
OFTEN = ("--check-every", "1s")


@pytest.fixture
def inbox():
    with contextlib.closing(Inbox()) as made:
        yield made


@pytest.fixture
def pair(world, inbox):
    """Ana, who is notified, and her friend Bob."""
    ana, bob = world.join(*OFTEN, "--notify", inbox.url), world.join()
    return ana, bob


def kinds(findings):
    return sorted(one["id"].partition("/")[0] for one in findings if "title" in one)


def banner(node):
    return kinds(node.json("/problems")["findings"])


def saved_kinds(node):
    path = node.data / "problems.json"
    return set(re.findall(r'"id":"(\w+)', path.read_text())) if path.exists() else set()


def wait_noticed(node, *wanted):
    """Without a request, which would start a check."""
    wait_until(lambda: saved_kinds(node) >= set(wanted), f"{wanted} is noticed", 150)


def pass_hours(world, hours):
    nodes = list(world.running)
    for node in nodes:
        world.stop(node)
    world.day += hours / 24
    world.start(*nodes)
    world.connect()


def assert_silent(node, inbox):
    for _ in range(2):  # an alert takes two checks
        findings = control(node, "doctor")["findings"]
    assert not [one for one in findings if one.get("alert")] and not banner(node) and not inbox.unread()


def assert_told(node, inbox, *wanted):
    title, text = inbox.next()
    assert banner(node) == sorted(wanted), text
    for problem in node.json("/problems")["findings"]:
        assert problem["id"] in node.get("/metrics").text and f"problem {problem['id']}: " in node.log()
        assert "title" not in problem or f"{problem['title']['detail']}, since 20" in text
    assert node.json("/safety")["verdict"]["state"] in ("at_risk", "attention")
    return title, text


def assert_over(node, inbox, count=1):
    """Problems that end one after another may have a message each."""
    resolved = 0
    while resolved < count:
        title, text = inbox.next()
        lines = [line for line in text.splitlines() if line]
        lapsed = [line for line in lines if line.startswith("Files have vanished")]  # that one also ends with time
        assert all(line.startswith("Resolved: ") or line in lapsed for line in lines), text
        resolved += len(lines)
    assert title.endswith("Still open: 0" if lapsed else "All problems are resolved")
    assert "\nkadenza_problems 0" in node.get("/metrics").text
    assert_silent(node, inbox)


def run_advised_command(node, text):
    words = shlex.split(re.search(r"run:\n(kadenza .*)", text)[1])
    result = node.cli(*words[1:])
    assert result.returncode == 0, result


def test_damage_is_told_at_once_and_its_command_repairs_it(pair, inbox):
    ana, _ = pair
    files = album("Ana's $album", 0, extension="flac")
    back_up(ana, files)
    path, content = next(iter(files.items()))
    ana.disk.write(path, content[:len(content) // 2])
    title, text = assert_told(ana, inbox, "files_damaged")
    assert title == f"Kadenza on node0: Damaged files in {ana.disk.root}" and path in text and "disk may be" in text
    [damaged] = ana.json(f"/folders/{ana.disk.id}/changes")["damaged"]["albums"]
    assert (damaged["directory"], [file["name"] for file in damaged["files"]]) == ("Ana's $album", ["1.flac"])
    assert ana.cli(*shlex.split(damaged["command"])[1:], "--dry-run").stdout.startswith(path)
    run_advised_command(ana, text)
    assert (ana.disk.root / path).read_bytes() == content
    assert_over(ana, inbox)


@pytest.mark.parametrize("standalone", [False, True])
def test_a_lost_song_is_told_at_once(new_node, next_tune, inbox, standalone):
    node, tune = new_node(*OFTEN, "--notify", inbox.url, "--scrub-every", "2s", standalone=standalone), next_tune()
    song = node.stored(tune)
    blob = node.blobs()[song["audio_hash"]]
    blob.chmod(0o600)
    blob.write_bytes(bytes(len(tune)))
    assert "cannot be played or restored" in inbox.next()[1] and "files_lost" in banner(node)
    told = len(banner(node))
    node.stored(tune)
    assert_over(node, inbox, told)


def test_files_deleted_before_their_backup_neither_alarm_the_friend_nor_hide_a_loss(pair, next_tune):
    def lost(node):
        return [kinds([one]) for one in control(node, "doctor")["findings"] if one.get("message_id") == "songs_lost"]

    ana, bob = pair
    upload = ana.stored(next_tune())
    wait_until(lambda: bob.holds(upload) and ana.holds(upload), "it is copied")
    assert ana.cli("uplink", "pause", "--data", ana.data).returncode == 0
    files = album("Tides", 0, extension="flac") | {"Tides/rip.log": b"log"}
    for path, content in files.items():
        ana.disk.write(path, content)
    wait_for_none(ana.disk.scan, "a scan")
    for path in (next(iter(files)), "Tides/rip.log"):
        (ana.disk.root / path).unlink()
    wait_for_none(ana.disk.scan, "a scan")
    wait_until(lambda: lost(ana) == lost(bob) == [[]], "both only show it", 90)
    for blob in [node.blobs()[upload["audio_hash"]] for node in pair]:
        blob.unlink()
    wait_until(lambda: lost(ana) == [["files_lost"]], "the upload is lost", 90)


def test_a_failed_disk_is_told_at_once_in_the_nodes_language(new_node, new_disk, inbox):
    disk = new_disk(megabytes=256)
    node = new_node(*OFTEN, "--notify", inbox.url, "--audio", disk.path / "audio", "--name", "desván",
                    command_prefix=["env", "LANGUAGE=es"])
    disk.unplug()
    title, text = inbox.next()
    assert title.startswith("Kadenza en desván: Ha fallado el disco") and "música" in text
    assert banner(node) == ["disk_failed"]
    disk.plug_in()
    assert "resueltos" in inbox.next()[0]
    assert_silent(node, inbox)


def test_the_weekly_restore_test_finds_corrupt_blobs(world, pair, inbox):
    ana, bob = pair
    back_up(ana, album("Tides", 0))
    wait_backed_up(ana)
    pass_hours(world, 49)
    wait_until(lambda: "the restore test has passed" in ana.log(), "the first test runs by itself")
    passed = status(ana)["restore_test"]["passed"]
    assert f"last passed on {passed[:10]}" in ana.cli("folder", "status", "--data", ana.data).stdout
    wait_until(lambda: bob.json("/safety")["folders"][0].get("restore_test") == {"passed": passed}, "Bob sees it")

    control(ana, "uplink", paused=True)  # or he would copy them again at once
    world.stop(ana)
    world.stop(bob)
    world.day += 7
    world.start(bob)
    # His daily scrub would find and repair the loss before her test does.
    wait_until(lambda: re.search(r"^kadenza_scrub_passes_total 1", bob.get("/metrics").text, re.M), "he has scrubbed")
    for blob in bob.blobs().values():  # any health check would find and replace deleted ones
        blob.write_bytes(blob.read_bytes()[::-1])
    world.start(ana)
    world.connect()
    _, text = assert_told(ana, inbox, "restore_test_failed")
    assert "no good copy: at least 3" in text and status(ana)["restore_test"]["passed"] == passed
    control(ana, "uplink", paused=False)
    wait_backed_up(ana)
    run_advised_command(ana, text)
    assert_over(ana, inbox)


def test_changed_and_vanished_files_are_told_within_a_day_in_one_message(world, pair, inbox):
    ana, _ = pair
    back_up(ana, album("Kept", 0) | album("Gone", 10, tracks=10))
    changed = album("Kept", 50)
    scan(ana, changed)
    shutil.rmtree(ana.disk.root / "Gone")
    wait_noticed(ana, "audio_changed", "files_vanished")
    assert_silent(ana, inbox)
    pass_hours(world, 5)
    title, text = assert_told(ana, inbox, "audio_changed", "files_vanished")
    assert title.endswith("Problems: 2")
    folder(ana, "status", "--check")

    run_advised_command(ana, text)
    assert len(os.listdir(ana.disk.root / "Gone")) == 10
    paths = [base32(path.encode()) for path in changed]
    accepted = ana.request("POST", f"/folders/{ana.disk.id}/accept", json={"paths_base32": paths})
    assert accepted.json() == {"accepted": 3}
    assert_over(ana, inbox, 2)


def test_an_offline_folder_is_told_after_a_day(world, pair, inbox):
    ana, _ = pair
    back_up(ana, album("Tides", 0))
    away = ana.disk.root.rename(ana.home / "away")
    wait_noticed(ana, "folder_offline")
    pass_hours(world, 22)
    assert_silent(ana, inbox)
    pass_hours(world, 3)
    assert_told(ana, inbox, "folder_offline")
    away.rename(ana.disk.root)
    assert_over(ana, inbox)


def test_a_stuck_backup_is_told_after_a_day(world, pair, inbox):
    ana, bob = pair
    world.stop(bob)
    bob.options += ["--capacity", "50kB"]
    world.start(bob)
    world.connect()
    scan(ana, album("Tides", 0, seconds=10))
    wait_until(lambda: [cause["kind"] for cause in status(ana)["causes"]] == ["no_space"], "it does not fit")
    assert_silent(ana, inbox)
    pass_hours(world, 25)
    assert "raise --capacity" in assert_told(ana, inbox, "backup_stuck")[1]
    world.stop(bob)
    del bob.options[-2:]
    world.start(bob)
    assert_over(ana, inbox)


def test_a_stuck_restore_is_told_after_a_day(world, pair, inbox):
    ana, _ = pair
    back_up(ana, album("Tides", 0))
    (ana.disk.root / "Tides/1.mp3").unlink()
    control(ana, "restore.begin", folder=ana.disk.id, to=str(ana.disk.root))
    assert_silent(ana, inbox)
    pass_hours(world, 25)
    run_advised_command(ana, assert_told(ana, inbox, "restore_stuck")[1])
    assert_over(ana, inbox)


def test_a_pause_is_told_after_a_week(world, pair, inbox):
    ana, _ = pair
    control(ana, "uplink", paused=True)
    scan(ana, album("Tides", 0))
    wait_noticed(ana, "backup_paused")
    pass_hours(world, 6 * 24)
    assert_silent(ana, inbox)
    pass_hours(world, 25)
    run_advised_command(ana, assert_told(ana, inbox, "backup_paused")[1])
    assert_over(ana, inbox)


def test_an_offline_node_is_told_after_three_days_and_then_weekly(world, pair, inbox):
    ana, bob = pair
    back_up(ana, album("Tides", 0))
    back_up(bob, album("Dunes", 10, tracks=2))
    for node in pair:
        wait_backed_up(node)
        control(node, "doctor")
    wait_until(lambda: ana.json("/safety")["verdict"]["state"] == "safe", "all is well")
    wait_until(lambda: ana.json("/safety")["folders"][1].get("verdict") == "backed_up", "Bob's summary arrives")
    world.stop(bob)
    wait_noticed(ana, "node_offline")
    pass_hours(world, 70)
    assert_silent(ana, inbox)
    report = ana.json("/safety")
    his_node, his_folder = report["nodes"][1], report["folders"][1]
    assert report["verdict"]["state"] == "waiting" and report["folders"][0]["backed_up_on"] == ["node1"]
    assert (his_node["online"], his_node["operator"], his_folder["online"]) == (False, "admin", False)
    assert (his_folder["verdict"], his_folder["files"], his_folder["backed_up_on"]) == ("backed_up", 2, ["node0"])
    assert his_folder["updated"] < his_node["offline_since"]

    pass_hours(world, 3)
    _, text = assert_told(ana, inbox, "backup_stuck", "node_offline")
    assert "Songs that now have one copy: 5" in text
    # A node that stops before apprise has exited sends the message again.
    wait_until(lambda: "node_offline" in str(json.loads((ana.data / "problems.json").read_text())["sent"]),
               "the node has recorded the delivery")
    pass_hours(world, 7 * 24)
    assert "(reminder)" in inbox.next()[0], "a restart repeats nothing"
    assert ana.json("/safety")["nodes"][1]["offline_since"] == his_node["offline_since"]
    world.start(bob)
    assert_over(ana, inbox, 2)


def test_low_space_and_an_old_certificate_are_told_in_time(world, inbox, new_disk, tmp_path):
    def certify(days):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", str(days), "-subj", "/CN=localhost", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)

    key, certificate, disk = tmp_path / "key.pem", tmp_path / "cert.pem", new_disk(megabytes=1000)
    certify(12)
    with open(disk.device / "filler", "wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, 920 << 20)
    node = world.join(*OFTEN, "--notify", inbox.url, "--audio", disk.path / "audio", "--tls-cert", certificate,
                      "--tls-key", key)
    wait_noticed(node, "certificate", "disk_low")
    pass_hours(world, 2)
    _, text = assert_told(node, inbox, "certificate", "disk_low")
    assert "expires in 10 days" in text and "MB free" in text
    certify(90)
    disk.free()
    assert_over(node, inbox, 2)


@pytest.mark.parametrize("days_apart", [10, pytest.param(1, marks=[pytest.mark.full, pytest.mark.timeout(1800)])])
def test_a_healthy_month_sends_nothing(world, pair, inbox, days_apart):
    """A laptop sleeps throughout, Bob's node is off at night, and Ana's first backup outlasts the month."""
    def copied():
        return status(ana)["coverage"]["exact"]["files"]

    ana, bob = pair
    world.stop(world.join("--no-replicas"))
    control(ana, "uplink", paused=True)
    scan(ana, album("Long", 0, tracks=20 + 240 // days_apart, seconds=2))
    control(ana, "uplink", rate=10_000, paused=False)
    for _ in range(30 // days_apart):
        control(ana, "doctor")
        wait_until(lambda before=copied(): copied() > before, "the backup advances", 120)  # noqa: B008
        assert_silent(ana, inbox)
        assert ana.json("/safety")["verdict"]["state"] == "copying"
        pass_hours(world, 24 * days_apart - 10)
        world.stop(bob)
        wait_noticed(ana, "node_offline", "backup_stuck")
        pass_hours(world, 10)
        assert_silent(ana, inbox)
        world.start(bob)
        world.connect()
    assert status(ana)["verdict"] == "in_progress" and "problem " not in ana.log()


def test_a_failed_send_is_retried_and_repeats_nothing_elsewhere(new_node, new_disk, inbox):
    disk = new_disk(megabytes=256)
    with contextlib.closing(Inbox()) as other:
        other.status = 500
        node = new_node(*OFTEN, "--audio", disk.path / "audio", "--notify", f"ntfy://{inbox.address}/t?mode=private",
                        "--notify", f"gotify://{other.address}/SECRET")
        disk.unplug()
        wait_until(lambda: other.refused >= 2, "it is tried again")
        assert "notify_failing" in [one.get("message_id") for one in node.json("/doctor")["findings"]]
        other.status = 200
        assert other.next()[0] == inbox.next()[0]
        assert not inbox.unread() and not other.unread()
    assert "SECRET" not in node.log() + node.get("/safety").text + (node.data / "problems.json").read_text()


def test_a_large_alert_fits_each_service(world, inbox, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", inbox.redirect(tmp_path))
    urls = [inbox.url, DISCORD, "https://discord.com/api/webhooks/1234/token", PUSHOVER]
    node = world.join(*OFTEN, *(f"--notify={url}" for url in urls))
    for number in range(8):
        music = tmp_path / "disk" / f"Фонотека {number}"
        music.mkdir(parents=True)
        node.cli_json("folder", "add", music, "--data", node.data)
    world.stop(node)
    shutil.rmtree(tmp_path / "disk")
    world.start(node)
    wait_until(lambda: kinds(control(node, "doctor")["findings"]).count("folder_offline") == 8, "all are offline")
    wait_noticed(node, "folder_offline")
    pass_hours(world, 25)
    wait_until(lambda: len(inbox.messages) + inbox.refused >= len(urls), "each URL is tried", 120)
    assert inbox.refused == 0
    alerts = ["".join(inbox.next()).encode() for _ in urls]
    assert len(alerts[0].decode()) > 2000 and all("Фонотека" in alert.decode() for alert in alerts)
    node.cli_json("notify", "test", "--data", node.data)
    assert all(len("".join(inbox.next())) >= len(alert) for alert in alerts)


def test_notify_test_fails_where_a_long_alert_would(new_node, inbox):
    node, inbox.length_max = new_node("--notify", inbox.url), 3000
    assert "400" in node.cli_json("notify", "test", "--data", node.data, expect=1)["results"][0]["error"]["detail"]


def test_a_variable_lists_several_urls_which_may_contain_links(new_node, inbox):
    ntfy = f"ntfy://{inbox.address}/topic?click=https://music.example/admin&mode=private&tags=cd,warning"
    node = new_node(command_prefix=["env", f"KADENZA_NOTIFY={inbox.url},{ntfy}"])
    node.cli_json("notify", "test", "--data", node.data)
    assert [text.endswith("End of the test.") for _, text in inbox.messages] == [True, True]
    assert inbox.last_headers["X-Click"] == "https://music.example/admin"
    assert inbox.last_headers["X-Tags"] == "cd,warning"


def test_notify_test_explains_each_failure(new_node, inbox, tmp_path):
    def tested(node):
        return node.cli("notify", "test", "--data", node.data)

    assert "serve.notify" in tested(new_node()).stderr
    with contextlib.closing(Inbox()) as refusing:
        refusing.status = 401
        urls = [inbox.url, f"ntfy://{refusing.address}/SECRET?mode=private", "json://a:SECRET@127.0.0.1:1/",
                "nosuch://SECRET"]
        (tmp_path / "config.toml").write_text(f"[serve]\nnotify = {urls}\n")
        result = tested(new_node("--config", tmp_path / "config.toml"))
    sent, refused, unreachable, unknown = result.stdout.splitlines()
    assert result.returncode == 1 and "SECRET" not in result.stdout and "Test message" in inbox.next()[0]
    assert "1 (json): sent" in sent and "401" in refused and "Connection error" in unreachable
    assert "does not accept this URL" in unknown

    node = new_node("--notify", inbox.url, command_prefix=["env", "PATH=/nonexistent"])
    assert "apt install apprise" in tested(node).stdout
    assert "apt install apprise" in node.cli("doctor", "--data", node.data).stdout
    for url in ("ntfy.example/SECRET", "json://a/SECRET\ninclude http://b"):
        result = node.cli("serve", "--data", tmp_path / "unused", "--notify", url)
        assert result.returncode == 2 and "URL 1 of serve.notify" in result.stderr and "SECRET" not in result.stderr
