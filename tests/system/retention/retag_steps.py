# SPDX-License-Identifier: AGPL-3.0-or-later
"""A retag of a whole folder, with nodes killed during it, and giving up the old tags."""
import contextlib
import time

from retention.pool import pool, retags
from retention.steps import pick, step, write
from retention.world import command, control, trash, wait_for_none


def write_retags(run, random, node):
    for path, file in sorted(run.model.folders[node.name].present.items()):
        if file.track and retags(file):
            write(run, node, path, pick(random, retags(file)))


def kill_some(run, random):
    for _ in range(random.randint(1, 2)):
        time.sleep(random.uniform(0, 3))  # chooses the moment, and waits for nothing
        victim = pick(random, run.world.running)
        run.note(f"{victim.name} is killed, and starts again")
        run.world.stop(victim, kill=True)
        run.check_bytes()
        run.world.start(victim)
    run.world.connect()


def is_dropping(node):
    (folder,) = control(node, "folder.status", folder=node.disk.id)["folders"]
    return [notice for notice in folder["notices"] if notice["kind"] == "dropping_old_tags"]


@contextlib.contextmanager
def old_tags_given_up(run, node):
    """The consent does not outlast this, because the model cannot tell which later retags it would cover."""
    run.note(f"{node.name} gives up its old tags")
    run.model.drop_old_tags(node.name)
    command(node, "folder", "drop-old-tags", node.disk.id, "--yes")
    try:
        yield
    finally:
        if node in run.world.running:
            control(node, "folder.drop_old_tags", folder=node.disk.id, cancel=True)


def pick_owner(run, random):
    return pick(random, (node for node in run.world.others(*run.old_nodes()) if run.is_healthy() and node.disk.id
                         and run.world.friends(node) and run.model.folders[node.name].albums()))


def retag_with_kills(run, random, node):
    write_retags(run, random, node)
    kill_some(run, random)
    run.catch_up()


def retag_and_drop(run, random, node):
    """The command comes while the retag is on its way. Afterwards the trash has none of the replaced versions."""
    run.scan(node)
    folder = run.model.folders[node.name]
    before = {path: file for path, file in folder.present.items() if path in folder.backup and not file.damage}
    write_retags(run, random, node)
    with old_tags_given_up(run, node):
        kill_some(run, random)
        run.catch_up()
        wait_for_none(lambda: is_dropping(node), "the consent ends")
    left = [entry for entry in trash(node) if entry.get("folder") == node.disk.id and entry["cause"] == "overwritten"
            and before.get(entry["path"]) == pool()[entry["hash"]]]
    assert not left, f"old tags are still in the trash: {left}"
    run.check_fetchable(pick(random, run.world.nodes))


@step(2)
def mass_retag(run, random):
    retag_with_kills(run, random, pick_owner(run, random))


@step(2)
def drop_old_tags(run, random):
    retag_and_drop(run, random, pick_owner(run, random))


def drop_while_full(run, random, node):
    """No retag can be verified, so the command must delete no recording."""
    with old_tags_given_up(run, node):
        kill_some(run, random)
        run.look(node)
