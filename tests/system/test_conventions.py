# SPDX-License-Identifier: AGPL-3.0-or-later
"""What operators expect of any server: paths, suggestions, metrics, a separate audio disk."""
import re
import shutil

import pytest
from kadenza import run_cli, wait_until


@pytest.mark.parametrize("words, meant", [(["serch", "x"], "search"), (["cluster", "invte"], "invite"),
                                          (["serve", "--standalon"], "--standalone"), (["restore"], "folder restore"),
                                          (["invite"], "cluster invite")])
def test_a_mistyped_word_gets_a_suggestion(node, words, meant):
    result = node.cli(*words)
    assert result.returncode == 2 and f"Did you mean “{meant}”?" in result.stderr


def test_an_unlike_word_gets_none(node):
    assert "Did you mean" not in node.cli("xyzzy").stderr


def test_help_states_ranges_in_words(node):
    text = node.cli("serve", "--help-all").stdout
    assert "(1 to 256)" in text and "UINT" not in text and "FILE:FILE" not in text


def test_a_tilde_in_the_configuration_is_the_home_folder(new_node):
    node = new_node()
    config = node.home / "tilde.toml"
    config.write_text('[serve]\ndata = "~/data"\n')
    assert "admin" in run_cli("account", "list", "--config", config, env=node.environment()).stdout


def test_every_total_is_a_counter(node):
    types = re.findall(r"^# TYPE (\S+) (\w+)$", node.get("/metrics").text, re.MULTILINE)
    assert ("process_cpu_seconds_total", "counter") in types
    assert all(name.endswith("_total") == (kind == "counter") for name, kind in types)


@pytest.mark.parametrize("field, status", [("If-Match", b" 200 "), ("If-None-Match", b" 304 ")])
def test_a_second_line_of_entity_tags_counts(node, next_tune, field, status):
    song = node.stored(next_tune())
    with node.connect() as connection:
        lines = [f'{field}: "{tag}"' for tag in ("other", song["audio_hash"])]
        connection.sendall(node.head("HEAD", f"/songs/{song['id']}/audio", *lines))
        assert status in connection.makefile("rb").readline()


def refusal(node):
    node.launch()
    wait_until(lambda: node.process.poll() is not None, "the node exits")
    assert node.process.returncode == 1
    return node.log()


def test_audio_moves_to_another_disk_that_must_then_be_mounted(new_node, next_tune, tmp_path):
    node, tune, disk = new_node(), next_tune(), tmp_path / "disk"
    song = node.stored(tune)
    node.stop()
    node.options += ["--audio", disk]
    assert "Move the content" in refusal(node)

    shutil.move(node.data / "blobs", disk)
    assert node.start().audio(song["id"]).content == tune
    later = node.stored(next_tune())
    assert list(disk.rglob(later["audio_hash"])) and not list(disk.rglob("*.db"))
    node.stop()

    disk.rename(tmp_path / "unmounted")
    disk.mkdir()
    assert "Check that its disk is mounted" in refusal(node)
    assert not list(disk.iterdir())
