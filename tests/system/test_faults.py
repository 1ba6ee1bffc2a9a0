# SPDX-License-Identifier: AGPL-3.0-or-later
"""Five hosts and concurrent clients under kill -9, SIGSTOP, partitions and clock jumps. Nothing acknowledged is lost.
Meanwhile the files of a library folder change and vanish; their songs follow, and another node can restore them.

A seed fixes the faults and each client's choices, but not their interleaving. Every third seed has wrong clocks."""
import contextlib
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import nemesis
import pytest
import requests
from cluster import REPLICAS
from folder_workload import FolderWorkload
from history import History, Write
from kadenza import wait_until
from machines import PASSWORD, form_cluster, operate, wait_connected
from workload import Unavailable, Workload

CLIENTS = 12
FAULT_SECONDS, CALM_SECONDS = (4, 9), (0, 2)


def run_faults(workload, laptop, seed, rounds, clocks):
    done, choices = threading.Event(), random.Random(seed)

    def client(number):
        own = random.Random(f"{seed}/{number}")
        while not done.wait(own.uniform(0, 0.5)):
            workload.step(own)

    rounds_of_faults = nemesis.schedule(choices, workload.nodes, rounds, clocks, workload.folder)
    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(laptop.call, client, number) for number in range(CLIENTS)]
        try:
            for number, (description, faults) in enumerate(rounds_of_faults):
                workload.round = number
                with contextlib.ExitStack() as stack:
                    for fault in faults:
                        stack.enter_context(fault)
                    print(f"{time.monotonic() - workload.began:.1f} {description}")
                    time.sleep(choices.uniform(*FAULT_SECONDS))
                print(f"{time.monotonic() - workload.began:.1f} healed")
                time.sleep(choices.uniform(*CALM_SECONDS))
        finally:
            done.set()
    for finished in clients:
        finished.result()


def wait_for_agreement(workload, ordered):
    problems = []

    def agree():
        try:
            first = workload.state(workload.nodes[0])
            problems[:] = workload.violations(*first, ordered)
            for node in [] if problems else workload.nodes[1:]:
                if (other := workload.state(node)) != first:
                    problems.append(f"{node.name} differs: {set(other[0].items()) ^ set(first[0].items()) or other[1]}")
            for node in [] if problems else workload.nodes:
                problems.extend(workload.folder.violations(workload, node))
        except (Unavailable, requests.RequestException) as error:
            problems[:] = [str(error)]
        return not problems or time.sleep(2)  # reading it all again at once would slow down repair

    with contextlib.suppress(TimeoutError):
        wait_until(agree, "all nodes agree", 180)
    assert not problems, "\n".join(problems)


@pytest.mark.real_timeouts
@pytest.mark.timeout(900)
@pytest.mark.filterwarnings("ignore:Unverified HTTPS")
@pytest.mark.parametrize("seed, rounds", [
    (1, 3), *(pytest.param(seed, 6, marks=pytest.mark.full) for seed in range(2, 21))])
def test_nothing_acknowledged_is_lost(hosts, tmp_path, seed, rounds):
    lan, clocks = hosts.lan(), seed % 3 == 0
    machines, laptop = [hosts.host(lan) for _ in range(5)], hosts.host(lan)
    for host in machines if clocks else []:
        host.set_clock(0)
    nodes = form_cluster(machines, options=["--log-level", "debug"])
    operate(nodes[0], "account", "add", "ana", "--role", "admin", "--password-stdin", input=PASSWORD)
    folder = FolderWorkload(nodes[seed % len(nodes)], tmp_path / "music")
    folder.set_up()
    workload = Workload(nodes, folder)
    laptop.call(workload.set_up, rounds)
    laptop.call(wait_for_agreement, workload, True)

    run_faults(workload, laptop, seed, rounds, clocks)
    for node in nodes:
        wait_until(node.is_ready, f"{node.name} is ready")
    wait_connected(nodes)
    print(*(f"{kind}: {dict(counts)}" for kind, counts in sorted(workload.outcomes.items())), sep="\n")
    print(f"files: {dict(folder.changes)}")

    laptop.call(wait_for_agreement, workload, not clocks)
    assert workload.wrong_answers == []
    assert sum(write.acknowledged for writes in workload.history.writes.values() for write in writes) > 25
    for song in laptop.call(workload.library, nodes[0]):
        wait_until(lambda: sum(node.holds(song) for node in nodes) >= REPLICAS, f"{song['title']} is replicated", 180)
    folder.check_restore(nodes[(seed + 1) % len(nodes)], tmp_path / "restored")


@pytest.mark.parametrize("writes, allowed", [
    ([], [None]),
    ([Write("a", 0, 1)], [None, "a"]),
    ([Write("a", 0, 1, True), Write("b", 2, 3, True)], ["b"]),
    ([Write("a", 0, 3, True), Write("b", 2, 4, True)], ["a", "b"]),
    ([Write("a", 0, 1, True), Write("b", 2, 3)], ["a", "b"]),
    ([Write("a", 0), Write("b", 2, 3, True)], ["a", "b"]),
], ids=["unwritten", "unknown", "later", "concurrent", "later_unknown", "timed_out"])
def test_the_checker_allows_only_writes_that_nothing_followed(writes, allowed):
    history = History()
    history.writes["key"] = writes
    assert [value for value in (None, "a", "b") if not list(history.violations({"key": value}, True))] == allowed
