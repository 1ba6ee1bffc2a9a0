# SPDX-License-Identifier: AGPL-3.0-or-later
"""The nginx and Caddy examples of docs/https.md, in front of a real node."""
import contextlib
import re
import subprocess
from urllib.parse import urljoin

import pytest
import requests
from kadenza import REPOSITORY, free_port, wait_until

EXAMPLES = re.findall(r"```(caddy|nginx)\n(.*?)```", (REPOSITORY / "docs/https.md").read_text(), re.DOTALL)
TEMPORARY = "".join(f"{name}_temp_path {name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


def command(kind, example, port, folder):
    """Only the listening address differs from the manual: loopback, so no certificate is requested."""
    package = subprocess.run([REPOSITORY / "scripts/fetch_package", kind, REPOSITORY / "build/packages"], check=True,
                             stdout=subprocess.PIPE, text=True).stdout.strip()
    config = folder / "config"
    if kind == "caddy":
        site = example.replace("attic.example {", f"http://127.0.0.1:{port} {{\nbind 127.0.0.1")
        config.write_text("{\nadmin off\n}\n" + site)
        return [f"{package}/usr/bin/caddy", "run", "--adapter", "caddyfile", "--config", config]
    server = re.sub(r" *ssl_.*\n", "", example.replace("443 ssl", f"127.0.0.1:{port}"))
    config.write_text(f"daemon off; master_process off; user root root; pid pid; events {{}} "
                      f"http {{ access_log off; {TEMPORARY} {server} }}")
    return [f"{package}/usr/sbin/nginx", "-p", folder, "-e", "stderr", "-c", config]


def responds(url):
    with contextlib.suppress(requests.ConnectionError):
        return requests.get(url, timeout=60).ok


@pytest.mark.parametrize("kind, example", EXAMPLES, ids=[kind for kind, _ in EXAMPLES])
def test_the_player_and_the_api_work_behind_the_example(new_node, next_tune, tmp_path, kind, example):
    port = free_port()
    url = f"http://127.0.0.1:{port}{'/music' if '/music' in example else ''}"
    node = new_node("--public-url", url)
    with subprocess.Popen(command(kind, example.replace(":4747", f":{node.port}"), port, tmp_path),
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
        finally:
            proxy.terminate()


def test_a_prefix_that_is_no_plain_path_is_ignored(node):
    for prefix in ('/"><script>', "//other.example", "https://other.example", "/a/../b"):
        page = requests.get(node.url, headers={"X-Forwarded-Prefix": prefix}, timeout=60)
        assert '<base href="/"' in page.text
