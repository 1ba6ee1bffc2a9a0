# SPDX-License-Identifier: AGPL-3.0-or-later
"""The data folder's keys, membership and accounts: missing, empty, stale and corrupt."""
import shutil

import pytest
from cluster import Cluster, at_node
from kadenza import wait_until
from machines import refusal

# The kinds of damage that a node starts with; it refuses the others and names the file.
SURVIVES = {
    "node.key": [],
    "cluster.key": [],
    "cluster-document": [],
    "membership": ["missing"],
    "authority.key": ["missing"],
    "invitations": ["missing"],
    "web-authority.key": ["missing"],
    "contacts": ["missing", "empty", "corrupt"],
    "https.key": ["missing", "empty", "corrupt"],
    "https.pem": ["missing", "empty", "corrupt"],
}


def damage(file, kind):
    content = file.read_bytes()
    if kind == "missing":
        file.unlink()
    else:
        file.write_bytes(b"" if kind == "empty" else content[:len(content) // 3] + b"\xff" * 64)


def read_all(node):
    return {node.data / name: (node.data / name).read_bytes() for name in SURVIVES if (node.data / name).exists()}


def restore(files):
    for file, content in files.items():
        file.touch(0o600)
        file.write_bytes(content)


def test_no_damaged_identity_file_costs_music_or_the_cluster(new_node, next_tune):
    cluster = Cluster(new_node)
    first = cluster.add("--https")
    cluster.grow(2)
    tune = next_tune()
    song = first.stored(tune)
    identity = first.json("/network")["self"]
    first.stop()
    sound = read_all(first)
    for name, survived in SURVIVES.items():
        for kind in ("missing", "empty", "corrupt"):
            damage(first.data / name, kind)
            if kind in survived:
                assert first.start().audio(song["id"]).content == tune, (name, kind)
                network = first.json("/network")
                assert (network["self"], len(network["nodes"])) == (identity, 2), (name, kind)
                first.stop()
            else:
                assert str(first.data / name) in refusal(first), (name, kind)
            restore(sound)
    assert first.start().audio(song["id"]).content == tune


def test_stale_identity_files_catch_up(new_node, next_tune):
    cluster = Cluster(new_node)
    first, second, third = cluster.grow(3)
    stale = read_all(second)
    assert at_node(first, "cluster", "remove", third.name).returncode == 0
    second.stop()
    restore(stale)
    second.start()
    for name in ("cluster.key", "cluster-document"):
        wait_until(lambda: (second.data / name).read_bytes() == (first.data / name).read_bytes(), name, 60)
    cluster.wait_complete([first, second])
    second.stored(next_tune())


@pytest.mark.parametrize("name", ["accounts", "cluster-document"])
def test_a_lone_node_keeps_its_music_without_its_users(new_node, next_tune, name):
    node = new_node(standalone=name == "accounts")
    tune = next_tune()
    song = node.stored(tune)
    node.stop()
    for kind in ("corrupt", "empty"):
        damage(node.data / name, kind)
        assert "move it away" in refusal(node)
    damage(node.data / name, "missing")
    assert node.start().audio(song["id"]).content == tune
    wait_until(lambda: "log in as admin" in node.log(), "a new password is shown")


def test_require_data_refuses_an_unmounted_disk(new_node):
    node = Cluster(new_node).add()
    node.stop()
    node.options.append("--require-data")
    node.start().stop()
    shutil.rmtree(node.data)
    assert "mounted" in refusal(node)
    assert not node.data.exists()
    (node.data / "lost+found").mkdir(parents=True)
    assert "mounted" in refusal(node)
    assert [path.name for path in node.data.iterdir()] == ["lost+found"]
