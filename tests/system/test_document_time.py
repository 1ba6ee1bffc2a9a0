# SPDX-License-Identifier: AGPL-3.0-or-later
"""Documents on nodes that were off for months."""
import contextlib
import functools
import sqlite3

from cluster import Cluster
from kadenza import BINARY, wait_until
from test_documents import edit, holders, shown

DAY = 86400


def test_nodes_that_are_upgraded_after_90_days_off_keep_their_documents(new_node, second_released_binary):
    with contextlib.closing(Cluster(functools.partial(new_node, binary=second_released_binary))) as cluster:
        nodes = cluster.grow(3)
        wait_until(lambda: edit(nodes[2], {"addMember": "song"}), "the playlist is written")
        wait_until(lambda: len(holders(nodes)) == 3, "every node has it")
        for node in nodes:
            assert node.stop() == 0
            with contextlib.closing(sqlite3.connect(node.data / "library.db")) as database, database:
                for key, days in ("first_present_ms", 200), ("last_present_ms", 91):
                    database.execute("UPDATE meta SET value = value - ? WHERE key = ?", (days * DAY * 1000, key))
        for node in nodes:
            node.binary = BINARY
            node.start()
        cluster.wait_complete()
        assert wait_until(lambda: shown(nodes[2]), "the playlist is read")["members"] == ["song"]
        wait_until(lambda: len(holders(nodes)) == 3, "every node still has the playlist")
