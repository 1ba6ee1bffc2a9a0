# SPDX-License-Identifier: AGPL-3.0-or-later
"""The page of a share link, as a browser or the crawler of a messaging app gets it."""
import html.parser

import pytest
import requests
from fixtures import formats, mp3
from kadenza import wait_until
from listening import User
from proxy import Proxy

MARKUP = """"><script>alert('&amp;')</script>"""


class Page(html.parser.HTMLParser):
    def __init__(self, url):
        super().__init__()
        self.preview, self.scripts = {}, 0
        answer = requests.get(url, timeout=60)
        assert answer.status_code == 200 and answer.headers["Content-Type"].startswith("text/html")
        self.feed(answer.text)

    def handle_starttag(self, tag, attributes):
        named = dict(attributes)
        self.scripts += tag == "script"
        if named.get("property", "").startswith("og:"):
            self.preview[named["property"][3:]] = named["content"]


@pytest.fixture(scope="module")
def owner(new_module_node):
    node = new_module_node()
    user = User(node, node.token)
    user.song = node.stored(mp3.tune(1, cover=formats.cover_jpeg(), title="One", artist="Ana Ruiz", album=MARKUP))
    return user


def test_new_and_old_links_have_an_escaped_preview(owner):
    node = owner.node
    share = owner.share("album", owner.song["album_id"])
    assert share["url"] == f"{node.url}/share/{share['token']}"
    for url in (share["url"], f"{node.url}/share?token={share['token']}"):
        page = Page(url)
        assert [page.preview[name] for name in ("title", "description", "url")] == [MARKUP, "Ana Ruiz", share["url"]]
        assert page.scripts == Page(node.url).scripts
    assert requests.get(page.preview["image"], timeout=60).headers["Content-Type"].startswith("image/")
    assert owner.do("PATCH", f"/shares/{share['id']}", {"description": "For you"})["visits"] == 0
    assert Page(share["url"]).preview["description"] == "For you"
    owner.do("DELETE", f"/shares/{share['id']}")
    assert Page(share["url"]).preview == {}
    wait_until(lambda: node.log().count("GET /share/") >= 3, "the requests are logged")
    assert share["token"] not in node.log()


def test_a_link_opens_through_the_proxy(owner, tmp_path):
    share = owner.share("song", owner.song["id"])
    proxy = Proxy(tmp_path, [owner.node.url], "--log-level", "debug")
    try:
        assert Page(proxy.url + share["path"]).preview["title"] == "One"
        shared = requests.get(f"{proxy.url}/api/v1/shared", params={"token": share["token"]}, timeout=60)
        assert shared.json()["songs"][0]["id"] == owner.song["id"]
    finally:
        proxy.stop()
    assert "GET /share/" in proxy.log() and share["token"] not in proxy.log()
