# SPDX-License-Identifier: AGPL-3.0-or-later
"""Plays reach stand-ins for ListenBrainz and Last.fm. Every node runs in a namespace without a route out."""
import json
import time
from pathlib import Path

import pytest
from fixtures import mp3
from kadenza import assert_problem, of_existing, wait_until
from machines import first_node, form_cluster, operate, token_of
from scrobblers import API_KEY, API_SECRET, SECRETS, TOKEN, Scrobblers

ALONE = ("--http", "127.0.0.1:4747")
TITLE = "Año & 100% más"


@pytest.fixture
def lan(hosts):
    return hosts.lan()


@pytest.fixture
def services(hosts, lan):
    made = Scrobblers(hosts.host(lan))
    yield made
    made.close()


def scrobble(node, *arguments, input=None):
    result = node.cli("scrobble", *arguments, input=input)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout + result.stderr


def connect_listenbrainz(node, services):
    scrobble(node, "configure", "listenbrainz", "--url", services.url)
    assert "connected as ana-lb" in scrobble(node, "connect", "listenbrainz", "--stdin", input=TOKEN)


def configure_lastfm(node, services):
    scrobble(node, "configure", "lastfm", "--url", f"{services.url}/2.0/", "--approval-url", f"{services.url}/auth",
             "--api-key", API_KEY, "--stdin", input=API_SECRET)


def status(node, service="listenbrainz"):
    return next(item for item in node.json("/scrobbling")["items"] if item["service"] == service)


def play(node, song, *seconds):
    plays = [{"song": song["id"], "time": second * 1000} for second in seconds]
    assert node.request("POST", "/me/plays", json={"plays": plays}).status_code == 204


def subsonic(node):
    key = node.request("POST", "/app-passwords", json={"label": "app"}).json()["password"]

    def call(endpoint, **params):
        params |= {"apiKey": key, "v": "1.16.1", "c": "test", "f": "json"}
        answer = node.host.call(node.http.get, f"{node.url}/rest/{endpoint}", params=params, timeout=60)
        assert answer.json()["subsonic-response"]["status"] == "ok", answer.text

    return call


def test_plays_of_apps_and_the_player_survive_an_outage_and_a_crash(hosts, lan, services, next_tune):
    node = hosts.host(lan).node(*ALONE).start()
    song = node.stored(next_tune(seconds=32, title=TITLE))
    assert status(node, "lastfm")["state"] == "unavailable"
    connect_listenbrainz(node, services)
    assert_problem(node.request("PUT", "/scrobbling/listenbrainz", json={"token": "wrong"}), 400, "invalid_argument")
    configure_lastfm(node, services)
    approval = node.request("POST", "/scrobbling/lastfm/approval").json()
    assert approval["url"] == f"{services.url}/auth/?api_key={API_KEY}&token={approval['token']}"
    early = node.request("PUT", "/scrobbling/lastfm", json={"token": approval["token"]})
    assert early.json()["message_id"] == "lastfm_not_approved"
    services.approved = True
    assert node.request("PUT", "/scrobbling/lastfm", json={"token": approval["token"]}).json()["user"] == "ana-fm"

    app = subsonic(node)
    app("scrobble", id=song["id"], submission="false")
    wait_until(lambda: sorted(services.playing) == [("lastfm", TITLE), ("listenbrainz", TITLE)], "now playing")

    services.down = True
    times = [int(time.time()) - 3600 + 60 * number for number in range(12)]
    play(node, song, *times[:-1])
    app("scrobble", id=song["id"], time=times[-1] * 1000)
    wait_until(lambda: status(node)["problem"], "the outage shows")
    assert "Plays waiting on this node: 12" in scrobble(node, "status")
    assert 'kadenza_scrobble_queue_plays{service="lastfm"} 12' in node.get("/metrics").text
    node.kill()
    services.down = False
    node.start()
    play(node, song, *times)
    wait_until(lambda: status(node)["waiting"] == status(node, "lastfm")["waiting"] == 0, "the queues are empty")
    assert services.listens == services.scrobbles == [(TITLE, second) for second in times]

    shown = [node.get(path).content for path in ("/scrobbling", "/scrobbling-services", "/me/export", "/metrics")]
    shown += of_existing(Path.read_bytes, filter(Path.is_file, [node.log_file, *node.data.iterdir()])).values()
    assert [secret for secret in SECRETS if any(secret.encode() in content for content in shown)] == []


def test_unsent_plays_follow_their_user_into_a_cluster(hosts, lan, services, next_tune):
    home, friend = (first_node(hosts.host(lan)).start() for _ in range(2))
    connect_listenbrainz(friend, services)
    services.down = True
    started = int(time.time()) - 3600
    play(friend, friend.stored(next_tune(seconds=32, title=TITLE)), started)
    wait_until(lambda: status(friend)["problem"], "the outage shows")
    friend.stop()
    services.down = False
    friend.options += ["--join", token_of(home)]
    friend.start()
    wait_until(lambda: services.listens == [(TITLE, started)], "the play is sent")


def test_every_play_reaches_maloja(hosts, lan, services):
    node = hosts.host(lan).node(*ALONE, "--public-url", "http://music.example").start()
    artists = [f"{digit}f8a5c2e-1b3d-4e6f-8a9b-0c1d2e3f4a5b" for digit in "01"]
    frames = [("TPE1", mp3.text("Heron\0Otter")), ("TXXX", mp3.text("\0".join(["MusicBrainz Artist Id", *artists])))]
    songs = [node.stored(mp3.id3([("TIT2", mp3.text(title)), *frames]) + mp3.melody(ord(title))) for title in "abc"]
    connect_listenbrainz(node, services)
    assert services.user_agent.endswith(" ( http://music.example )")
    scrobble(node, "configure", "listenbrainz", "--contact", "admin@music.example")
    start = int(time.time()) - 3600
    services.like_maloja = True
    services.listens += [("a", start), ("x", start + 60), ("y", start + 61)]  # from another app
    play(node, songs[0], start, start + 60, start + 120)
    subsonic(node)("scrobble", id=[song["id"] for song in songs])
    wait_until(lambda: status(node)["waiting"] == 0, "the queue is empty")
    assert [title for title, _ in services.listens] == list("axyaaabc")
    assert services.last_listen["additional_info"]["artist_mbids"] == artists
    assert services.last_listen["additional_info"].keys() & {"duration", "duration_ms"} == {"duration"}
    assert services.user_agent.endswith(" ( admin@music.example )")


def test_imported_plays_and_a_changed_url_get_nothing(hosts, lan, services, next_tune, tmp_path):
    node = hosts.host(lan).node(*ALONE).start()
    song = node.stored(next_tune(seconds=32, title=TITLE))
    now = int(time.time())
    play(node, song, now - 600)
    backup = node.get("/me/export").content
    fresh = hosts.host(lan).node(*ALONE).start()
    fresh.stored(node.audio(song["id"]).content)
    connect_listenbrainz(fresh, services)
    assert fresh.request("POST", "/me/import", data=backup).ok
    history = tmp_path / "StreamingHistory0.json"
    ended = time.strftime("%Y-%m-%d %H:%M", time.gmtime(now - 1800))
    stream = {"endTime": ended, "artistName": song["artist"], "trackName": TITLE, "msPlayed": 31_000}
    history.write_text(json.dumps([stream]))
    fresh.cli_json("import", history)
    assert fresh.json("/me/plays")["total"] == 2
    play(fresh, song, now - 300)
    wait_until(lambda: status(fresh)["last_sent"] and status(fresh)["waiting"] == 0, "the play is sent")
    assert services.listens == [(TITLE, now - 300)]

    for url in ("ftp://host", "http://user:password@host", "http://" + "a" * 300):
        assert fresh.request("PATCH", "/scrobbling-services/listenbrainz", json={"url": url}).status_code == 400
    scrobble(fresh, "configure", "listenbrainz", "--url", f"{services.url}/moved")
    play(fresh, song, now)
    assert (status(fresh)["state"], status(fresh)["waiting"]) == ("needs_reconnect", 1)
    scrobble(fresh, "disconnect", "listenbrainz")
    wait_until(lambda: 'queue_plays{service="listenbrainz"} 0' in fresh.get("/metrics").text, "the play is discarded")
    assert [path for path in services.paths if "moved" in path] == []


def test_one_connection_serves_every_node_also_after_keys_rotate(hosts, lan, services, next_tune):
    first, second, *leaving = form_cluster([hosts.host(lan) for _ in range(4)])
    song = first.stored(next_tune(seconds=32, title=TITLE))
    assert status(first)["state"] == "disconnected"
    connect_listenbrainz(first, services)
    configure_lastfm(first, services)
    services.approved = True
    assert "connected as ana-fm" in scrobble(first, "connect", "lastfm")
    for node in leaving:
        node.kill()
        operate(first, "cluster", "remove", node.name, "--yes")
    wait_until(lambda: status(second)["state"] == status(second, "lastfm")["state"] == "connected", "it spreads")
    wait_until(lambda: second.get(f"/songs/{song['id']}").ok, "the song is known")

    now = int(time.time())
    play(second, song, now - 600)
    play(first, song, now - 600, now)
    wait_until(lambda: all(status(node, service)["waiting"] == 0 for node in (first, second)
                           for service in ("listenbrainz", "lastfm")), "the queues are empty")
    assert sorted(services.listens) == sorted(services.scrobbles) == [(TITLE, now - 600), (TITLE, now)]
    assert not any(secret.encode() in (second.data / "cluster-document").read_bytes() for secret in SECRETS)


def test_a_standalone_node_keeps_its_connections_when_it_starts_a_cluster(hosts, lan, services):
    host = hosts.host(lan)
    alone = host.node("--standalone", *ALONE).start()
    connect_listenbrainz(alone, services)
    alone.stop()
    founder = first_node(host).start()
    connection = json.loads(scrobble(founder, "status", "--json"))["items"][0]
    assert (connection["state"], connection["url"]) == ("connected", services.url)
