# SPDX-License-Identifier: AGPL-3.0-or-later
"""The procedures of docs/operations/nodes.md, with the commands as that page prints them."""
import re
import shlex
import shutil
import subprocess

import pytest
from kadenza import REPOSITORY, wait_until
from machines import (ADD_ACCOUNT, PASSWORD, check_shared, first_node, form_cluster, logs_in, members_report, operate,
                      refusal, root_of, trusts, wait_connected, wait_problem, wait_web_authority_copied)


def follow(heading, *places, **values):
    """Runs a section's commands, each at its node in `places`. `kadenza serve` starts that node."""
    page = (REPOSITORY / "docs/operations/nodes.md").read_text()
    section = page.partition(f"## {heading}\n")[2].partition("\n## ")[0]
    for line, node in zip(re.findall(r"^    (.*)$", section, re.MULTILINE), places, strict=True):
        words = [str((values | {"DIR": node.data}).get(word, word)) for word in shlex.split(line)]
        if words[:2] == ["kadenza", "serve"]:
            node.options = [*words[4:], "--name", node.name]
            node.start()
        elif words[0] == "kadenza":
            values["TOKEN"] = operate(node, *words[1:]).stdout.strip()
        else:
            done = subprocess.run(words, capture_output=True, text=True)
            assert done.returncode == 0 or (done.returncode == 1 and "as we read it" in done.stderr), done.stderr


def test_back_up_a_running_node_and_restore_it(hosts, next_tune, tmp_path):
    node = first_node(hosts.host(hosts.lan())).start()
    tune = next_tune()
    song = node.stored(tune)
    operate(node, *ADD_ACCOUNT, "--password-stdin", input=PASSWORD)
    assert node.request("POST", "/playlists", json={"name": "Kept"}).ok
    root = root_of(node)
    follow("Back up", node, node, BACKUP=tmp_path / "backup.tar")
    node.kill()
    shutil.rmtree(node.data)

    follow("Restore", node, node, node, BACKUP=tmp_path / "backup.tar")
    assert node.audio(song["id"]).content == tune
    node.finds(song, song["title"])
    assert logs_in(node, "ana")
    assert [playlist["name"] for playlist in node.json("/playlists")["items"]] == ["Kept"]
    assert root_of(node) == root


@pytest.mark.timeout(600)
def test_move_to_a_new_machine(hosts, next_tune, tmp_path):
    lan = hosts.lan()
    old, friend = form_cluster([hosts.host(lan), hosts.host(lan)])
    tune = next_tune()
    song = old.stored(tune)
    identity, root = old.json("/network")["self"], root_of(old)
    old.stop()
    follow("Back up", old, old, BACKUP=tmp_path / "backup.tar")
    new = hosts.host(lan).node()
    new.name = old.name
    follow("Restore", new, new, new, BACKUP=tmp_path / "backup.tar")
    wait_connected([new, friend])
    assert new.json("/network")["self"] == identity
    assert new.holds(song) and new.audio(song["id"]).content == tune
    check_shared([new, friend], next_tune)
    wait_until(lambda: trusts(friend.host, root, new.host.addresses[0]), "devices trust the new address")


@pytest.mark.timeout(600)
def test_replace_a_dead_node_leave_and_join_again(hosts, next_tune):
    lan = hosts.lan()
    founder, ana, ben = nodes = form_cluster([hosts.host(lan) for _ in range(3)])
    root = root_of(founder)
    song = founder.stored(next_tune())
    wait_web_authority_copied(nodes)
    founder.kill()

    new = hosts.host(lan).node()
    follow("Replace a dead node", ana, ana, new, NODE=founder.name)
    wait_connected([ana, ben, new])
    wait_until(lambda: new.holds(song), "the new node has its share")
    assert all(trusts(ana.host, root, node.host.addresses[0]) for node in (ana, ben, new))

    latest = ben.stored(next_tune())
    follow("Leave", ben, new, NODE=ben.name)
    assert ben.process.wait(60) == 0
    assert ana.holds(latest) and new.holds(latest)
    assert len(members_report(ana)["members"]) == 2

    without_token = first_node(ben.host).start()
    wait_problem(without_token, "own_node_removed")
    without_token.stop()
    assert "needs a new token" in refusal(ben), "its first token does not let it in again"
    follow("After removal", ana, ben)
    wait_connected([ana, ben, new])
    check_shared([ana, ben, new], next_tune)
