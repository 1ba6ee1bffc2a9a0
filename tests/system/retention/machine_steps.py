# SPDX-License-Identifier: AGPL-3.0-or-later
"""Machines that die, come back from a backup, or join with a library of their own."""
import math
import subprocess

from kadenza import wait_until
from retention import steps
from retention.model import RETENTION_DAYS
from retention.pool import digest, pool
from retention.run import Run, files_of
from retention.steps import pick, step
from retention.world import TIMEOUT, command, control, tree, wait_for_none

STEPS_APART = [steps.upload, steps.replace, steps.remove, steps.empty_trash, steps.add_file, steps.add_companions,
               steps.retag_file, steps.delete_file, steps.prune]


def expendable(run):
    return [node for node in run.world.nodes if run.is_healthy() and run.world.friends(node)]


def before_data_is_lost(run, node):
    """The files in the node's own folder are promised to be elsewhere already. Repair gets the time to copy the other
    files that nobody has released, such as a suspect's good version; it promises no second copy of the trash."""
    present = run.model.folders[node.name].present.values()

    def only_here():
        stored = files_of(name for other in run.world.others(node) for name in other.blobs())
        elsewhere = stored.union(*(run.model.folders[other.name].present.values() for other in run.world.others(node)))
        return [claim for claim in run.claims() if claim.file not in elsewhere
                and not (claim.folder == node.name and claim.file in present)
                and (claim.folder or run.model.unsatisfied([claim], stored | (elsewhere & played)))]

    def is_held(claim):
        if claim.song:
            return claim.end == math.inf
        return claim.until == math.inf or (claim.folder in run.upgraded and run.model.is_original(claim))

    played = {files[0] for files in run.look(node).values()}
    if any(map(is_held, only_here())):
        run.world.shorten_grace()  # repair replaces an unreadable file of a folder only after it
    wait_for_none(lambda: list(filter(is_held, only_here())), "every file has a second copy")
    if lost := only_here():
        run.note(f"  lost with it: {lost}")
    run.model.data_lost(lost)


@step(4)
def machine_dies(run, random):
    node = pick(random, expendable(run))
    run.note(f"both disks of {node.name} die, and a new machine takes its place")
    before_data_is_lost(run, node)
    if not node.disk.is_dead:
        steps.kill_disk(run, node)
    run.world.replace_data(node)
    steps.restore_folder(run, node)
    run.catch_up(first=node)  # until it adds its folder, or for a day, it fetches no backup of the restored files


@step(4)
def machine_is_replaced(run, random):
    """The restore runs in place, and a kill may interrupt it."""
    node = pick(random, (node for node in expendable(run)
                         if node.disk.id and not node.disk.must_add and not run.old_nodes()))
    run.note(f"both disks of {node.name} die, and its successor restores the folder")
    before_data_is_lost(run, node)
    if not node.disk.is_dead:
        steps.kill_disk(run, node)
    run.world.replace_data(node, as_successor=True)
    run.check_restore(node, node)
    copy = run.world.restored(node, "folder", "restore", node.disk.id)
    if not copy and node.disk.id not in node.cli("folder", "list", "--data", node.data).stdout:
        run.note("  no other node had learnt of the folder")
        node.disk.root.mkdir()
        run.unlisted_folders.append(node.disk.id)
        node.disk.id = None
        return run.catch_up(first=node)
    restore = ("folder", "restore", node.disk.id, "--yes", "--data", node.data)
    if random.random() < 0.7:
        victim = pick(random, run.world.running)
        run.note(f"  {victim.name} is killed during the restore")
        with subprocess.Popen([node.binary, *restore], env=node.environment(), stdin=subprocess.DEVNULL) as first:
            wait_until(lambda: first.poll() is not None or any(node.disk.root.glob("*")), "the restore writes", TIMEOUT)
            first.kill()
        run.world.stop(victim, kill=True)
        run.world.start(victim)
        run.world.connect()

    def unwritten():
        result = node.cli(*restore, timeout=TIMEOUT)
        return (node.disk.is_dead or not tree(node.disk.root).items() >= copy.items()) and result

    wait_for_none(unwritten, "the folder has every file that a copy has")
    if control(node, "folder.progress")["restores"]:  # some files had no backup
        command(node, "folder", "restore", "--cancel")
    for path, content in sorted(tree(node.disk.root).items()):
        run.model.write(node.name, path, pool()[digest(content)])
    run.catch_up()


@step(3)
def back_up(run, random):
    run.note("the data folders are backed up")
    for node in run.world.others(*run.old_nodes()):
        run.world.back_up(node)


@step(5)
def restore_backup(run, random):
    node = pick(random, (node for node in expendable(run) if node in run.world.backups))
    if random.random() < 0.5:
        steps.pass_days(run, random, RETENTION_DAYS + 1)
    run.note(f"the data folder of {node.name} is restored from its backup")
    before_data_is_lost(run, node)
    run.world.restore_backup(node)
    run.catch_up()


def merge_libraries(run, random, apart):
    """Each side fills and thins out its library, perhaps long ago. Then the node that is `apart` joins."""
    friend = Run(apart)
    friend.log, friend.began = run.log, run.began
    days, listed = pick(random, [0, 2, RETENTION_DAYS + 1]), set()
    for side in (run, friend):
        for among in [[steps.upload]] * 2 + [[steps.add_file], [steps.remove]] + [STEPS_APART] * 4:
            side.perform(steps.any_step, random, among)
        if days:
            side.perform(steps.pass_days, random, days)
        present = {file for folder in side.model.folders.values() for file in folder.present.values()}
        listed |= {file for file, *_ in side.look(side.world.nodes[0]).values()
                   if side.model.protects(file) or file in present}
    run.note(f"{apart.nodes[0].name} joins from {'a standalone node' if apart.is_standalone else 'a cluster of one'}")
    run.model.join(friend.model)
    run.upgraded |= friend.upgraded
    run.world.merge(apart)
    run.catch_up()
    uploaded = {claim.file for claim in run.claims() if claim.song and claim.until == math.inf}

    def unlisted():
        """A shared song may play the other side's retag of a folder's file, which the folder's backup keeps."""
        shown = set().union(*run.look(run.world.nodes[0]).values())
        return {file for file in listed - shown if file in uploaded or not any(map(file.is_retag_of, shown))}

    wait_for_none(unlisted, "both sides' songs are listed")
