# SPDX-License-Identifier: AGPL-3.0-or-later
"""Listening sessions on three nodes: how soon a command reaches another node's poll, and what waiting polls cost."""
import asyncio
import json
import re
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import wait_held
from kadenza import Node, wait_until
from measure import memory
from measure.cluster import Measured
from measure.table import Row, percentile
from sessions import Player

COMMANDS = 50
POLLS = 500
DEVICES_PER_USER = 2
SETTLING_SECONDS = 30
MEASURED_SECONDS = 75  # three renewals of each poll
LATENCY_TARGET = 250
CPU_TARGET = 1
MEMORY_TARGET = 20


def command_ms(host: Player, guest: Player, action: str, **members: Any) -> float:
    known = guest.poll()["session"]
    guest.state["queue_version"] = known["queue_version"]
    poll = guest.waiting_poll(seconds=0.2)
    with ThreadPoolExecutor(1) as pool:
        started = time.perf_counter()
        sent = pool.submit(host.command, action, **members)
        while (events := poll.events())["session"]["revision"] == known["revision"]:
            poll = guest.send_poll(version=events["version"])
        elapsed = time.perf_counter() - started
        sent.result()
    return elapsed * 1000


def latency_rows(nodes: Sequence[Node], song: dict[str, Any]) -> Iterator[Row]:
    host, guest = Player.of_new_user(nodes[0], "host"), Player.of_new_user(nodes[1], "guest")
    for size in (10, 1000):
        entries = [entry["id"] for entry in host.host([song] * size)["entries"]]
        guest.join(host)
        for action in ("skip", "move"):
            times = [command_ms(host, guest, action, entry=entries[turn % size]) for turn in range(COMMANDS)]
            yield Row(f"cluster of 3: {action} in a queue of {size:,}, until another node's poll returns", "ms", times,
                      target=f"p99 ≤ {LATENCY_TARGET}", reached=percentile(times, 0.99) <= LATENCY_TARGET)
    host.command("end")


async def keep_polling(player: Player, delay: float) -> None:
    await asyncio.sleep(delay)
    reader, writer = await asyncio.open_connection("127.0.0.1", player.node.port)
    try:
        while True:
            writer.write(player.poll_head())
            head = await reader.readuntil(b"\r\n\r\n")
            length = re.search(rb"(?i)content-length: (\d+)", head)
            assert length and head.startswith(b"HTTP/1.1 200"), head
            events = json.loads(await reader.readexactly(int(length[1])))
            player.state["version"] = events["version"]
    finally:
        writer.close()


async def cost(node: Node, players: Sequence[Player]) -> tuple[float, float]:
    """The node's CPU share in percent, and its memory in MB."""
    spacing = 0.8 * SETTLING_SECONDS / POLLS
    async with asyncio.TaskGroup() as group:
        polls = [group.create_task(keep_polling(player, turn * spacing)) for turn, player in enumerate(players)]
        await asyncio.sleep(SETTLING_SECONDS)
        busy = memory.busy_seconds(node)
        await asyncio.sleep(MEASURED_SECONDS)
        figures = 100 * (memory.busy_seconds(node) - busy) / MEASURED_SECONDS, node.memory()
        for poll in polls:
            poll.cancel()
    return figures


def waiting_rows(node: Node) -> Iterator[Row]:
    users = [Player.of_new_user(node, f"user{number}") for number in range(POLLS // DEVICES_PER_USER)]
    players = [user.other_device(f"d{number}", now_playing=1) for user in users for number in range(DEVICES_PER_USER)]
    node.stop()  # so that the polls cannot reuse the memory that the logins have freed
    node.start()
    idle_cpu, idle_memory = asyncio.run(cost(node, []))
    cpu, used = asyncio.run(cost(node, players))
    name = f"cluster of 3: {POLLS} waiting polls of {len(users)} users"
    yield Row(f"{name}, CPU of their node", "% of a core", [cpu], peer=f"without polls {idle_cpu:.2f}",
              target=f"< {CPU_TARGET}", reached=cpu < CPU_TARGET)
    yield Row(f"{name}, added memory", "MB", [used - idle_memory], peer=f"without polls {idle_memory:.0f} in all",
              target=f"< {MEMORY_TARGET}", reached=used - idle_memory < MEMORY_TARGET)


def rows(bench: Any) -> Iterator[Row]:
    measured = Measured(bench, "together")
    try:
        nodes = measured.cluster.grow(3)
        (song,) = measured.upload("Together", 1, 300)
        wait_held(nodes[1], song)
        wait_until(lambda: nodes[0].get(f"/songs/{song['id']}/waveform").ok, "the song is analysed")
        yield from latency_rows(nodes, song)
        yield from waiting_rows(nodes[0])
    finally:
        measured.end()
