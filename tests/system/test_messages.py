# SPDX-License-Identifier: AGPL-3.0-or-later
"""Errors carry a stable id and arguments across every process boundary, and clients translate them by it."""
import json

from cluster import Cluster, invite

SPANISH = {"LANGUAGE": "es"}


def test_an_error_of_the_rest_api(new_node):
    node = new_node()
    unknown = "a" * 52
    problem = node.request("GET", f"/songs/{unknown}/alternates").json()
    assert (problem["message_id"], problem["message_args"]) == ("song_not_found", [unknown])
    assert "canción" in node.cli("get", unknown, env=SPANISH).stderr
    assert json.loads(node.cli("get", unknown, "--json", env=SPANISH).stdout)["error"]["message_id"] == "no_known_peers"


def test_an_error_of_the_control_socket(new_node):
    node = new_node()
    refused = node.cli("account", "remove", "{} ñ", "--data", node.data, env=SPANISH)
    assert "No hay ningún usuario llamado {} ñ." in refused.stderr


def test_an_error_of_the_media_process(new_node, tmp_path):
    (tmp_path / "text.mp3").write_text("not audio " * 100)
    assert "formato de audio" in new_node().cli("upload", tmp_path / "text.mp3", env=SPANISH).stderr


def test_an_error_of_another_node(new_node, tmp_path):
    first, = Cluster(new_node).grow(1)
    token = invite(first)
    new_node("--rpc", "127.0.0.1:0", "--join", token)
    refused = first.cli("serve", "--data", tmp_path / "late", "--http", "127.0.0.1:0", "--rpc", "127.0.0.1:0",
                        "--join", token, env=SPANISH)
    assert refused.returncode == 1 and "Cada nodo necesita" in refused.stderr, refused.stderr
