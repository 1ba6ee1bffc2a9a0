# SPDX-License-Identifier: AGPL-3.0-or-later
"""What people and machines do. To add a step, write a function with @step that tells the model what it did."""
import math

from retention.model import RETENTION_DAYS
from retention.pool import TRACKS, companions, digest, every_format, pool, retags, tunes
from retention.run import RECOVERED, listing
from retention.world import TIMEOUT, Refused, call, control, items, trash, wait_for_none

STEPS = {}  # function(run, random): weight
AS_THE_COMMAND = {"match": "recording"}  # what `kadenza upload` sends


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


def acknowledge(run, song, file, uploaded=True):
    """Release 0.5.0 lets an upload join the song of a folder's file, and go with it."""
    run.note(f"  {song[:4]} plays {file}")
    run.model.acknowledge(file, song, run.is_healthy(), uploaded and run.model.has_holds)


def check_dropped(run, node, song, file):
    if run.is_healthy():
        wait_for_none(lambda: file in listing(node).get(song, [])[1:], f"{file} is no alternate of {song[:4]}")


def upload_file(run, node, songs, file, flags):
    """Any success protects the recording, unless it says that the file was skipped."""
    run.note(f"{node.name} uploads {file} {' '.join(flags)}")
    was_offered = file in run.model.offered
    run.model.offer(file)
    upgradable = [song for song, (old, *_) in songs.items()
                  if "update" in flags and file.is_lossless and not old.is_lossless]
    try:
        result = call(node, "POST", "/uploads/songs" if "match" in flags else "/songs", data=file.content, params=flags)
        song, playing = result["song"]["id"], pool()[result["song"]["audio_hash"]]
        upgradable = [song] if song in upgradable and playing == file and not result["removed"] else []
    finally:
        for upgraded in upgradable:
            release(run, songs, upgraded, songs[upgraded][:1])
    if result["removed"]:
        # A cut-off node may list the winner of a conflict while it still stores the loser, which was removed.
        is_removed_loser = not run.world.is_whole and playing.sounds_like(file) and playing not in songs.get(song, [])
        assert "restore" not in flags and (song not in songs or is_removed_loser), result
        run.note("  skipped: its song was removed")
    elif playing == file or result["added"]:
        acknowledge(run, song, file)
    elif playing.sounds_like(file) or result["same_audio"]:
        run.note(f"  {song[:4]} has its audio")
        run.model.acknowledge_recording(file, song)
    elif playing.recording == file.recording or playing.damage:
        run.note(f"  skipped: {song[:4]} plays another encoding, {playing}")
    else:
        # By default, names alone identify a song. Nor does an upload undo a replacement.
        assert "match" not in flags or was_offered, f"{playing} is another recording"
        run.note(f"  skipped: {song[:4]} plays {playing}")


def upload_through(run, node, file, flags):
    """A healthy cluster must not refuse it for long, except an update that would give a song another one's names."""
    conflicts = []

    def attempt():
        try:
            upload_file(run, node, run.look(node), file, flags)
        except Refused as refusal:
            if "update" not in flags or "choose another name" not in str(refusal):
                raise
            conflicts.append(refusal)

    if run.is_healthy():
        wait_for_none(attempt, "the upload succeeds")
    else:
        attempt()
    if conflicts:
        raise conflicts[0]


@step(14)
def upload(run, random):
    flags = pick(random, [{}, {}, {"update": 1}, {"restore": 1}]) | pick(random, [{}, *[AS_THE_COMMAND] * 3])
    upload_through(run, pick(random, run.world.running), pick(random, tunes()), flags)


@step(4)
def upload_retagged_copy(run, random):
    """Of a folder's file, which may be the only one with that audio."""
    *_, original = pick_present(run, random)
    file = pick(random, (file for file in retags(original) if file.track and not file.damage))
    upload_through(run, pick(random, run.world.running), file, AS_THE_COMMAND)


@step(7)
def replace(run, random):
    node, songs = look(run, random)
    song, (old, *_) = pick(random, songs.items())
    file = pick(random, (file for file in tunes() if file.track == old.track and file != old))
    run.note(f"{node.name} replaces {old} of {song[:4]} with {file}")
    run.model.offer(file)
    release(run, songs, song, [old])
    call(node, "POST", "/songs", data=file.content, params={"replace": song})
    acknowledge(run, song, file)
    check_dropped(run, node, song, old)
    if random.random() < 0.2 and run.is_healthy() and run.model.protects(old):
        run.note(f"{node.name} reverts that")
        release(run, songs, song, [file])
        bring_back(run, node, song, old, f"/songs/{song}/revert-audio")


@step(3)
def revert(run, random):
    node, songs = look(run, random)
    replaced = {claim.song for claim in run.model.claims
                if claim.song in songs and claim.until and claim.file != songs[claim.song][0]}
    song = pick(random, sorted(replaced))
    run.note(f"{node.name} reverts {songs[song][0]} of {song[:4]}")
    release(run, songs, song, songs[song][:1])
    acknowledge(run, song, pool()[call(node, "POST", f"/songs/{song}/revert-audio")["audio_hash"]], uploaded=False)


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
    claims = [claim for claim in run.claims() if claim.file == file and run.model.day < claim.until]
    healthy = run.is_healthy()

    def request():
        answer = call(node, "POST", path)
        if claims:
            run.model.acknowledge(file, answer["id"], healthy)

    if healthy and any(claim.song == song for claim in claims):
        wait_for_none(request, f"{file} comes back")
        # If the song follows a retag at once, the file is its alternate only when a replica has the new one.
        wait_for_none(lambda: not any(file in files for files in run.look(node).values()), f"a song has {file}")
    else:
        request()


@step(4)
def restore_song(run, random):
    node, _ = look(run, random)
    song, file = pick(random, sorted((song["id"], pool()[song["audio_hash"]]) for song in items(node, "/removed")))
    run.note(f"{node.name} restores {song[:4]} with {file}")
    bring_back(run, node, song, file, f"/songs/{song}/restore")
    run.model.may_follow_retag(file)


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
    if entry["id"] == entry.get("song", {}).get("id"):
        run.model.may_follow_retag(file)


def empty_entry(run, node, songs, entry):
    file = pool()[entry["hash"]]
    run.note(f"{node.name} empties {file} from the trash ({entry['cause']})")
    if entry["cause"] == "unlisted":
        release(run, songs, None, [file])
    if not entry["foreign"]:
        run.model.empty(file, from_folder=bool(entry.get("folder")), named=True)
    result = node.cli("trash", "empty", entry["id"], "--yes", timeout=TIMEOUT)
    assert result.returncode in (0, 1, 3), result
    if result.returncode and not entry["foreign"]:
        raise Refused(result.stdout + result.stderr)


def empty_all(run, node):
    """Without ids, which is no consent to lose a recording. Returns what the command prints."""
    run.look(node)
    run.note(f"{node.name} empties the trash")
    before = trash(node)
    result = node.cli("trash", "empty", "--yes", timeout=TIMEOUT)
    assert result.returncode in (0, 1, 3), result
    for entry in before:
        if not entry["foreign"] and entry["cause"] != "unlisted":
            run.model.empty(pool()[entry["hash"]], from_folder=bool(entry.get("folder")), named=False)
    run.allow_for_old_nodes()
    return result.stdout + result.stderr


@step(4)
def empty_whole_trash(run, random):
    empty_all(run, pick(random, filter(trash, run.world.running)))


@step(4)
def empty_trash(run, random):
    node, songs = look(run, random)
    empty_entry(run, node, songs, pick_entry(random, trash(node)))


# ---- folders, which also change while their node is off

def pick_path(random, file):
    number = file.track if random.random() < 0.8 else pick(random, TRACKS)
    return f"{pick(random, ['Tides', 'Tides', 'Copy'])}/{number if file.track else file.recording}.{file.extension}"


def present_files(run):
    return [(node, path, file) for node in run.world.nodes
            for path, file in sorted(run.model.folders[node.name].present.items())]


def pick_present(run, random):
    return pick(random, present_files(run))


def write(run, node, path, file):
    run.note(f"{node.name}:{path} becomes {file}")
    run.model.write(node.name, path, file)
    node.disk.write(path, file.content)


def scan(run, random, node):
    run.scan(node, wait=random.random() < 0.75)


@step(16)
def add_file(run, random):
    node = pick(random, (node for node in run.world.nodes if not node.disk.is_dead))
    file = pick(random, tunes() if random.random() < 0.8 else every_format())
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
    write(run, node, path, pick(random, retags(old)))
    scan(run, random, node)


@step(3)
def retag_a_copy(run, random):
    """The two paths have shared a hold, which the first one still needs."""
    node, path, file = pick(random, (one for one in present_files(run) if one[2].track and retags(one[2])))
    copy = f"Copy {run.model.step}/{path.rpartition('/')[2]}"
    for version in (file, pick(random, retags(file))):
        write(run, node, copy, version)
        run.scan(node)


@step(5)
def move_file(run, random):
    """Onto a free path, over another file, or swapping names with it."""
    node, path, file = pick_present(run, random)
    target = pick(random, {pick_path(random, file)} - {path})
    folder = run.model.folders[node.name]
    other = folder.present.get(target)
    is_rename = (run.is_healthy() and node not in run.old_nodes() and path in folder.backup
                 and path not in folder.suspect and not folder.versions(target))
    run.note(f"{node.name}:{path} moves to {target}")
    run.model.doubt(node.name, path)
    run.model.write(node.name, target, file)
    run.model.delete(node.name, path)
    (node.disk.root / target).parent.mkdir(parents=True, exist_ok=True)
    (node.disk.root / path).replace(node.disk.root / target)
    if other and random.random() < 0.5:
        write(run, node, path, other)
    scan(run, random, node)
    if is_rename and file.track:
        run.model.renamed(node.name, path)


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
    prune_folder(run, node, random.random() < 0.75)


def prune_folder(run, node, everything):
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
    run.model.forgotten(node.name)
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
    run.note("all nodes are upgraded")
    run.model.unwanted.clear()  # they release their overwritten files anew
    run.world.upgrade()
    run.catch_up()


def pass_days(run, random, days):
    run.note(f"{days} days pass")
    if healthy := run.is_healthy():
        run.catch_up()
        run.check_trash()
        run.check_originals(pick(random, run.world.nodes))
    run.model.pass_days(days, on_every_node=healthy)
    run.allow_for_old_nodes()
    run.world.pass_days(days)
    if healthy:
        run.check_trash()
        run.check_freed(run.model.overdue(), or_outdated=True)
        run.check_fetchable(pick(random, run.world.nodes))


@step(4)
def days_pass(run, random):
    """Often up to the last day on which a released file must be there."""
    ends = [end for claim in run.model.protected() for end in (claim.until, claim.end) if end > run.model.day]
    left = min(ends, default=math.inf) - run.model.day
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

    def forget_unlisted(folder):
        """Some of its holds may have arrived."""
        run.note(f"{node.name} forgets the unlisted folder {folder}")
        try:
            control(node, "folder.remove", folder=folder, forget=True)
        except Refused as refusal:
            if "no library folder" not in str(refusal):
                raise

    for source in (source for source in run.world.nodes if source.disk.id):
        wait_for_none(lambda: forget_folder(run, source), "the folder is forgotten")
    for folder in run.unlisted_folders:
        wait_for_none(lambda: forget_unlisted(folder), "the unlisted folder is forgotten")
    wait_for_none(remove_the_rest, "the library is empty")
    run.model.release_all()


def empty_earlier_versions(run):
    """A replica that never got a folder's later file keeps the one that it has as `unlisted` when the song expires."""
    node = run.world.nodes[0]
    earlier = {file for folder in run.model.folders.values() for path, file in folder.ever
               if folder.was_retagged(file) or any(path == at and file != repaired for at, repaired in folder.undone)}

    def empty_the_rest():
        for entry in trash(node):
            if entry["cause"] == "unlisted" and pool()[entry["hash"]] in earlier:
                empty_entry(run, node, {}, entry)
        return run.copies(earlier)

    wait_for_none(empty_the_rest, "the earlier versions are freed")
