# SPDX-License-Identifier: AGPL-3.0-or-later
"""What people and machines do. To add a step, write a function with @step that tells the model what it did."""
import math

from retention.model import RETENTION_DAYS
from retention.pool import TRACKS, companions, digest, pool, tunes
from retention.run import RECOVERED, listing
from retention.world import Refused, call, control, items, trash, wait_for_none

STEPS = {}  # function(run, random): weight


class Impossible(Exception):
    """The step has nothing to act on and has changed nothing, so another is drawn."""


def step(weight):
    def register(function):
        STEPS[function] = weight
        return function

    return register


def pick(random, choices):
    if not (choices := list(choices)):
        raise Impossible
    return random.choice(choices)


def any_step(run, random, among=None):
    among = among or list(STEPS)
    while True:
        try:
            return random.choices(among, map(STEPS.get, among))[0](run, random)
        except Impossible:
            continue


# ---- songs

def look(run, random):
    node = pick(random, run.world.running)
    return node, run.look(node)


def release(run, songs, song, files):
    for file in files:
        run.model.release(file, [other for other in songs if other != song and file in songs[other]])


def acknowledge(run, song, uploaded=True):
    """Release 0.5.0 lets an upload join the song of a folder's file, and go with it."""
    file = pool()[song["audio_hash"]]
    run.note(f"  {song['id'][:4]} plays {file}")
    run.model.acknowledge(file, song["id"], run.is_healthy(), uploaded and not run.upgrading)


def check_dropped(run, node, song, file):
    if run.is_healthy():
        wait_for_none(lambda: file in listing(node).get(song, [])[1:], f"{file} is no alternate of {song[:4]}")


@step(14)
def upload(run, random):
    node, songs = look(run, random)
    file, flags = pick(random, tunes()), pick(random, [{}, {}, {"update": 1}, {"restore": 1}])
    run.note(f"{node.name} uploads {file} {' '.join(flags)}")
    run.model.offer(file)
    upgradable = [song for song, (old, *_) in songs.items()
                  if "update" in flags and (old.track, old.extension, file.extension) == (file.track, "mp3", "flac")]
    try:
        result = call(node, "POST", "/songs", data=file.content, params=flags)
        stored = result["song"]["audio_hash"] == file.hash and not result.get("removed")
        upgradable = [song for song in upgradable if stored and song == result["song"]["id"]]
    finally:
        for song in upgradable:
            release(run, songs, song, songs[song][:1])
    if stored:
        acknowledge(run, result["song"])


@step(7)
def replace(run, random):
    node, songs = look(run, random)
    song, (old, *_) = pick(random, songs.items())
    file = pick(random, (file for file in tunes() if file.track == old.track and file != old))
    run.note(f"{node.name} replaces {old} of {song[:4]} with {file}")
    run.model.offer(file)
    release(run, songs, song, [old])
    acknowledge(run, call(node, "POST", "/songs", data=file.content, params={"replace": song})["song"])
    check_dropped(run, node, song, old)
    if random.random() < 0.2 and run.is_healthy() and run.model.protects(old):
        run.note(f"{node.name} reverts that")
        release(run, songs, song, [file])
        bring_back(run, node, song, old, f"/songs/{song}/revert-audio")


@step(3)
def revert(run, random):
    node, songs = look(run, random)
    replaced = {claim.song for claim in run.model.claims if claim.song in songs and claim.file != songs[claim.song][0]}
    song = pick(random, sorted(replaced))
    run.note(f"{node.name} reverts {songs[song][0]} of {song[:4]}")
    release(run, songs, song, songs[song][:1])
    acknowledge(run, call(node, "POST", f"/songs/{song}/revert-audio"), uploaded=False)


@step(2)
def correct(run, random):
    node, songs = look(run, random)
    song, tags = pick(random, songs), pick(random, [{"title": "Corrected"}, {"year": 1999}, {"album": "Waves"}])
    run.note(f"{node.name} corrects {song[:4]}: {tags}")
    call(node, "PATCH", f"/songs/{song}", json=tags)


def remove_song(run, node, songs, song):
    run.note(f"{node.name} removes {song[:4]} with {songs[song]}")
    release(run, songs, song, songs[song])
    call(node, "DELETE", f"/songs/{song}")
    del songs[song]


@step(6)
def remove(run, random):
    node, songs = look(run, random)
    remove_song(run, node, songs, pick(random, songs))


def bring_back(run, node, song, file, path):
    """A file that was never protected gains nothing: its only copy may be in a folder."""
    run.model.offer(file)
    claims, healthy = [claim for claim in run.claims() if claim.file == file], run.is_healthy()

    def request():
        answer = call(node, "POST", path)
        if claims:
            run.model.acknowledge(file, answer["id"], healthy)

    if healthy and any(claim.song == song for claim in claims):
        wait_for_none(request, f"{file} comes back")
        assert any(file in files for files in run.look(node).values()), f"no song has {file}"
    else:
        request()


@step(4)
def restore_song(run, random):
    node, _ = look(run, random)
    song, file = pick(random, sorted((song["id"], pool()[song["audio_hash"]]) for song in items(node, "/removed")))
    run.note(f"{node.name} restores {song[:4]} with {file}")
    bring_back(run, node, song, file, f"/songs/{song}/restore")


def pick_alternate(random, songs):
    return pick(random, ((song, file) for song, files in songs.items() for file in files[1:]))


@step(5)
def choose_alternate(run, random):
    node, songs = look(run, random)
    song, file = pick_alternate(random, songs)
    run.note(f"{node.name} chooses {file} for {song[:4]}, in place of {songs[song][0]}")
    bring_back(run, node, song, file, f"/songs/{song}/alternates/{file.hash}/choose")


@step(5)
def remove_alternate(run, random):
    node, songs = look(run, random)
    song, file = pick_alternate(random, songs)
    run.note(f"{node.name} removes the alternate {file} of {song[:4]}")
    release(run, songs, song, [file])
    call(node, "DELETE", f"/songs/{song}/alternates/{file.hash}")
    check_dropped(run, node, song, file)


# ---- the trash

def pick_entry(random, entries):
    return pick(random, sorted(entries, key=lambda entry: (entry["hash"], entry["cause"])))


@step(5)
def restore_from_trash(run, random):
    node, _ = look(run, random)
    entry = pick_entry(random, (entry for entry in trash(node) if not entry.get("folder")))
    file = pool()[entry["hash"]]
    run.note(f"{node.name} restores {file} from the trash ({entry['cause']})")
    bring_back(run, node, entry.get("song", {}).get("id"), file, f"/trash/{entry['id']}/restore")


def empty_entry(run, node, songs, entry):
    file = pool()[entry["hash"]]
    run.note(f"{node.name} empties {file} from the trash ({entry['cause']})")
    if entry["cause"] == "unlisted":
        release(run, songs, None, [file])
    if not entry["foreign"]:
        run.model.empty(file, from_folder=bool(entry.get("folder")))
    if skipped := call(node, "POST", "/trash/empty", json={"ids": [entry["id"]]})["skipped"]:
        raise Refused(skipped)


@step(4)
def empty_trash(run, random):
    node, songs = look(run, random)
    empty_entry(run, node, songs, pick_entry(random, trash(node)))


# ---- folders, which also change while their node is off

def pick_path(random, file):
    number = file.track if random.random() < 0.8 else pick(random, TRACKS)
    return f"{pick(random, ['Tides', 'Tides', 'Copy'])}/{number if file.track else file.recording}.{file.extension}"


def pick_present(run, random):
    return pick(random, ((node, path, file) for node in run.world.nodes
                         for path, file in sorted(run.model.folders[node.name].present.items())))


def write(run, node, path, file):
    run.note(f"{node.name}:{path} becomes {file}")
    run.model.write(node.name, path, file)
    node.disk.write(path, file.content)


def scan(run, random, node):
    run.scan(node, wait=random.random() < 0.75)


@step(16)
def add_file(run, random):
    node = pick(random, (node for node in run.world.nodes if not node.disk.is_dead))
    file = pick(random, tunes())
    write(run, node, pick_path(random, file), file)
    scan(run, random, node)


@step(8)
def add_companions(run, random):
    node, *_ = pick_present(run, random)
    for file in random.sample(companions(), 2):
        write(run, node, pick_path(random, file), file)
    scan(run, random, node)


@step(4)
def copy_a_friends_file(run, random):
    friend, path, file = pick_present(run, random)
    node = pick(random, (node for node in run.world.others(friend) if not node.disk.is_dead))
    write(run, node, path, file)
    scan(run, random, node)


@step(8)
def retag_file(run, random):
    node, path, old = pick_present(run, random)
    write(run, node, path, pick(random, filter(old.is_retag_of, tunes() + companions())))
    scan(run, random, node)


@step(5)
def move_file(run, random):
    """Onto a free path, over another file, or swapping names with it."""
    node, path, file = pick_present(run, random)
    target = pick(random, {pick_path(random, file)} - {path})
    other = run.model.folders[node.name].present.get(target)
    run.note(f"{node.name}:{path} moves to {target}")
    if path in run.model.folders[node.name].suspect:
        run.model.accept(node.name, path)
    run.model.write(node.name, target, file)
    run.model.delete(node.name, path)
    (node.disk.root / target).parent.mkdir(parents=True, exist_ok=True)
    (node.disk.root / path).replace(node.disk.root / target)
    if other and random.random() < 0.5:
        write(run, node, path, other)
    scan(run, random, node)


@step(6)
def delete_file(run, random):
    node, path, file = pick_present(run, random)
    run.note(f"{node.name}:{path} is deleted, with {file}")
    run.model.delete(node.name, path)
    (node.disk.root / path).unlink()
    scan(run, random, node)


@step(8)
def prune(run, random):
    """Without --all it releases nothing that has a copy."""
    node = pick(random, (node for node in run.world.running if node.disk.id and run.model.folders[node.name].gone()))
    everything = random.random() < 0.75
    run.note(f"{node.name} prunes{' --all' * everything}")
    control(node, "folder.prune", folder=node.disk.id, all=everything, dry_run=True)  # an offline folder is refused
    if everything:
        run.model.prune(node.name)
    result = control(node, "folder.prune", folder=node.disk.id, all=everything)
    if everything and not result["warnings"] and run.is_healthy():
        run.model.pruned(node.name)


def forget_folder(run, node):
    run.note(f"{node.name} removes its folder with --forget")
    run.model.forget(node.name)
    control(node, "folder.remove", folder=node.disk.id, forget=True)
    run.model.pruned(node.name)
    node.disk.id = None


@step(1)
def forget(run, random):
    """The next scan adds the path as a new folder."""
    node = pick(random, (node for node in run.world.running if node.disk.id and run.world.is_whole))
    wait_for_none(lambda: forget_folder(run, node), "the folder is forgotten")


def kill_disk(run, node):
    run.note(f"the music disk of {node.name} dies")
    run.model.disk_died(node.name)
    node.disk.die()


@step(2)
def disk_dies(run, random):
    kill_disk(run, pick_present(run, random)[0])


def restore_folder(run, node):
    run.note(f"{node.name} restores its folder to a new disk")
    if run.is_healthy():
        run.check_restore(node, node)
    files = run.world.restored(node, "folder", "restore", node.disk.id) if node.disk.id else {}
    node.disk.root.mkdir()
    for path, content in sorted(files.items()):
        if not path.startswith(RECOVERED):
            write(run, node, path, pool()[digest(content)])


@step(8)
def restore_disk(run, random):
    node = pick(random, (node for node in run.world.running if node.disk.is_dead and run.world.is_whole))
    restore_folder(run, node)
    scan(run, random, node)


# ---- nodes and time

def stop(run, random, node):
    kill = random.random() < 0.5
    run.note(f"{node.name} is {'killed' if kill else 'stopped'}")
    run.world.stop(node, kill)


def start(run, node):
    run.note(f"{node.name} starts")
    run.world.start(node)
    run.catch_up()


@step(3)
def switch_off(run, random):
    stop(run, random, pick(random, run.world.running))


@step(12)
def switch_on(run, random):
    start(run, pick(random, run.world.others(*run.world.running)))


@step(2)
def restart(run, random):
    node = pick(random, run.world.running)
    stop(run, random, node)
    start(run, node)


@step(4)
def cut_off(run, random):
    node = pick(random, () if run.world.away else run.world.nodes)
    run.note(f"{node.name} is cut off")
    run.world.cut_off(node)


@step(12)
def reunite(run, random):
    if run.world.is_whole:
        raise Impossible
    run.note("all nodes run and reach each other")
    run.world.heal()
    run.world.start(*run.world.others(*run.world.running))
    run.catch_up()


def upgrade(run, random):
    node = pick(random, run.old_nodes())
    run.note(f"{node.name} is upgraded")
    run.world.upgrade(node)
    run.catch_up()


def pass_days(run, random, days):
    run.note(f"{days} days pass")
    if healthy := run.is_healthy():
        run.catch_up()
        run.check_trash()
    run.model.pass_days(days, on_every_node=healthy)
    run.world.pass_days(days)
    if healthy:
        run.check_trash()
        run.check_freed(run.model.overdue())
        run.check_fetchable(pick(random, run.world.nodes))


@step(4)
def days_pass(run, random):
    """Often up to the last day on which a released file must be there."""
    left = min((claim.until for claim in run.model.protected()), default=math.inf) - run.model.day
    pass_days(run, random, pick(random, [2, RETENTION_DAYS + 1, left - 1 if 1 < left < math.inf else 2]))


def release_everything(run, random):
    node, removed = pick(random, run.world.nodes), set()

    def remove_the_rest():
        songs = run.look(node)
        unlisted = [entry for entry in trash(node) if entry["cause"] == "unlisted"]
        left = [*songs, *unlisted]
        for entry in unlisted:
            assert (entry["song"]["id"], entry["hash"]) not in removed, f"its song's removal did not release {entry}"
            empty_entry(run, node, songs, entry)
        for song, files in list(songs.items()):
            remove_song(run, node, songs, song)
            removed.update((song, file.hash) for file in files)
        return left

    for source in (source for source in run.world.nodes if source.disk.id):
        wait_for_none(lambda: forget_folder(run, source), "the folder is forgotten")
    wait_for_none(remove_the_rest, "the library is empty")
    run.model.release_all()
