# SPDX-License-Identifier: AGPL-3.0-or-later
"""Random faults of nodes on test hosts."""
import contextlib
import subprocess

from cluster import Stopped

DAY = 86400


@contextlib.contextmanager
def killed(node):
    node.kill()
    yield
    node.launch()


@contextlib.contextmanager
def partitioned(side, others):
    """Drops packets between the groups silently. Clients still reach both."""
    for near, far in ((side, others), (others, side)):
        addresses = ", ".join(node.host.addresses[0] for node in far)
        chain = f"type filter hook input priority 0; ip saddr {{ {addresses} }} drop;"
        rules = f"table ip split {{ chain incoming {{ {chain} }}; }}"
        for node in near:
            subprocess.run([*node.host.enter, "nft", "-f", "-"], input=rules, text=True, check=True)
    yield
    for node in (*side, *others):
        node.host.run("nft delete table ip split")


@contextlib.contextmanager
def wrong_clock(node, seconds):
    node.host.set_clock(seconds)
    yield
    node.host.set_clock(0)


@contextlib.contextmanager
def unplugged(folder):
    """The library folder is missing, and nobody changes it meanwhile."""
    away = folder.root.with_name("unplugged")
    with folder.lock:
        folder.root.rename(away)
    yield
    with folder.lock:
        away.rename(folder.root)


def schedule(random, nodes, rounds, clocks, folder):
    """Yields (description, faults) for each round. The first rounds have every kind; later ones draw two at once."""
    kinds = ["partition", "kill", "stop", *(["clock"] if clocks else [])]
    first = random.sample(kinds, len(kinds))
    for number in range(rounds):
        chosen = first[number:number + 1] or random.sample(kinds, 2)
        words, faults = [], []
        for kind, node in zip(chosen, random.sample(nodes, 2)):
            if kind == "partition":
                side = random.sample(nodes, random.choice((1, 2)))
                words.append(f"cut off {'+'.join(one.name for one in side)}")
                faults.append(partitioned(side, [one for one in nodes if one not in side]))
            elif kind == "clock":
                days = random.choice((-20, -1, 1, 20))
                words.append(f"{node.name} {days:+d} days")
                faults.append(wrong_clock(node, days * DAY))
            else:
                words.append(f"{kind} {node.name}")
                faults.append(killed(node) if kind == "kill" else Stopped(node))
        if number % 3 == 2:
            words.append("unplug the library folder")
            faults.append(unplugged(folder))
        yield ", ".join(words), faults
