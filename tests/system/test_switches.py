# SPDX-License-Identifier: AGPL-3.0-or-later
"""What the program offers to tests: a scale for its short timeouts, and `settle`."""
import socket
import tempfile
import time

from cluster import Cluster
from kadenza import TIMEOUT_SCALE, WEAK_PASSWORDS, wait_until

HEDGE_SECONDS = 0.15


def test_only_a_test_can_scale_the_timeouts(new_node, tmp_path):
    node = new_node(standalone=True)

    def seconds_behind_a_silent_node(**variables):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            servers = f"http://127.0.0.1:{silent.getsockname()[1]},{node.url}"
            # A command that remembers the nodes would ask the quick one first.
            variables |= {TIMEOUT_SCALE: "10", "XDG_STATE_HOME": tempfile.mkdtemp(dir=tmp_path)}
            began = time.monotonic()
            result = node.cli("search", "anything", "--server", servers, env=variables)
            assert result.returncode == 0, result.stderr
            return time.monotonic() - began

    assert seconds_behind_a_silent_node() >= 10 * HEDGE_SECONDS
    as_a_user = dict.fromkeys(WEAK_PASSWORDS, "")
    wait_until(lambda: seconds_behind_a_silent_node(**as_a_user) < 10 * HEDGE_SECONDS, "the scale is ignored")


def test_a_settled_cluster_has_copied_indexed_and_analysed_its_uploads(new_node, next_tune):
    cluster = Cluster(new_node)
    nodes = cluster.grow(3)
    songs = [nodes[0].stored(next_tune(seconds=60, title=f"Heron {number}")) for number in range(4)]

    cluster.settle()

    for node in nodes:
        assert all(map(node.holds, songs))
        assert {hit["id"] for hit in node.search("heron")["songs"]} == {song["id"] for song in songs}
        assert [node.get(f"/songs/{song['id']}/waveform").status_code for song in songs] == [200] * len(songs)
