# SPDX-License-Identifier: AGPL-3.0-or-later
"""jukeboxControl, with the request sequences of real apps."""
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
from kadenza import wait_until
from listening import ids
from sessions import Player, queued
from subsonic import ACCOUNT_PASSWORD, new_app

user_numbers = itertools.count()


@pytest.fixture(scope="module")
def server(new_module_node):
    return new_module_node()


@pytest.fixture(scope="module")
def songs(server, next_tune):
    return [server.stored(next_tune(seconds=200))["id"] for _ in range(3)]


@pytest.fixture
def app(server):
    return new_app(server, f"user{next(user_numbers)}")


@pytest.fixture
def browser(server, app):
    """An open player that plays nothing, and follows the session once it is chosen as the output."""
    player = Player.sign_in(server, app.user, ACCOUNT_PASSWORD)
    player.poll()
    closed = threading.Event()

    def keep_polling():
        while not closed.wait(0.1):
            if player.poll()["session"]["participants"][0]["device"] == player.device:
                player.state["following"] = app.user

    with ThreadPoolExecutor(1) as pool:
        polling = pool.submit(keep_polling)
        yield player
        closed.set()
        polling.result()


def control(app, action, **parameters):
    status = app.jukeboxControl(action=action, **parameters)["jukeboxStatus"]
    return status["currentIndex"], status["playing"]


def playlist(app):
    return app.jukeboxControl(action="get")["jukeboxPlaylist"]


def test_dsub(app, browser, songs):
    """It never sends `start` after `skip`, and sends its whole queue after each edit."""
    a, b, c = songs
    dsub = app.at(app.url, client="DSub", version="1.7.0")
    assert dsub.xml("getUser", username=app.user).find("user").get("jukeboxRole") == "true"
    assert control(dsub, "set", id=[a, b]) == (0, False)
    assert control(dsub, "skip", index=1, offset=30) == (1, True)
    assert browser.poll()["session"]["participants"][0]["device"] == browser.device
    status = dsub.xml("jukeboxControl", action="set", id=[c, a, b]).find("jukeboxStatus").attrib
    assert (status["currentIndex"], status["playing"]) == ("2", "true") and int(status["position"]) >= 30
    for gain, volume in (("0.70000005", 70), ("7.4505806E-9", 0), ("1.0", 100)):
        assert dsub.jukeboxControl(action="setGain", gain=gain)["jukeboxStatus"]["gain"] == volume / 100
        assert browser.poll()["session"]["participants"][0]["volume"] == volume

    control(dsub, "skip", index=2, offset=199.9)
    wait_until(lambda: control(dsub, "status") == (0, False), "the state in which DSub repeats the queue")
    assert control(dsub, "start") == (0, True)
    assert control(dsub, "set") == (-1, False)


def test_ultrasonic(app, browser, songs):
    """It begins with `clear` and `stop`, and does not check the indices that it sends."""
    assert control(app, "clear") == control(app, "stop") == (-1, False)
    control(app, "set", id=songs)
    assert control(app, "skip", index=-1, offset=0) == control(app, "start") == (0, True)
    for offset in (-5, -0.5):  # a rewind near the start
        control(app, "skip", index=1, offset=30)
        assert control(app, "skip", index=1, offset=offset) == (1, True)
        assert browser.poll()["session"]["timeline"]["position_ms"] == 0
    control(app, "skip", index=2, offset=0)
    assert control(app, "stop") == (2, False) and browser.poll()["session"]["timeline"]["paused"]
    assert control(app, "skip", index=3, offset=0) == (0, False)


def test_supersonic(app, browser, songs):
    """It queues only the current song and the next."""
    a, b, c = songs
    control(app, "set", id=a)
    control(app, "start")
    control(app, "add", id=b)
    control(app, "remove", index=1)
    assert control(app, "add", id=c) == (0, True)
    session = browser.poll()["session"]
    assert queued(session) == [a, c] and session["from_app"]
    control(app, "set", id=b)
    assert control(app, "start") == (0, True) and ids(playlist(app)["entry"]) == [b]


def test_a_removed_song_keeps_its_index(server, app, browser, songs, next_tune):
    a, b, _ = songs
    gone = server.stored(next_tune())["id"]
    control(app, "set", id=[gone, a, b])
    assert server.request("DELETE", f"/songs/{gone}").ok
    assert ids(playlist(app)["entry"]) == [gone, a, b]
    assert control(app, "skip", index=1) == (1, True)
    assert control(app, "set", id=[gone, b, a]) == (2, True)
    assert control(app, "skip", index=0) == (1, True)
    control(app, "remove", index=2)
    assert queued(browser.poll()["session"]) == [gone, b]


def test_an_app_takes_over_what_the_browser_plays(server, app, songs):
    browser = Player.sign_in(server, app.user, ACCOUNT_PASSWORD, song=songs[1], playing=1)
    revision = browser.poll()["session"]["revision"]
    assert control(app, "status") == (-1, False) and browser.poll()["session"]["revision"] == revision
    with ThreadPoolExecutor(1) as pool:
        calls = pool.submit(lambda: (control(app, "stop"), playlist(app)))
        browser.wait_events(lambda events: events["attach"])
        browser.command("load", songs=songs, index=1, position_ms=40_000, device=browser.device)
        wait([calls], timeout=1)  # the app's second call may come before the browser's next poll
        browser.poll(following=app.user)
        stopped, listed = calls.result()
    assert stopped == (1, False)
    assert ids(listed["entry"]) == songs and listed["position"] >= 40


def test_bad_input_and_limits(app, songs):
    long_queue = songs * 400
    control(app, "set", id=long_queue)
    assert ids(playlist(app)["entry"]) == long_queue[:1000]
    control(app, "shuffle")
    shuffled = ids(playlist(app)["entry"])
    assert shuffled != long_queue[:1000] and sorted(shuffled) == sorted(long_queue[:1000])
    assert app.error("jukeboxControl", action="add", id=songs) == 0
    assert "player" in app.call("jukeboxControl", action="start")["error"]["message"]
    for action, parameters in [
        ("", {}), ("dance", {}), ("add", {}), ("skip", {}), ("skip", {"index": 0, "offset": "x"}),
        ("skip", {"index": 0, "offset": "-x"}), ("remove", {"index": -1}), ("remove", {"index": 1000}),
        *(("setGain", {"gain": gain}) for gain in ("", "nan", "-0.1", "1.1", "0,5")),
    ]:
        assert app.error("jukeboxControl", action=action, **parameters) == 10, (action, parameters)
