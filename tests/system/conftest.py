# SPDX-License-Identifier: AGPL-3.0-or-later
import contextlib
import fcntl
import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
import urllib3

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import containers
import nspawn
from disks import Disk
from fixtures import formats, mp3  # noqa: E402
from hosts import Hosts, why_unavailable  # noqa: E402
from kadenza import BINARY, REPOSITORY, TIMEOUT_SCALE, WEAK_PASSWORDS, Node  # noqa: E402
from retention.world import World  # noqa: E402
from routers import Internet  # noqa: E402

urllib3.disable_warnings()
os.environ.update(WEAK_PASSWORDS | {TIMEOUT_SCALE: "3"})

JOURNEYS = {line for line in (REPOSITORY / "tests/journeys.txt").read_text().splitlines() if line.startswith("test_")}
RELEASES = [commit[:7] for commit in (REPOSITORY / "tests/system/released/commits").read_text().split()]
RELEASE_FIXTURES = {"first_released_binary": RELEASES[0], "second_released_binary": RELEASES[1],
                    "pre_holds_released_binary": "ee4ac33", "pre_proof_released_binary": "baa607b",
                    "pre_groups_released_binary": "53add84", "pre_zones_released_binary": "0ea14cc",
                    "previous_released_binary": RELEASES[-1]}


def pytest_configure(config):
    if not BINARY.exists():
        raise pytest.UsageError(f"{BINARY} does not exist: build it, or say where it is with KADENZA_BIN")


def shares_state(item):
    """Whether the test uses the session's node, or a fixture that lives as long as its module."""
    scopes = {definitions[-1].scope for definitions in item._fixtureinfo.name2fixturedefs.values()}
    return "node" in item.fixturenames or "module" in scopes


@pytest.hookimpl(tryfirst=True)  # before xdist reads the groups
def pytest_collection_modifyitems(items):
    """With `--dist loadgroup`, the tests of a file that share state run in order on one worker; the others run anywhere.
    Long tests (with their own timeout, with hosts, with a cluster) start first, so that no worker finishes alone."""
    def rank(item):
        if shares_state(item):
            return 3
        if item.get_closest_marker("timeout"):
            return 0
        if "hosts" in item.fixturenames:
            return 1
        return 2 if "cluster" in item.fixturenames else 4

    for item in filter(shares_state, items):
        item.add_marker(pytest.mark.xdist_group(item.path.stem))
    items.sort(key=rank)


def pytest_itemcollected(item):
    if any(name.endswith("released_binary") for name in item.fixturenames):
        item.add_marker(pytest.mark.full)
    if f"{item.path.name}::{item.name}" in JOURNEYS:
        item.add_marker(pytest.mark.journey)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_setupnodes(specs):
    """Each worker has its own network namespace."""
    for spec in specs:
        spec.python = shlex.join([str(REPOSITORY / "scripts/isolate"), sys.executable])


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_node_collection_finished(node, ids):
    files = {Path(test.partition("::")[0]).name for test in ids} if node.gateway.id == "gw0" else set()
    if files & {"test_home.py", "test_image.py"}:
        nspawn.prepare()
    if "test_image.py" in files:
        containers.prepare()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """A failed test shows the end of its nodes' logs, and all of what the sanitizers said."""
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        for node in (node for keeper in item.listchain() for node in keeper.stash.get(NODES, [])):
            if complaint := node.complaint():
                report.sections.append((f"memory error of {node.url}", complaint))
            report.sections.append((f"log of {node.url}", node.log()[-6000:]))


NODES = pytest.StashKey()


def nodes_of(keeper, tmp_path_factory):
    """A function that makes nodes, and the list of those it made; `keeper` (a test, its module or the session) is
    whose failures show their logs."""
    made = []
    shown = keeper.stash.setdefault(NODES, [])

    def make(*options, start=True, **more):
        node = Node(tmp_path_factory.mktemp("node"), *options, **more)
        made.append(node)
        shown.append(node)
        return node.start() if start else node

    return make, made


def end(nodes):
    for node in nodes:
        node.destroy()
        with contextlib.suppress(OSError):  # pytest keeps the folders of three runs, each with a ballast for every node
            (node.home / "data" / "ballast").unlink()
    complaints = [node.complaint() for node in nodes]
    assert not any(complaints), "\n".join(complaints)


@pytest.fixture(autouse=True)
def timeout_scale(request, monkeypatch):
    """Applies to the processes that the test starts. Nodes that it shares with other tests have started before."""
    if request.node.get_closest_marker("real_timeouts"):
        monkeypatch.setenv(TIMEOUT_SCALE, "1")


@pytest.fixture
def new_node(request, tmp_path_factory):
    """Makes nodes that live as long as the test."""
    make, made = nodes_of(request.node, tmp_path_factory)
    yield make
    end(made)


@pytest.fixture
def hosts(request, tmp_path_factory):
    """Makes LANs and hosts, in network namespaces that live as long as the test."""
    if reason := why_unavailable():
        pytest.skip(f"no network namespaces ({reason}). Run the tests as root, or under: unshare --map-root-user")
    made = Hosts(tmp_path_factory.mktemp("hosts"), request.node.stash.setdefault(NODES, []))
    yield made
    made.close()
    end(made.nodes)


@pytest.fixture
def world(new_node, tmp_path):
    """An empty cluster whose nodes have music disks and a calendar."""
    made = World(new_node, tmp_path)
    yield made
    made.close()


@pytest.fixture
def internet(hosts):
    """Makes public hosts and home routers."""
    made = Internet(hosts)
    yield made
    made.close()


@pytest.fixture(scope="module")
def new_module_node(request, tmp_path_factory):
    """Makes nodes that live as long as the module's tests."""
    make, made = nodes_of(request.node, tmp_path_factory)
    yield make
    end(made)


@pytest.fixture(scope="session")
def node(request, tmp_path_factory):
    """One node for all tests that neither stop it nor need it empty."""
    make, made = nodes_of(request.session, tmp_path_factory)
    yield make()
    end(made)


@pytest.fixture(autouse=True)
def the_shared_node_lives(request):
    """The test during which the shared node ended is the one that fails."""
    yield
    if "node" in request.fixturenames:
        node = request.getfixturevalue("node")
        if node.process.poll() is not None:
            code = node.process.returncode
            node.start()
            pytest.fail(f"the node ended with {code}")


@pytest.fixture(scope="session")
def album():
    """A folder with a real album, or with synthesised tunes where it cannot be fetched."""
    with (REPOSITORY / "build" / ".album.lock").open("w") as others:  # who runs tests beside these waits for them
        fcntl.flock(others, fcntl.LOCK_EX)
        for script, folder in (("fetch_music", "music"), ("make_tunes", "tunes")):
            result = subprocess.run([REPOSITORY / "scripts" / script, REPOSITORY / "build" / folder],
                                    stdout=subprocess.PIPE, text=True, check=False)
            if result.returncode == 0:
                return Path(result.stdout.strip())
    raise RuntimeError("neither a real album nor synthesised tunes")


def build_released(which):
    built = subprocess.run([REPOSITORY / "scripts" / "build_released", which], capture_output=True, text=True)
    if built.returncode == os.EX_UNAVAILABLE:
        pytest.skip(built.stderr.strip())
    assert built.returncode == 0, built.stderr[-4000:]
    return Path(built.stdout.strip())


def pytest_collection_finish(session):
    """Builds the releases that the selected tests use, which takes longer than a test's timeout.
    The fixtures report a failure."""
    used = {name for item in session.items for name in item.fixturenames}
    wanted = {commit for fixture, commit in RELEASE_FIXTURES.items() if fixture in used}
    wanted |= {item.callspec.params["each_released_binary"] for item in session.items
               if "each_released_binary" in item.fixturenames}
    for commit in () if session.config.option.collectonly else wanted:
        subprocess.run([REPOSITORY / "scripts" / "build_released", commit], stdout=subprocess.DEVNULL, check=False)


@pytest.fixture(scope="session")
def first_released_binary():
    """The `kadenza` of the release at feature level 1, built once and cached."""
    return build_released(RELEASES[0])


@pytest.fixture(scope="session")
def second_released_binary():
    """The same for the release at feature level 2."""
    return build_released(RELEASES[1])


@pytest.fixture(scope="session")
def pre_holds_released_binary():
    """The same for 0.5.0, the last release without holds and the trash."""
    return build_released(RELEASE_FIXTURES["pre_holds_released_binary"])


@pytest.fixture(scope="session")
def pre_proof_released_binary():
    """The same for 0.6.0, the last release that lets an overwritten file expire without proof that its audio is kept."""
    return build_released(RELEASE_FIXTURES["pre_proof_released_binary"])


@pytest.fixture(scope="session")
def pre_groups_released_binary():
    """The last release without groups and sound vectors."""
    return build_released(RELEASE_FIXTURES["pre_groups_released_binary"])


@pytest.fixture(scope="session")
def pre_zones_released_binary():
    """The same for 0.8.0, the last release with hot replicas and without zones."""
    return build_released(RELEASE_FIXTURES["pre_zones_released_binary"])


@pytest.fixture(scope="session")
def previous_released_binary():
    """The same for the last release, the only one that shares a cluster with this program."""
    return build_released(RELEASES[-1])


@pytest.fixture(scope="session", params=RELEASES)
def each_released_binary(request):
    return build_released(request.param)


@pytest.fixture(scope="session")
def files(tmp_path_factory):
    """{format name: path} of one song in each format."""
    return formats.make_all(tmp_path_factory.mktemp("formats"))


@pytest.fixture
def small_disk(tmp_path):
    """A file system of 24 MiB."""
    disk = tmp_path / "disk"
    disk.mkdir()
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", disk], stderr=subprocess.PIPE, text=True)
    if mounted.returncode != 0:
        pytest.skip(f"no small disk: {mounted.stderr.splitlines()[0]} Run the tests as root, or by: unshare --map-root-user --mount")
    yield disk
    subprocess.run(["umount", "--lazy", disk], check=True)


@pytest.fixture
def new_disk(tmp_path_factory):
    """Makes disks.Disk that live as long as the test."""
    made = []

    def make(**options):
        made.append(Disk(tmp_path_factory.mktemp("disk"), **options))
        return made[-1]

    yield make
    for disk in made:
        disk.close()


@pytest.fixture(scope="session")
def next_tune():
    """Makes small MP3 that no other test has: next_tune() or next_tune(title=…, seconds=…)."""
    count = 0

    def make(seconds=1.0, cover=None, **tags):
        nonlocal count
        count += 1
        tags = {"title": f"Tune {count}", "artist": "System Test", "album": "Tests"} | tags
        return mp3.tune(count, seconds, cover=cover, **tags)

    return make
