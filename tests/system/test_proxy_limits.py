# SPDX-License-Identifier: AGPL-3.0-or-later
"""`kadenza upload` over a slow link, behind reverse proxies that limit a request's time or size."""
import contextlib
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from fixtures import collection, mp3
from kadenza import run_cli, wait_until
from reverse_proxies import nginx, unpacked
from test_reverse_proxies import responds

PORT, LIMIT_SECONDS, BYTES_PER_SECOND = 8080, 3, 500_000
URL = f"http://127.0.0.1:{PORT}"


def traefik(node, folder):
    if not shutil.which("traefik"):
        pytest.skip("needs Traefik, which Debian lacks")
    (folder / "routes.yaml").write_text("http:\n  routers: {node: {rule: 'PathPrefix(`/`)', service: node}}\n"
                                        f"  services: {{node: {{loadBalancer: {{servers: [url: '{node.url}']}} }} }}")
    return [shutil.which("traefik"), "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
            f"--providers.file.filename={folder}/routes.yaml", f"--entryPoints.web.address=127.0.0.1:{PORT}",
            f"--entryPoints.web.transport.respondingTimeouts.readTimeout={LIMIT_SECONDS}s", "--accessLog"]


def traefik_stand_in(node, _):
    return [sys.executable, Path(__file__).with_name("timeout_proxy.py"), *map(str, (PORT, node.port, LIMIT_SECONDS))]


def caddy(node, folder):
    (folder / "config").write_text(f"{{\nadmin off\nservers {{\ntimeouts {{\nread_body {LIMIT_SECONDS}s\n}}\n}}\n}}\n"
                                   f"{URL} {{\nbind 127.0.0.1\nreverse_proxy {node.url}\n}}")
    return [f"{unpacked('caddy')}/usr/bin/caddy", "run", "--adapter", "caddyfile", "--config", folder / "config"]


def default_nginx(node, folder):
    return nginx(f"server {{ listen 127.0.0.1:{PORT}; location / {{ proxy_pass {node.url}; }} }}", folder)


@pytest.fixture
def upload(hosts, tmp_path):
    """Uploads songs that each need so many seconds of the link. Returns the result, and the stored titles."""
    host = hosts.host(hosts.lan())
    node = host.node().start()
    tokens = node.config / "kadenza/tokens"
    shutil.copy(tokens / f"127.0.0.1_{node.port}", tokens / f"127.0.0.1_{PORT}")
    host.run("ip link set lo mtu 1500")
    # Each byte crosses loopback twice.
    host.run(f"tc qdisc add dev lo root tbf rate {2 * BYTES_PER_SECOND}bps burst 16k latency 50ms")

    def run(proxy, seconds):
        (tmp_path / "Album").mkdir()
        for n, time in enumerate(seconds):
            song = mp3.tune(n, time * BYTES_PER_SECOND / 40_000, 320, title=f"Song {n}", artist="Ana", album="Album")
            (tmp_path / "Album" / f"{n}.mp3").write_bytes(song)
        process = subprocess.Popen([*host.enter, *proxy(node, tmp_path)], env=node.environment())
        stack.callback(stack.enter_context(process).kill)
        wait_until(lambda: host.call(responds, f"{URL}/readyz"), "the proxy answers")
        result = host.call(run_cli, "upload", tmp_path / "Album", env=node.environment(KADENZA_SERVER=URL))
        return result, sorted(collection.songs(node))

    with contextlib.ExitStack() as stack:
        yield run


@pytest.mark.parametrize("proxy", [caddy, traefik, traefik_stand_in])
def test_an_album_is_sent_with_fewer_songs_at_once(upload, proxy):
    result, stored = upload(proxy, [0.6] * 8)
    assert result.returncode == 0 and len(stored) == 8, result.stdout + result.stderr
    assert "Trying again with 4 at a time" in result.stderr


@pytest.mark.parametrize("proxy, limit", [(caddy, "ends a request after about"), (traefik, "Traefik: readTimeout"),
                                          (default_nginx, "client_max_body_size")])
def test_a_song_over_the_limit_names_it_and_stops_no_other(upload, proxy, limit):
    result, stored = upload(proxy, [2 * LIMIT_SECONDS, 0.1])
    assert result.returncode != 0 and stored == ["Song 1"]
    assert limit in result.stdout + result.stderr
