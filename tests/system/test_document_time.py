# SPDX-License-Identifier: AGPL-3.0-or-later
"""Documents on nodes whose clock is wrong, or that were off for months."""
import contextlib
import functools
import json
import sqlite3

from cluster import Cluster
from kadenza import BINARY, wait_until
from machines import form_cluster, operate
from test_documents import edit, holders, shown

DAY = 86400


def test_edits_work_everywhere_after_a_clock_was_weeks_ahead(hosts):
    lan = hosts.lan()
    machines = [hosts.host(lan) for _ in range(3)]
    machines[2].set_clock(0)
    nodes = form_cluster(machines)

    def call(node, method, **request):
        result = operate(node, "rpc", node.name, f"Documents.{method}", json.dumps({"name": "mix"} | request), "--json")
        return json.loads(result.stdout)["document"]["fields"][0]["value"]

    def rename(node, name):
        call(node, "Edit", steps=[{"setField": {"name": "name", "value": name}}])

    rename(nodes[0], "before")
    machines[2].set_clock(20 * DAY)
    rename(nodes[2], "ahead")
    rename(nodes[2], "still ahead")
    machines[2].set_clock(0)
    for node in nodes:
        rename(node, node.name)
        assert [call(reader, "Get") for reader in nodes] == [node.name] * 3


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
