# SPDX-License-Identifier: AGPL-3.0-or-later
"""Damage in a library folder, and the commands that use or end its backup."""
import math
from pathlib import PurePath

from retention.model import RETENTION_DAYS
from retention.pool import damaged, degraded, digest, pool
from retention.steps import pick, pick_present, scan, step, write
from retention.world import Refused, command, keeps_originals, wait_for_none


def backed_up_files(run, nodes):
    for node in nodes if run.model.has_holds else ():
        folder = run.model.folders[node.name]
        yield from ((node, path, file) for path, file in sorted(folder.present.items()) if path in folder.backup)


def online_nodes(run):
    """Those whose folders have music, while the cluster is whole."""
    return [node for node in run.world.nodes if run.is_healthy() and run.model.folders[node.name].albums()]


def overwritten_paths(run, nodes):
    """Those with a suspect file, or with an earlier recording that nobody has given up."""
    for node in nodes:
        folder = run.model.folders[node.name]
        earlier = {claim.file for claim in run.claims()
                   if claim.folder == node.name and claim.until < claim.audio_until == math.inf}
        for path, file in sorted(folder.present.items()):
            changed = not all(map(file.sounds_like, folder.versions(path) & earlier))
            if path in folder.suspect or path in folder.flagged or (changed and keeps_originals(node.binary)):
                yield node, path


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
def degrade(run, random):
    node, path, good = pick_present(run, random)
    write(run, node, path, pick(random, degraded(good)))
    scan(run, random, node)


def repair_within(run, node, place, *options):
    """Repairing gives up no recording, only a suspect version. For a directory, it needs --changed to undo a change."""
    folder, root = run.model.folders[node.name], node.disk.root
    run.scan(node)
    run.note(f"{node.name} repairs {place or 'its folder'} {' '.join(options)}")
    within = [path for path in sorted(folder.present) if PurePath(path).is_relative_to(place)]

    def unrepaired():
        try:
            command(node, "folder", "repair", *options, root / place)
        except Refused as refusal:
            run.note(f"  not all of it: {refusal}")
        return [path for path in within
                if path in folder.suspect and (root / path).read_bytes() != folder.suspect[path].content]

    wait_for_none(unrepaired, "the suspect files are repaired")
    for path, before in sorted(folder.present.items()):
        target = root / path
        if (file := pool()[digest(target.read_bytes())]) == before:
            continue
        run.note(f"  {path} is {file} again")
        assert path in within and (path, file) in folder.ever
        assert before.content in [kept.read_bytes() for kept in target.parent.glob(f"{target.name}.*")]
        if path in folder.suspect:
            assert target.stat().st_mtime_ns == folder.backup[path][1]
            run.model.repaired(node.name, path)
        else:
            assert path in folder.flagged or path == place or options, "it has undone a change unasked"
            run.model.write(node.name, path, file)
            folder.undone.add((path, file))
            if path in folder.flagged:
                run.model.give_up(node.name, [before])


def pick_place(random, path):
    """The file, its directory or the whole folder."""
    return pick(random, [path, path, path.rpartition("/")[0], ""])


@step(10)
def repair(run, random):
    folders = run.model.folders
    node, path = pick(random, ((node, path) for node, path in overwritten_paths(run, online_nodes(run))
                               if (path, folders[node.name].present[path]) not in folders[node.name].undone))
    place = pick_place(random, path)
    changed = place != path and random.random() < 0.5 and keeps_originals(node.binary)
    before = run.model.folders[node.name].present[path]
    repair_within(run, node, place, *["--changed"] * changed)
    scan(run, random, node)
    if (changed or place == path) and run.model.folders[node.name].present[path] == before:
        raise Refused(f"{path} is as it was")


def accept_within(run, node, place):
    folder = run.model.folders[node.name]
    run.scan(node)
    run.note(f"{node.name} accepts {place or 'its folder'}")
    within = sorted({path for path, _ in folder.history if PurePath(path).is_relative_to(place)})
    suspects = {*folder.suspect, *folder.flagged}.intersection(within)
    for path in within:
        run.model.accept(node.name, path)
    first = command(node, "folder", "accept", node.disk.root / place)
    damaged = command(node, "folder", "accept", node.disk.root / place)["accepted"] if first.get("damaged_left") else 0
    assert first["accepted"] + damaged >= len(suspects)
    run.scan(node)
    wait_for_none(lambda: [entry for path, entry in node.disk.status().items() if path in within
                           and path in folder.present and (entry.get("suspect") or entry.get("changed"))],
                  "nothing is left to accept")
    for path in set(within) & set(folder.backup) & set(folder.present) if node not in run.old_nodes() else ():
        run.model.accepted(node.name, path)


@step(7)
def accept(run, random):
    node, path = pick(random, overwritten_paths(run, online_nodes(run)))
    accept_within(run, node, pick_place(random, path))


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
    """The file is freed at once, unless the command names what holds it. Its owner then deletes it, and lifts the
    exclusion of its path."""
    node, path, file = pick(random, backed_up_files(run, online_nodes(run)))
    run.look(node)
    run.note(f"{node.name} erases {path}, with {file}")
    run.model.erase(node.name, path)
    try:
        held = command(node, "folder", "erase", node.disk.root / path, "--yes")["still_held"]
        run.note(f"  still held: {[one['message_id'] for one in held]}")
        node.disk.scan()
        assert path not in node.disk.status()
        is_kept = any(one["message_id"] != "folder_erase_older_version" for one in held)
        run.check_freed([] if is_kept else [file])
    finally:
        (node.disk.root / path).unlink()
        node.disk.accept(path)
