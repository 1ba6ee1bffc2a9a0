# SPDX-License-Identifier: AGPL-3.0-or-later
"""`kadenza status` shows the safety page's report, and leads a newcomer through the help's examples."""
import os
import re
import shlex
import shutil

from kadenza import wait_until
from test_holds import album, back_up, scan


def typed(node, line, expect=0, **env):
    words = [word.replace("~", str(node.home)) for word in shlex.split(line)[1:]]
    result = node.cli(*words, env={"KADENZA_DATA": str(node.data), **env})
    assert expect in (None, result.returncode), result
    return result.stdout


def wait_for_status(node, pattern, expect):
    wait_until(lambda: re.search(pattern, typed(node, "kadenza status", None), re.S), f"status says {pattern}", 90)
    return typed(node, "kadenza status", expect)


def test_the_examples_of_the_help_get_a_deleted_album_back(new_node):
    ana = new_node("--name", "attic")
    _, add, invite, status, restore = re.findall(r"^  (kadenza .*?)  ", ana.cli("--help").stdout, re.M)
    assert "kadenza folder add PATH" in typed(ana, status)
    artist, files = ana.home / "Music/Artist", album("Album", 0) | album("Other", 10)
    for path, content in files.items():
        (artist / path).parent.mkdir(parents=True, exist_ok=True)
        (artist / path).write_bytes(content)
        os.utime(artist / path, (1e9, 1e9))
    typed(ana, add)
    alone = typed(ana, status, expect=1)
    assert alone.startswith("Your music has no backup") and "kadenza cluster invite --friend" in alone

    bob = new_node("--name", "cellar", "--join", typed(ana, invite).strip())
    safe = wait_for_status(ana, "^Your music is safe.*Backed up", expect=0)
    assert re.search(r"attic \(this node\) .* Online\n.* Online\n", safe) and len(safe.splitlines()) <= 24
    assert "on the same disk" in safe and "kadenza folder add PATH" in typed(bob, status, expect=None)
    report, page = ana.cli_json("status", "--data", ana.data), ana.json("/safety")
    assert report.keys() == page.keys() and report["verdict"] == page["verdict"]
    assert "(este nodo)" in typed(ana, status, LANGUAGE="es")

    shutil.rmtree(artist / "Album")
    wait_for_status(ana, "deleted: 3.*kadenza folder restore", expect=None)
    typed(ana, restore)
    assert {path: (artist / path).read_bytes() for path in files} == files

    bob.stop()
    waiting = wait_for_status(ana, "nothing to do yet.*Offline", expect=0)
    assert "switched on" in waiting and "cluster remove" not in waiting and waiting.count("Warning") == 1


def test_without_a_backup_status_advises_no_writing(world):
    ana = world.join()
    files = album("Tides", 0, extension="flac")
    scan(ana, files | album("Gone", 10))
    path, content = next(iter(files.items()))
    shutil.rmtree(ana.disk.root / "Gone")
    ana.disk.write(path, content[:len(content) // 2])
    scan(ana, {})
    text = typed(ana, "kadenza status", expect=1)
    assert "damaged: 1" in text and "deleted: 3" in text, text
    assert "write nothing more" in text and not re.search("folder (repair|restore)", text)

    typed(ana, f"kadenza folder remove {ana.disk.id}")
    wait_for_status(ana, "No longer read", expect=None)


def test_status_follows_a_friends_pause(world):
    world.common_options += ["--check-every", "1h"]
    ana, bob = world.join(), world.join()
    back_up(bob, album("Tides", 0))
    typed(bob, "kadenza uplink pause")
    wait_for_status(ana, "Copying is paused", expect=0)
    typed(bob, "kadenza uplink resume")
    wait_for_status(ana, "^(?!.*paused)", expect=0)

    typed(bob, "kadenza uplink pause")
    scan(bob, album("Later", 10))
    assert "uplink resume" in typed(bob, "kadenza status", expect=1)
    assert "offline nodes" not in wait_for_status(ana, "ask whoever runs that node.*Backup paused", expect=1)
    world.stop(bob)
    wait_for_status(ana, "nothing to do yet", expect=0)


def test_status_says_how_to_finish_undoing_a_change(world):
    ana, _ = world.join(), world.join()
    files = album("Tides", 0)
    back_up(ana, files)
    scan(ana, {next(iter(files)): next(iter(album("Tides", 10).values()))})
    wait_for_status(ana, "Audio has changed.*folder repair.*then accept them all", expect=1)


def test_status_names_damage_and_the_command_that_repairs_it(world):
    ana, _ = world.join(), world.join()
    files = album("Tides\x1b[2J", 0, extension="flac")
    back_up(ana, files)
    path, content = next(iter(files.items()))
    ana.disk.write(path, content[:len(content) // 2])
    text = wait_for_status(ana, "at risk.*damaged: 1.*Damaged files in", expect=1)
    assert "Tides" in text and "\x1b" not in text
    typed(ana, re.search("Run: (.*)", text)[1])
    assert (ana.disk.root / path).read_bytes() == content


def test_status_of_a_standalone_node_and_of_a_stopped_one(new_node, next_tune):
    node = new_node(standalone=True)
    node.stored(next_tune())
    assert node.cli_json("status", "--data", node.data, expect=1)["verdict"]["state"] == "unprotected"
    node.stop()
    assert node.cli_json("status", "--data", node.data, expect=3)["error"]["code"] == "unavailable"
