# SPDX-License-Identifier: AGPL-3.0-or-later
"""Listening sessions and the long poll across nodes, with faults."""
import contextlib
import itertools
import sqlite3
import time

import pytest
from cluster import Cluster, Stopped, wait_held
from kadenza import wait_until
from listening import User, ids
from machines import form_cluster, wait_connected
from nemesis import partitioned
from proxy import Proxy
from routers import found, join, wait_path
from sessions import Player, queued


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def upload(nodes, next_tune, count=3, seconds=300):
    songs = [nodes[0].stored(next_tune(seconds=seconds)) for _ in range(count)]
    for node in nodes:
        for song in songs:
            wait_held(node, song)
    return songs


def listen_together(hosts_node, guests_node, songs):
    ana, ben = Player.of_new_user(hosts_node, "ana"), Player.of_new_user(hosts_node, "ben").at(guests_node)
    ana.host(songs)
    ben.join(ana)
    for player in (ana, ben):
        player.wait_session(lambda session: [one["online"] for one in session["participants"]] == [True, True])
    return ana, ben


def check_command_wakes(sender, receiver, song, through=""):
    def check(sender, receiver, action, **members):
        poll = receiver.waiting_poll(through)
        after = sender.command(action, **members)
        while (events := poll.events())["session"]["revision"] < after["revision"]:
            poll = receiver.send_poll(through, version=events["version"])
        assert events["session"]["entries"] == after["entries"]

    check(sender, receiver, "add", songs=[song["id"]])
    # The guest's own session is empty. Nodes reread it less often than a poll waits, so only a notice reports this.
    guest = sender if sender.user != sender.state["following"] else receiver
    writer, reader = (Player(player.node, guest.user, guest.token, "idle") for player in (sender, receiver))
    reader.at(reader.node).wait_session(lambda session: not session["entries"])
    check(writer.at(writer.node), reader, "load", songs=[song["id"]])
    check(writer, reader, "release", device="idle")


def documents(node):
    with contextlib.closing(sqlite3.connect(f"file:{node.data}/library.db?mode=ro", uri=True)) as database:
        return dict(database.execute("SELECT id, state FROM documents"))


def test_a_session_outlives_its_nodes_but_not_its_host(cluster, next_tune):
    first, second, third = cluster.grow(3)
    a, b, c = upload(cluster.nodes, next_tune)
    ana, ben = listen_together(first, second, [a])
    check_command_wakes(ana, ben, b)
    phone = ana.other_device("ana-phone").at(third)
    phone.wait_events(lambda events: sorted(ids(events["devices"])) == ["ana-phone", "laptop"])
    ana.command("output", device="ana-phone")
    playing = ana.command("play")["timeline"]

    first.kill()
    ana = ana.at(third)
    assert ana.poll()["session"]["timeline"] == playing
    check_command_wakes(ben, ana, c)
    before = ben.command("pause")
    for node in (second, third):
        node.kill()
    for node in cluster.nodes:
        node.launch()
    wait_until(lambda: all(node.is_ready() for node in cluster.nodes), "all nodes are back")
    after = ben.at(first).wait_session(lambda session: session["timeline"] == before["timeline"])
    assert after["entries"] == before["entries"]

    def is_stored():
        return any(b"ana-phone" in state for node in cluster.nodes for state in documents(node).values())

    assert is_stored()
    cluster.wait_complete()
    assert first.request("DELETE", "/users/ana").ok
    ben.wait_events(lambda events: events["session_error"] == "ended" and not events["open_sessions"])
    wait_until(lambda: not is_stored(), "the session is erased")


def test_a_playing_session_writes_nothing_and_wakes_no_poll(cluster, next_tune):
    nodes = cluster.grow(2)
    songs = upload(nodes, next_tune, count=1, seconds=1)
    for node in nodes:
        wait_until(lambda: node.get(f"/songs/{songs[0]['id']}/waveform").ok, "the song is analysed")  # noqa: B023
    ana, ben = listen_together(*nodes, songs * 300)
    ana.command("play")
    wait_until(lambda: documents(nodes[0]) == documents(nodes[1]), "the replicas agree")
    stored = documents(nodes[0])
    first = ben.wait_events(lambda events: not events["session"]["timeline"]["paused"])
    poll = ana.waiting_poll()
    for _ in range(3):
        events = ben.poll(version=first["version"], wait=2)
        assert events["version"] == first["version"] and events["sent_ms"] - events["received_ms"] > 1500
    assert events["session"]["current"]["index"] > first["session"]["current"]["index"]
    assert not poll.is_answered()
    assert [documents(node) for node in nodes] == [stored, stored]


def test_hashes_follow_only_what_the_user_may_see(cluster, next_tune):
    first, second = cluster.grow(2)
    a, b = upload(cluster.nodes, next_tune, count=2)
    ana, hidden = User.create(first, "ana"), User.create(first, "hidden")
    hidden.do("PUT", "/me/privacy", {"show_playing": False})
    shared, private = ana.new_playlist("Party", visibility="collaborative"), ana.new_playlist("Diary")
    absent = "a" * 51 + "q"
    ben = Player.of_new_user(second, "ben", playlist=[shared["id"], private["id"], absent], now_playing=1)
    before = ben.wait_events(lambda events: len(events["playlists"]) == 3 and events["now_playing"])
    assert before["playlists"][private["id"]] == before["playlists"][absent]

    poll = ben.waiting_poll()
    ana.edit(private, add=[a["id"]])
    hidden.do("PUT", "/me/now-playing", {"song": a["id"]})
    assert not poll.is_answered(within=2)
    ana.edit(shared, add=[a["id"]])
    after = poll.events()
    assert [key for key, _ in after["playlists"].items() - before["playlists"].items()] == [shared["id"]]
    assert after["now_playing"] == before["now_playing"]
    assert len(ben.request("GET", f"/playlists/{shared['id']}").json()["entries"]) == 1

    poll = ben.waiting_poll()
    ana.do("PUT", "/me/now-playing", {"song": b["id"]})
    assert poll.events()["now_playing"] != before["now_playing"]
    assert [one["song"]["id"] for one in ben.request("GET", "/now-playing").json()["items"]] == [b["id"]]


def answered_polls(node):
    lines = node.get("/metrics").text.splitlines()
    return sum(int(line.split()[-1]) for line in lines if "_requests_total" in line and "/me/events" in line)


@pytest.mark.real_timeouts
def test_the_proxy_gives_a_poll_to_one_node_and_moves_it_when_that_freezes(cluster, tmp_path):
    nodes = cluster.grow(3)
    ana = Player.of_new_user(nodes[0], "ana")
    for node in nodes:
        ana.at(node)
    proxy = Proxy(tmp_path, [node.url for node in nodes])
    try:
        version = ana.send_poll(proxy.url).events()["version"]
        poll = ana.send_poll(proxy.url, version=version, wait=3)
        assert not poll.is_answered(within=2)
        poll.events()
        ana.send_poll(proxy.url, version=version, wait=2).events()  # outlasts a hedged copy
        assert wait_until(lambda: (count := sum(map(answered_polls, nodes))) >= 3 and count, "they are counted") == 3

        def moves_from(node):
            poll = ana.send_poll(proxy.url, version=version, wait=3)
            assert not poll.is_answered(within=1)
            with Stopped(node):
                frozen = time.time()
                return poll.events()["received_ms"] / 1000 > frozen

        likeliest_first = itertools.cycle(sorted(nodes, key=answered_polls, reverse=True))
        wait_until(lambda: moves_from(next(likeliest_first)), "the frozen node was the one with the poll", 120)
    finally:
        proxy.stop()


@pytest.mark.timeout(600)
def test_a_wrong_clock_and_a_partition(hosts, next_tune):
    lan = hosts.lan()
    machines = [hosts.host(lan) for _ in range(3)]
    machines[2].set_clock(0)
    *majority, lone = nodes = form_cluster(machines)
    a, b, c = upload(nodes, next_tune)
    ana, ben = listen_together(nodes[0], lone, [a])

    def has_the_right_time(player):
        before = time.time()
        return before - 0.25 < player.poll()["sent_ms"] / 1000 < time.time() + 0.25

    for offset in (90, -90):
        lone.host.set_clock(offset)
        wait_until(lambda: has_the_right_time(ben) and has_the_right_time(ana), "the session clock ignores it", 120)
        for sender, receiver, action in ((ben, ana, "play"), (ana, ben, "pause")):
            before = time.time()
            sent = sender.command(action)
            assert before - 1 < sent["timeline"]["time_ms"] / 1000 < time.time() + 1
            seen = receiver.wait_session(lambda session: session["revision"] >= sent["revision"])  # noqa: B023
            assert seen["timeline"] == sent["timeline"]

    with partitioned(majority, [lone]):
        assert queued(ana.command("add", songs=[b["id"]])) == ids([a, b])
        assert queued(ben.command("add", songs=[c["id"]])) == ids([a, c])
    merged = [player.wait_session(lambda session: len(session["entries"]) == 3) for player in (ana, ben)]
    assert queued(merged[0]) == queued(merged[1]) and merged[0]["timeline"] == merged[1]["timeline"]


@pytest.mark.timeout(600)
def test_nodes_behind_a_relay_and_without_replicas(internet, next_tune):
    public = found(internet.host())
    (home,) = join(public, internet.router().host())
    (laptop,) = join(public, internet.router(random_ports=True).host(), options=["--no-replicas"])
    wait_connected([public, home, laptop])
    wait_path(home, laptop, "relayed")
    a, b, c = upload([public, home, laptop], next_tune, seconds=1)
    ana, ben = listen_together(home, laptop, [a])
    check_command_wakes(ana, ben, b)
    check_command_wakes(ben, ana, c)
