# SPDX-License-Identifier: AGPL-3.0-or-later
"""A first day with three packaged nodes, from a fourth host: over HTTPS, through the proxy, and behind nginx."""
import contextlib
import hashlib
import json
import re
import shutil
import subprocess

import mutagen
import pytest
from fixtures import formats
from kadenza import BINARY, REPOSITORY, switches, wait_until
from machines import PASSWORD, operate, root_of, token_of, wait_connected
from reverse_proxies import EXAMPLES, MANUAL, nginx

PACKAGE_CONFIG = REPOSITORY / "packaging/config.toml"
NAME = "studio.example"


@pytest.fixture(scope="session")
def music(album, tmp_path_factory):
    """A real album with a cover file, and a FLAC of 40 MB."""
    folder = tmp_path_factory.mktemp("music")
    files = sorted(file for file in album.iterdir() if file.suffix in (".ogg", ".mp3"))
    title = mutagen.File(files[0], easy=True)["album"]
    (folder / "Album").mkdir()
    for file in files:
        if mutagen.File(file, easy=True)["album"] == title:
            shutil.copy(file, folder / "Album")
    for file in (folder / "Album").glob("*.mp3"):
        tagged = mutagen.File(file)
        tagged.tags.delall("APIC")  # the synthesised MP3's embedded cover would take precedence over the file
        tagged.save()
    (folder / "Album/cover.jpg").write_bytes(formats.cover_jpeg())
    flac = folder / "noise.flac"
    formats.ffmpeg("-f", "lavfi", "-i", "anoisesrc=d=150:r=96000:seed=1", "-compression_level", 0,
                   "-metadata", "title=Waterfall", "-metadata", "artist=Field Recordings", flac)
    assert flac.stat().st_size > 40e6
    return folder


class Laptop:
    """A host that runs no node. It trusts only `authorities`."""

    def __init__(self, host, authorities):
        self.host, self.server = host, None
        self.ca = host.home / "ca.pem"
        self.ca.write_text(authorities)
        self.environment = {"HOME": str(host.home), "PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", **switches()}

    def command(self, *arguments):
        return [*self.host.prefix(), BINARY, *map(str, arguments), "--server", self.server, "--ca", self.ca]

    def run(self, *arguments, text=""):
        result = subprocess.run(self.command(*arguments), env=self.environment, input=text.encode(),
                                capture_output=True, timeout=240)
        assert result.returncode == 0, (result.stdout + result.stderr).decode(errors="replace")[-4000:]
        return result.stdout

    def json(self, *arguments):
        return json.loads(self.run(*arguments, "--json"))


def start_cluster(machines, first_config=PACKAGE_CONFIG):
    first = machines[0].node("--config", first_config, "--name", machines[0].name).start()
    nodes = [first, *(host.node("--config", PACKAGE_CONFIG, "--name", host.name, "--join", token_of(first)).start()
                      for host in machines[1:])]
    wait_connected(nodes)
    operate(first, "account", "add", "ana", "--role", "uploader", "--password-stdin", input=PASSWORD)
    return nodes


def digests(folder):
    return sorted(hashlib.sha256(file.read_bytes()).hexdigest() for file in folder.rglob("*")
                  if file.suffix in (".ogg", ".mp3", ".flac"))


def journey(laptop, nodes, music):
    laptop.run("login", "--user", "ana", "--password-stdin", text=PASSWORD)
    songs = [file["song"] for file in laptop.json("upload", music)["files"] if file.get("song")]
    assert len(songs) == len(digests(music)) > 2
    assert [song["title"] for song in songs if not song["cover_hash"]] == ["Waterfall"]

    [found] = wait_until(lambda: laptop.json("search", "waterfall")["songs"], "the FLAC is found")
    assert laptop.run("get", found["id"], "-o", "-") == (music / "noise.flac").read_bytes()

    laptop.run("song", "edit", found["id"], "--title", "Cascade")
    for node in nodes:
        node.finds(found, "cascade")

    listed = laptop.host.home / "Mix.m3u"
    files = sorted(file for file in (music / "Album").iterdir() if file.suffix != ".jpg")
    tags = {file: mutagen.File(file, easy=True) for file in files}
    listed.write_text("".join(f"#EXTINF:-1,{tag['artist'][0]} - {tag['title'][0]}\n{file}\n"
                              for file, tag in tags.items()))
    laptop.run("playlist", "import", listed)
    assert laptop.run("playlist", "export", "Mix").count(b"#EXTINF") == len(files)

    laptop.run("export", laptop.host.home / "export")
    assert digests(laptop.host.home / "export") == digests(music)
    assert formats.cover_jpeg() in [file.read_bytes() for file in (laptop.host.home / "export").rglob("cover.*")]


@contextlib.contextmanager
def running(command, **options):
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


@pytest.mark.timeout(600)
@pytest.mark.parametrize("through_proxy", [False, True], ids=["direct", "proxy"])
def test_over_https(hosts, music, through_proxy):
    lan = hosts.lan()
    nodes = start_cluster([hosts.host(lan) for _ in range(3)])
    laptop = Laptop(hosts.host(lan), root_of(nodes[0]))
    laptop.server = f"https://{nodes[0].host.addresses[0]}:4747"
    with contextlib.ExitStack() as stack:
        if through_proxy:
            proxy = stack.enter_context(
                running(laptop.command("proxy"), env=laptop.environment, stdout=subprocess.PIPE, text=True))
            laptop.server = "http://127.0.0.1:4740"
            assert laptop.server in proxy.stdout.readline()
        journey(laptop, nodes, music)


@pytest.mark.timeout(600)
def test_behind_nginx_with_a_path(hosts, music, tmp_path):
    url = f"https://{NAME}/music"
    settings = re.search(r"```toml\n\[serve]\n(.*?)```", MANUAL, re.DOTALL)[1].replace(f"https://{NAME}", url)
    package = re.sub(r"^https? = .*\n", "", PACKAGE_CONFIG.read_text(), flags=re.MULTILINE)
    (tmp_path / "config.toml").write_text(package + settings)
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={NAME}", "-addext", f"subjectAltName=DNS:{NAME}", "-keyout", "privkey.pem",
                    "-out", "fullchain.pem"], cwd=tmp_path, check=True, capture_output=True)
    server = dict(EXAMPLES)["nginx"].replace(f"/etc/letsencrypt/live/{NAME}", str(tmp_path))

    lan = hosts.lan()
    nodes = start_cluster([hosts.host(lan) for _ in range(3)], tmp_path / "config.toml")
    attic = nodes[0].host
    # The other nodes' authority is not trusted, so that no request can go around nginx.
    laptop = Laptop(hosts.host(lan), (tmp_path / "fullchain.pem").read_text())
    laptop.host.set_names({NAME: attic.addresses[0]})
    laptop.server = url
    with running([*attic.prefix(), *nginx(server, tmp_path)]):
        wait_until(lambda: ":443 " in attic.run("ss -ltn"), "nginx listens")
        journey(laptop, nodes, music)
    assert operate(nodes[0], "account", "invite").stdout.startswith(f"{url}/#invite=")
