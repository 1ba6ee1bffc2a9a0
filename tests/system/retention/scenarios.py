# SPDX-License-Identifier: AGPL-3.0-or-later
"""Steps of several actions, in an order that chance would seldom find."""
from retention import advice, machine_steps, retag_steps, steps
from retention.model import RETENTION_DAYS
from retention.pool import TRACKS, degraded, every_format, tunes
from retention.steps import pick, pick_path, step, write
from retention.world import control, keeps_originals, trash, wait_for_none


def when_healthy(scenario):
    """The scenario as a step that is always possible."""
    def prepared(run, random):
        if not run.world.is_whole:
            steps.reunite(run, random)
        for node in run.world.nodes:
            if node.disk.is_dead:
                steps.restore_folder(run, node)
                run.scan(node)
        scenario(run, random)

    return prepared


def pick_source(run, random, old=False):
    """A node whose folder a friend can back up now."""
    return pick(random, (node for node in run.world.nodes if run.is_healthy() and run.world.friends(node)
                         and not node.disk.is_dead and (node in run.old_nodes()) == old))


def add_album(run, node, files):
    """In a new directory. Returns {path: file}."""
    album = {f"Album {run.model.step}/{file.track}.{file.extension}": file for file in files}
    for path, file in album.items():
        write(run, node, path, file)
    run.scan(node)
    return album


@step(1)
def copy_from_failing_disk(run, random):
    """Status names each file, and none of the good ones is in the trash."""
    node = pick_source(run, random)
    folder = run.model.folders[node.name]
    known = [file for _, file in folder.ever]
    album = add_album(run, node, every_format())
    for path, file in album.items():
        write(run, node, path, pick(random, degraded(file)))
    run.scan(node)
    if keeps_originals(node.binary):
        status, trashed = node.disk.status(), {(entry.get("path"), entry["hash"]) for entry in trash(node)}
        for path, file in album.items():
            if not any(map(file.is_version_of, known)):
                assert status[path].get("changed") or status[path].get("suspect"), f"taken for a retag: {status[path]}"
                assert (path, file.hash) not in trashed, f"the good version of {path} is in the trash"


@step(2)
def retag_onto_another_song(run, random):
    """A rip gets the names of a song that the library has as MP3."""
    node, track = pick_source(run, random), pick(random, TRACKS)
    files = {(file.extension, file.tagging): file for file in tunes()
             if (file.track, file.recording) == (track, "studio")}
    song = files["mp3", ""]
    if random.random() < 0.5:
        steps.upload_through(run, node, song, {"restore": 1})
    else:
        write(run, node, pick_path(random, song), song)
    (path,) = add_album(run, node, [files["flac", "-unknown"]])
    write(run, node, path, files["flac", ""])
    run.scan(node)


def retag_all(run, random, node):
    retag_steps.write_retags(run, random, node)
    run.scan(node)


def degrade_some(run, random, node, album):
    for path in random.sample(sorted(album), random.randrange(len(album))):
        write(run, node, path, pick(random, degraded(run.model.folders[node.name].present[path])))
    run.scan(node)


@step(1)
def disable_owner(run, random):
    """The backup goes on without the folder's account."""
    node, user = pick_source(run, random), f"user{run.model.step}"
    before, meanwhile = random.sample([file for file in every_format() if file.track], 2)
    album = add_album(run, node, [before])
    run.note(f"{node.name} gives its folder to {user}, who is then disabled")
    control(node, "account.add", user=user, password="a long enough password", role="admin")
    control(node, "folder.add", path=str(node.disk.root), owner=user)
    control(node, "account.disable", user=user)
    album |= add_album(run, node, [meanwhile])
    retag_all(run, random, node)
    degrade_some(run, random, node, album)
    run.note(f"{user} is enabled")
    control(node, "account.enable", user=user)
    run.scan(node)


@step(1)
def fill_friends(run, random):
    """A mass retag does not fit on the friends' disks, so the trash has the only backup when the music disk dies."""
    node = pick_source(run, random)
    album = add_album(run, node, random.sample(every_format(), 3))
    run.note(f"the friends of {node.name} are full")
    run.world.fill(run.world.friends(node))
    try:
        retag_all(run, random, node)
        degrade_some(run, random, node, album)
        events = [lambda: steps.kill_disk(run, node), lambda: steps.empty_all(run, node),
                  lambda: advice.follow_all(run, random, node), lambda: retag_steps.drop_while_full(run, random, node)]
        events += [lambda: steps.pass_days(run, random, RETENTION_DAYS + 1)] * random.randrange(2)
        for event in random.sample(events, len(events)):
            event()
            run.check_bytes()
    finally:
        run.note("the friends have space again")
        run.world.make_space()
    run.catch_up()


def retag_twice(run, random):
    """Every format, with kills. The old tags of the first retag are kept until the second gives them up."""
    node = pick_source(run, random)
    add_album(run, node, every_format())
    retag_steps.retag_with_kills(run, random, node)
    run.check_fetchable(pick(random, run.world.nodes))
    retag_steps.retag_and_drop(run, random, node)


def replace_after_retag(run, random):
    node = pick_source(run, random)
    add_album(run, node, every_format())
    retag_steps.write_retags(run, random, node)
    run.scan(node)
    run.perform(machine_steps.machine_is_replaced, random)
    run.check_fetchable(pick(random, run.world.nodes))


def upgrade_with_original_in_trash(run, random):
    """Release 0.6.0 takes a worse encoding for an edit. The 30 days end after the upgrade."""
    node = pick_source(run, random, old=True)
    folder = run.model.folders[node.name]
    new = [file for file in every_format() if file.track and not any(file.is_version_of(one) for _, one in folder.ever)]
    album = add_album(run, node, random.sample(new, min(3, len(new))))
    wait_for_none(lambda: set(album) & set(run.read_status(node)), "the album is backed up")
    for path, file in album.items():
        write(run, node, path, next(one for one in degraded(file) if one.damage == "-worse"))
    run.scan(node)
    wait_for_none(lambda: set(album) - {entry.get("path") for entry in trash(node)}, "the good files are in the trash")
    steps.pass_days(run, random, pick(random, [2, RETENTION_DAYS - 1]))
    steps.upgrade(run, random)
    steps.pass_days(run, random, RETENTION_DAYS + 1)
