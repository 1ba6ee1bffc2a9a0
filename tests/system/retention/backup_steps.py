# SPDX-License-Identifier: AGPL-3.0-or-later
"""Damage in a library folder, and the commands that use or end its backup."""
from retention.model import RETENTION_DAYS
from retention.pool import damaged
from retention.steps import pick, scan, step
from retention.world import command, wait_for_none


def backed_up_files(run, nodes):
    for node in () if run.upgrading else nodes:
        folder = run.model.folders[node.name]
        yield from ((node, path, file) for path, file in sorted(folder.present.items()) if path in folder.backup)


def online_nodes(run):
    """Those whose folders have music, while the cluster is whole."""
    return [node for node in run.world.nodes if run.is_healthy() and run.model.folders[node.name].albums()]


def pick_suspect(run, random):
    return pick(random, ((node, path) for node in online_nodes(run)
                         for path in sorted(run.model.folders[node.name].suspect)))


@step(10)
def damage(run, random):
    """Not with audio that a person has accepted before, which is a known file by now."""
    node, path, good = pick(random, backed_up_files(run, run.world.nodes))
    accepted = {file.damage for file in run.model.written if file.is_version_of(good)}
    file = pick(random, (file for file in damaged(good) if file.damage not in accepted))
    run.note(f"{node.name}:{path} is damaged: {file}")
    run.model.damage(node.name, path, file)
    node.disk.write(path, file.content, keep_time=file.damage == "-rotten")
    scan(run, random, node)


@step(12)
def repair(run, random):
    node, path = pick_suspect(run, random)
    folder, target = run.model.folders[node.name], node.disk.root / path
    run.note(f"{node.name} repairs {path}")
    wait_for_none(lambda: command(node, "folder", "repair", target)["failed"], "the file is repaired")
    assert (target.read_bytes(), target.stat().st_mtime_ns) == (folder.suspect[path].content, folder.backup[path][1])
    assert folder.present[path].content in [kept.read_bytes() for kept in target.parent.glob("*.damaged")]
    run.model.repaired(node.name, path)
    scan(run, random, node)


@step(8)
def accept(run, random):
    node, path = pick_suspect(run, random)
    run.note(f"{node.name} accepts {path}")
    run.model.accept(node.name, path)
    assert command(node, "folder", "accept", node.disk.root / path)["accepted"] == 1
    scan(run, random, node)


@step(10)
def go_back(run, random):
    source, snapshot = pick(random, (
        (node, snapshot) for node in run.world.nodes if run.is_healthy()
        for snapshot in run.model.folders[node.name].snapshots
        if run.model.day < snapshot.day + RETENTION_DAYS and snapshot.backup != run.model.folders[node.name].backup))
    node = pick(random, run.world.nodes)
    run.note(f"{node.name} restores the folder of {source.name} as it was on day {snapshot.day} at {snapshot.time:.3f}")
    run.check_restore(node, source, snapshot)


@step(4)
def erase(run, random):
    """The file is freed at once, unless the command names what holds it. Its owner then deletes it."""
    node, path, file = pick(random, backed_up_files(run, online_nodes(run)))
    run.look(node)
    run.note(f"{node.name} erases {path}, with {file}")
    run.model.erase(node.name, path)
    try:
        held = command(node, "folder", "erase", node.disk.root / path, "--yes")["still_held"]
        run.note(f"  still held: {[one['message_id'] for one in held]}")
        node.disk.scan()
        assert path not in node.disk.status()
        run.check_freed([] if held else [file])
    finally:
        (node.disk.root / path).unlink()
