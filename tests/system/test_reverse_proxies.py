# SPDX-License-Identifier: AGPL-3.0-or-later
"""The nginx and Caddy examples of the manual, in front of a real node."""
import contextlib
import re
import subprocess
from urllib.parse import urljoin

import pytest
import requests
from kadenza import free_port, wait_until
from listening import User
from proxy import Proxy
from reverse_proxies import EXAMPLES, on_loopback
from sessions import Player
from subsonic import new_app


def responds(url):
    with contextlib.suppress(requests.ConnectionError):
        return requests.get(url, timeout=60).ok


@pytest.mark.parametrize("kind, example", EXAMPLES, ids=[kind for kind, _ in EXAMPLES])
def test_the_player_and_the_api_work_behind_the_example(new_node, next_tune, tmp_path, kind, example):
    port = free_port()
    url = f"http://127.0.0.1:{port}{'/music' if '/music' in example else ''}"
    node = new_node()
    with subprocess.Popen(on_loopback(kind, example.replace(":4747", f":{node.port}"), port, tmp_path),
                          env={"HOME": str(tmp_path)}) as proxy:
        try:
            wait_until(lambda: responds(f"{url}/readyz"), "the proxy answers")
            page = requests.get(f"{url}/albums/deep", headers={"Accept": "text/html"}, timeout=60)
            base = urljoin(page.url, re.search(r'<base href="([^"]*)"', page.text)[1])
            assert base == f"{url}/"
            script = requests.get(urljoin(base, re.search(r'<script[^>]* src="([^"]*)"', page.text)[1]), timeout=60)
            assert "javascript" in script.headers["Content-Type"]
            assert requests.get(f"{url}/metrics", timeout=60).status_code == 401

            tune = next_tune()
            added = node.http.post(f"{url}/api/v1/songs", data=tune, params={"title": "音" * 340, "artist": "楽" * 340})
            audio = node.http.get(f"{url}/api/v1/songs/{added.json()['song']['id']}/audio?download=1")
            assert audio.content == tune and audio.headers["Content-Disposition"].endswith(".mp3")
            for created in (added, node.http.post(f"{url}/api/v1/playlists", json={"name": "Mix"})):
                assert urljoin(url, created.headers["Location"]).startswith(f"{url}/api/v1/")
            shared = {"items": [{"type": "song", "id": added.json()["song"]["id"]}]}
            link = node.http.post(f"{url}/api/v1/shares", json=shared).json()["url"]
            page = requests.get(link, timeout=60).text
            assert link.startswith(f"{url}/share/") and f'"og:url" content="{link}"' in page
            assert urljoin(link, re.search(r'<base href="([^"]*)"', page)[1]) == f"{url}/"
            assert node.http.post(f"{url}/api/v1/session/code").json()["url"].startswith(f"{url}/#code=")

            queue = requests.get(f"{url}/rest/ping", params={"id": [added.json()["song"]["id"]] * 2000}, timeout=60)
            assert queue.status_code == 200 and "subsonic-response" in queue.text

            player = Player.of_new_user(node, "ac/dc")
            poll = player.waiting_poll(through=url)
            opened = requests.post(f"{url}/api/v1/listening/ac%2Fdc/commands", json={"action": "open"},
                                   headers={"Authorization": f"Bearer {player.token}"}, timeout=60)
            assert opened.ok, opened.text
            assert poll.events()["session"]["open"]
        finally:
            proxy.terminate()


@pytest.mark.timeout(300)
def test_the_examples_and_kadenza_proxy_let_a_poll_wait_to_its_end(new_node, tmp_path_factory):
    node, polls = new_node(), []
    with contextlib.ExitStack() as stack:
        for kind, example in EXAMPLES:
            port, folder = free_port(), tmp_path_factory.mktemp(kind)
            url = f"http://127.0.0.1:{port}{'/music' if '/music' in example else ''}"
            command = on_loopback(kind, example.replace(":4747", f":{node.port}"), port, folder)
            stack.callback(stack.enter_context(subprocess.Popen(command, env={"HOME": str(folder)})).terminate)
            wait_until(lambda: responds(f"{url}/readyz"), "the proxy answers")  # noqa: B023
            polls.append(Player.of_new_user(node, f"user{port}").waiting_poll(through=url))
        own = Proxy(tmp_path_factory.mktemp("proxy"), [node.url])
        stack.callback(own.stop)
        polls.append(Player.of_new_user(node, "ana").waiting_poll(through=own.url))
        for status, events in (poll.reply() for poll in polls):
            assert status == 200 and events["sent_ms"] - events["received_ms"] > 24_000


def test_a_prefix_that_is_no_plain_path_is_ignored(node):
    for prefix in ('/"><script>', "//other.example", "https://other.example", "/a/../b"):
        page = requests.get(node.url, headers={"X-Forwarded-Prefix": prefix}, timeout=60)
        assert '<base href="/"' in page.text


PROXIED = {"Host": "attic.example:8443", "X-Forwarded-Proto": "https", "X-Forwarded-Prefix": "/music"}


@pytest.mark.parametrize("options, base", [
    ((), "https://attic.example:8443/music"),
    (("--public-url", "https://cellar.example/k"), "https://cellar.example/k"),
], ids=["forwarded", "public_url"])
def test_every_link_begins_with_the_outward_address(new_node, next_tune, options, base):
    node = new_node(*options)
    song = node.stored(next_tune())
    app, admin = new_app(node, "ana"), User.create(node, "ben", "admin")
    app.http.headers.update(PROXIED)
    admin.http.headers.update(PROXIED)
    share = admin.share("song", song["id"])
    assert share["url"] == f"{base}/share/{share['token']}"
    assert [listed["url"] for listed in admin.items("/shares")] == [share["url"]]
    assert app.createShare(id=song["id"])["shares"]["share"][0]["url"].startswith(f"{base}/share/")
    assert admin.do("POST", "/invitations", {})["url"].startswith(f"{base}/#invite=")
    assert admin.do("POST", "/session/code")["url"].startswith(f"{base}/#code=")
    assert admin.do("POST", "/app-passwords", {"label": "phone"})["server"] == base
    app.password = "wrong"
    assert app.call("ping")["error"]["helpUrl"] == f"{base}/account"


def test_a_link_made_on_the_nodes_own_host_works_elsewhere(hosts):
    host = hosts.host(hosts.lan())
    node = host.node("--insecure-http", "--http", "0.0.0.0:4747").start()
    assert node.request("POST", "/session/code").json()["url"].startswith(f"http://{host.addresses[0]}:4747/#code=")
