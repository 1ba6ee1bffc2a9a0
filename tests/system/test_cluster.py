# SPDX-License-Identifier: AGPL-3.0-or-later
"""One library on many nodes: what is uploaded through one is found on and played from all, and survives their end."""
import hashlib
import re
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import mutagen
import pytest
import requests
from cluster import QUORUM, REPLICAS, Cluster, Stopped, at_node, base32, id_of, upload_at_once, wait_held
from kadenza import assert_problem, free_port, run_cli, size_of, wait_until

STAND_INS = 1  # a holder that was slow has one beside it for a while


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


@pytest.fixture(scope="module")
def shared_cluster(new_module_node):
    """Four nodes for the tests that stop none and need no empty library."""
    made = Cluster(new_module_node)
    made.grow(4)
    return made


def titles(album):
    """{path: title} of the album's audio files with a title."""
    tagged = ((path, mutagen.File(path, easy=True)) for path in sorted(album.iterdir()))
    return {path: str(tags["title"][0]) for path, tags in tagged if tags is not None and "title" in tags}


def check_everywhere(nodes, song, audio):
    for node in nodes:
        wait_held(node, song)
        assert node.json(f"/songs/{song['id']}") == song
        assert node.audio(song["id"]).content == audio, node.name


def test_an_album_uploaded_through_one_node_is_found_on_and_played_from_all(cluster, album):
    nodes = cluster.grow(5)
    uploaded = nodes[2].cli("upload", album)
    assert uploaded.returncode == 0, uploaded.stdout + uploaded.stderr
    cluster.settle()
    files = titles(album)
    assert len(files) >= 6
    by_hash = {base32(hashlib.sha256(path.read_bytes()).digest()): path for path in files}
    for node in nodes:
        for path, title in files.items():
            (song, *_) = [song for song in node.search(title)["songs"] if song["title"] == title]
            assert by_hash[song["audio_hash"]] == path
            answer = node.audio(song["id"])
            assert answer.status_code == 200 and answer.content == path.read_bytes(), f"{title!r} from {node.name}"
            part = node.audio(song["id"], Range="bytes=70000-70999")
            assert part.status_code == 206 and part.content == path.read_bytes()[70000:71000]
    totals = [node.json("/totals") for node in nodes]
    assert all(total["songs"] == totals[0]["songs"] for total in totals)
    songs = [node.search(title)["songs"][0] for node, title in zip(nodes, files.values(), strict=False)]
    cluster.wait_replicated(songs)
    assert min(len(cluster.holders(song)) for song in songs) < len(nodes), "every node holds everything"


def test_covers_loudness_and_albums_are_the_same_everywhere(shared_cluster, files):
    nodes = shared_cluster.nodes
    song = nodes[0].stored(files["flac"])
    check_everywhere(nodes, song, files["flac"].read_bytes())
    for node in nodes:
        wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").status_code == 200, "the waveform", 30)  # noqa: B023
    covers = {node.get(f"/songs/{song['id']}/cover").content for node in nodes}
    assert len(covers) == 1 and len(covers.pop()) > 100
    assert len({node.get(f"/songs/{song['id']}/waveform").text for node in nodes}) == 1
    for node in nodes:
        assert node.json(f"/albums/{song['album_id']}")["songs"][0]["id"] == song["id"]


def test_who_has_not_computed_a_waveform_yet_counts_as_alive(cluster, next_tune):
    """Players ask for it with every song, also with one that came a moment ago."""
    entry, holder = cluster.add("--replicas", "1", "--write-quorum", "1"), cluster.add()
    cluster.wait_complete()

    def asked_too_early():
        song = holder.stored(next_tune(seconds=30))
        return cluster.holders(song) == [holder] and entry.get(f"/songs/{song['id']}/waveform").status_code == 503

    for _ in range(6):  # a copy of some of them is on its way to the entry
        wait_until(asked_too_early, "a song of the other node without a waveform", 60)
    assert [member["healthy"] for member in entry.json("/network")["nodes"] if member["id"] == id_of(holder)] == [True]


def test_the_same_song_again_is_recognised_everywhere(shared_cluster, next_tune):
    nodes = shared_cluster.nodes
    tune, other = next_tune(title="Same", seconds=20), next_tune(title="Same", seconds=20)
    song = nodes[0].stored(tune)
    for node in nodes:
        again = node.upload(tune)
        assert again.status_code == 200
        assert (again.json()["added"], again.json()["same_audio"], again.json()["song"]) == (False, True, song)
        differs = node.upload(other)
        assert differs.status_code == 200
        assert (differs.json()["added"], differs.json()["same_audio"], differs.json()["song"]) == (False, False, song)
    shared_cluster.wait_replicated([song])
    assert len(shared_cluster.holders(song)) <= REPLICAS + STAND_INS
    wanted = base32(hashlib.sha256(other).digest())
    assert all(wanted not in node.blobs() for node in nodes)


def test_concurrent_uploads_of_one_song_with_different_audio_have_one_answer(cluster, next_tune):
    nodes = cluster.grow(5)
    for turn in range(8):
        title = f"Contested {turn}"
        tunes = [next_tune(title=title, seconds=30) for _ in range(3)]
        uploaders = [nodes[(turn + number) % 5] for number in range(3)]
        answers = upload_at_once(uploaders, tunes)
        assert sorted(answer.status_code for answer in answers) == [200, 200, 201], \
            [(answer.status_code, answer.text) for answer in answers]
        (winner,) = [number for number in range(3) if answers[number].status_code == 201]
        song = answers[winner].json()["song"]
        assert song["audio_hash"] == base32(hashlib.sha256(tunes[winner]).digest())
        for answer in answers:
            said = answer.json()
            assert said["song"] == song
            assert said["same_audio"] is (answer is answers[winner])
        check_everywhere(nodes, song, tunes[winner])
    cluster.settle()
    assert [node.json("/totals")["songs"] for node in nodes] == [8] * 5


@pytest.mark.real_timeouts
def test_an_upload_over_a_slow_line_keeps_its_song_until_it_is_stored(cluster, next_tune):
    """Whoever uploads other audio of it meanwhile is told, instead of taking its place."""
    entry = cluster.add("--replicas", "2", "--write-quorum", "2", through_a_way=True)
    other = cluster.add(through_a_way=True)
    cluster.wait_complete()
    tune = next_tune(title="Takes Long", seconds=60, kbps=320)
    entry.way.bytes_per_second = len(tune) / 15  # a claim lasts 10 s
    answers = {}

    def upload(node, body):
        answers[node] = node.upload(body)

    slow = threading.Thread(target=upload, args=(entry, tune))
    slow.start()
    wait_until(lambda: staged_bytes(other) > 400_000, "the copy is under way, for seconds")
    upload(other, next_tune(title="Takes Long"))
    slow.join()
    first, second = answers[entry], answers[other]
    assert first.status_code == 201, first.text
    assert (second.status_code, second.json()["same_audio"]) == (200, False), second.text
    assert second.json()["song"] == first.json()["song"]
    check_everywhere(cluster.nodes, first.json()["song"], tune)


def staged_bytes(node):
    """Of songs that the node is receiving."""
    return size_of((node.data / "blobs" / "staging").iterdir())


def test_a_song_whose_copies_are_all_lost_gives_way_to_a_new_upload(cluster, next_tune):
    cluster.add("--replicas", "1", "--write-quorum", "1")
    first, gone = cluster.grow(2)
    songs = [first.stored(next_tune()) for _ in range(16)]
    lost = wait_until(lambda: next((song for song in songs if cluster.holders(song) == [gone]), None),
                      "a song that only the other node keeps", 60)
    gone.kill()
    other = next_tune(title=lost["title"])
    answer = first.upload(other)
    assert (answer.status_code, answer.json()["song"]) == (200, lost), "its only copy may come back"
    removed = at_node(first, "cluster", "remove", gone.name, "--yes")
    assert removed.returncode == 0, removed.stdout + removed.stderr
    answer = wait_until(lambda: (given := first.upload(other)).status_code == 201 and given, "it gives way", 20)
    check_everywhere([first], answer.json()["song"], other)
    first.finds(answer.json()["song"], lost["title"])


def accepted(answer):
    """The answer to an upload, unless it was put off."""
    if answer.status_code == 503:
        return None
    assert answer.status_code in (200, 201), answer.text
    return answer


def begin_upload(node, body, sent):
    """A connection over which the first `sent` bytes of an upload have gone."""
    connection = node.connect()
    connection.sendall(node.head("POST", "/songs", f"Content-Length: {len(body)}") + body[:sent])
    return connection


def test_an_entry_node_killed_during_an_upload_leaves_nothing(cluster, next_tune):
    nodes = cluster.grow(4)
    tune = next_tune(title="Interrupted", seconds=400)
    entry, others = nodes[3], nodes[:3]
    with begin_upload(entry, tune, len(tune) // 2):
        wait_until(lambda: any((entry.data / "blobs" / "staging").iterdir()), "the upload is under way")
        entry.kill()
    assert any((entry.data / "blobs" / "staging").iterdir()), "it was killed too late to leave anything"
    for node in others:
        assert node.search("interrupted")["songs"] == []
        assert node.blobs() == {}
    answer = others[0].upload(tune)
    assert answer.status_code == 201, answer.text
    check_everywhere(others, answer.json()["song"], tune)
    entry.start()
    wait_until(lambda: entry.audio(answer.json()["song"]["id"]).ok, "the restarted node reaches a replica")
    check_everywhere([entry], answer.json()["song"], tune)
    # As one of its holders it may copy the song by now.
    wait_until(lambda: not any((entry.data / "blobs" / "staging").iterdir()), "nothing half is left")


def test_two_of_three_nodes_gone_uploads_are_refused_and_reading_goes_on(cluster, next_tune):
    nodes = cluster.grow(3)
    kept = cluster.upload(nodes[0], [next_tune(seconds=60) for _ in range(5)])
    for song, tune in kept:
        check_everywhere(nodes, song, tune)
    lone, gone = nodes[0], nodes[1:]
    for node in gone:
        node.kill()
    refused = next_tune(title="Too Few", seconds=60)
    for _ in range(2):  # before and after the lone one has noticed
        problem = assert_problem(lone.upload(refused), 503, "unavailable")
        assert str(QUORUM) in problem["detail"]
    check_everywhere([lone], *kept[0])
    for song, tune in kept:
        assert lone.audio(song["id"]).content == tune
        lone.finds(song, song["title"])
    assert lone.search("too few")["songs"] == []
    assert base32(hashlib.sha256(refused).digest()) not in lone.blobs()
    assert lone.get("/healthz").status_code == 200

    gone[0].start()
    wait_until(lambda: accepted(lone.upload(refused)), "uploads work with two of three", 30)


def test_one_node_full_others_take_its_place(cluster, next_tune, small_disk):
    cluster.grow(3)
    full = cluster.add(data=small_disk / "data")
    nodes = cluster.grow(4)
    kept = []
    while len(kept) < 40:
        tune = next_tune(artist="Fills Disks", seconds=120)
        through = nodes[len(kept) % 4]
        answer = through.upload(tune)
        assert answer.status_code == 201, answer.text
        kept.append((answer.json()["song"], tune))
    without = [song for song, _ in kept if full not in cluster.holders(song)]
    assert len(without) > 10, "the small disk is not full"
    for song, tune in kept:
        for node in (full, nodes[0]):
            assert node.audio(song["id"]).content == tune
    cluster.wait_replicated([song for song, _ in kept])
    assert full.get("/readyz").status_code == 200
    full.finds(kept[-1][0], kept[-1][0]["title"])


@pytest.mark.real_timeouts
def test_a_hung_node_holds_neither_uploads_nor_listeners_up(cluster, next_tune):
    nodes = cluster.grow(4)
    kept = cluster.upload(nodes[0], [next_tune(seconds=60) for _ in range(4)])
    with Stopped(nodes[3]):
        for _ in range(4):
            tune = next_tune(seconds=60)
            song = nodes[0].stored(tune)
            check_everywhere(nodes[:3], song, tune)
        for song, tune in kept:
            check_everywhere(nodes[:3], song, tune)
    # It catches up with what it missed.
    wait_until(lambda: nodes[3].audio(song["id"]).ok, "the resumed node reaches a replica")
    check_everywhere([nodes[3]], song, tune)


def test_one_account_for_all_nodes(cluster, next_tune):
    """Who has an account logs in on any node; the token is good on every node, also while others are down."""
    nodes = cluster.grow(3)
    song = nodes[0].stored(next_tune())
    for node in nodes:
        wait_held(node, song)
    (password,) = re.findall(r"log in as admin with the password (\S+)", nodes[0].log())

    def log_in(node):
        answer = requests.post(f"{node.url}/api/v1/session", json={"user": "admin", "password": password}, timeout=20)
        return answer.json()["token"] if answer.status_code == 201 else None

    def is_good(token, node):
        return node.get(f"/songs/{song['id']}", headers={"Authorization": f"Bearer {token}"}).status_code == 200

    tokens = [wait_until(lambda: log_in(node), f"log-in at {node.name}", 20) for node in nodes]  # noqa: B023
    for node in nodes:
        for token in tokens:
            wait_until(lambda: is_good(token, node), f"{node.name} knows the token", 20)  # noqa: B023
    nodes[0].kill()
    for node in nodes[1:]:
        assert log_in(node)
        assert all(is_good(token, node) for token in tokens)


def test_the_command_line_goes_on_with_another_node(cluster, next_tune, tmp_path):
    nodes = cluster.grow(3)
    tune = next_tune(seconds=60)
    song = nodes[0].stored(tune)
    for node in nodes:
        wait_held(node, song)
    nodes[0].kill()
    servers = ",".join(node.url for node in nodes)
    got = run_cli("get", song["id"], "-o", tmp_path / "song", env=nodes[1].environment(KADENZA_SERVER=servers))
    assert got.returncode == 0, got.stderr
    assert (tmp_path / "song").read_bytes() == tune


def test_nodes_are_listed_with_their_addresses_and_space(shared_cluster):
    nodes = shared_cluster.nodes

    def listed(node):
        known = {entry["id"]: entry for entry in node.json("/network").get("nodes", [])}
        # A node's addresses and what it stores follow a moment after its name.
        return known if all(known.get(id_of(other), {}).get("http") and known[id_of(other)]["stored_bytes"] is not None
                            for other in nodes) else None

    for node in nodes:
        known = wait_until(lambda: listed(node), f"{node.name} lists all nodes", 20)  # noqa: B023
        for other in nodes:
            entry = known[id_of(other)]
            assert entry["http"] and entry["http"][0].endswith(str(other.port))
            assert entry["healthy"] is True
            assert entry["stored_bytes"] >= 0 and "capacity_bytes" in entry


def test_the_settings_of_whoever_began_the_cluster_are_everybodys(cluster, next_tune):
    chosen = {"replicas": 2, "write_quorum": 2, "candidates": 20, "partitions": 1024}
    cluster.add(*[part for name, value in chosen.items() for part in ("--" + name.replace("_", "-"), str(value))])
    nodes = cluster.grow(3)
    assert [node.json("/network")["settings"] for node in nodes] == [chosen] * 3
    shown = nodes[1].cli("network").stdout
    assert "2 of each song; an upload waits for 2" in shown and "1024 partitions" in shown
    songs = [nodes[turn % 3].stored(next_tune()) for turn in range(6)]
    wait_until(lambda: all(len(cluster.holders(song)) == 2 for song in songs), "two copies of each song", 60)
    for node in nodes:
        for song in songs:
            assert node.audio(song["id"]).status_code == 200
    nodes[1].kill()  # a copy of each is left
    for song in songs:
        assert nodes[0].audio(song["id"]).status_code == 200
    wait_until(lambda: accepted(nodes[0].upload(next_tune())), "uploads go on with two of three", 30)


def test_settings_that_contradict_each_other_or_the_cluster_are_refused(cluster, new_node):
    def refused(node, *words):
        node.launch()
        assert node.process.wait(30) != 0
        for word in words:
            assert word in node.log()

    port = free_port()
    node = new_node("--rpc", f"127.0.0.1:{port}", "--replicas", "2", "--write-quorum", "3", start=False)
    refused(node, "a write quorum of 3 of 2 replicas")
    assert not (node.data / "cluster-document").exists()
    node.options = ["--rpc", f"127.0.0.1:{port}", "--replicas", "2"]
    node.start()
    assert node.json("/network")["settings"]["write_quorum"] == 2
    assert node.stop() == 0
    node.options = ["--rpc", f"127.0.0.1:{port}", "--replicas", "4"]
    refused(node, "was created with 2 replicas", "--replicas")
    node.options = ["--rpc", f"127.0.0.1:{port}", "--replicas", "2"]
    node.start()


@pytest.mark.parametrize("wildcard", ["0.0.0.0", "[::]"])
def test_a_node_that_listens_on_every_address_calls_itself(new_node, wildcard):
    node = new_node("--rpc", f"{wildcard}:{free_port()}", "--name", "alone")
    result = at_node(node, "rpc", "alone", "Node.Describe")
    assert result.returncode == 0, result.stderr


def test_a_rpc_port_in_use_is_said(cluster, new_node):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        node = new_node("--rpc", f"127.0.0.1:{port}", start=False)
        node.launch()
        assert node.process.wait(30) != 0
        assert str(port) in node.log()


def test_a_new_clusters_first_node_lists_its_addresses_as_soon_as_it_is_ready(new_node):
    # Many at once, since only a busy machine shows the race.
    nodes = [new_node(start=False) for _ in range(12)]

    def listed_addresses(node):
        return [member["http"] for member in node.start().json("/network")["nodes"]]

    with ThreadPoolExecutor(len(nodes)) as threads:
        assert list(threads.map(listed_addresses, nodes)) == [[[node.url]] for node in nodes]
