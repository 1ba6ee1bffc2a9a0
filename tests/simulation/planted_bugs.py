#!/usr/bin/env python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Each planted bug must be caught by one of the first seeds, which passes without it. Usage: planted_bugs.py PROGRAM"""
import functools
import subprocess
import sys

SWARM = ["run", "--nodes", "300"]
LIBRARY = ["library"]
HOMES, DRAIN, CONFLICTS, DISKS = ([*LIBRARY, "--scenario", name]
                                  for name in ("homes", "cancelled-drain", "conflicts", "failing-disks"))
CUT_OFF, ABSENCE, CLOCKS = ([*LIBRARY, "--scenario", name] for name in ("cut-off", "absence", "wrong-clocks"))
SEEDS = range(1, 13)  # any change of the protocols changes what a seed does

# bug: (run, what the checker says); docs/design/simulation.md has the list for people.
CAUGHT = {
    1: (SWARM, "has a live contact that never answered it"),
    2: (SWARM, "nodes that did not answer"),
    3: (SWARM, "recall of the true nearest"),
    4: (SWARM, "recall of the true nearest"),
    5: (SWARM, "does not name the nearest of its contacts"),
    6: (SWARM, "does not name the nearest of its contacts"),
    7: (DISKS, "was acknowledged when 1 of 2 disks had it"),
    8: (HOMES, "was acknowledged when 1 of 2 disks had it"),
    9: (DRAIN, "let go of song"),
    10: (DRAIN, "during its retention lease"),
    11: (DRAIN, "is still on rank"),
    12: (DISKS, "has 2 copies"),
    13: (DISKS, "has a rotten copy"),
    14: (DISKS, "got bytes that nobody uploaded"),
    15: (CONFLICTS, "was acknowledged with a time that is to come"),
    16: (CONFLICTS, "has no copy of its first upload"),
    17: (CONFLICTS, "holds a record of song"),
    18: (CONFLICTS, "has another catalogue than the first host"),
    19: (CONFLICTS, "a stream has not ended by its deadline"),
    20: (DISKS, "on a disk of"),
    21: (CONFLICTS, "the set has lost or kept"),
    22: (CONFLICTS, "the set has lost or kept"),
    23: (CONFLICTS, "holders differ in document"),
    24: (LIBRARY, "members of"),
    25: (CUT_OFF, ": role is"),
    26: (CLOCKS, "was acknowledged at"),
    27: (CUT_OFF, "wrong answer of host"),
    28: (CUT_OFF, "was acknowledged at"),
    29: (ABSENCE, "is back after its deletion"),
    30: (CUT_OFF, "are one account"),
    31: (CUT_OFF, ": audio is"),
    32: (CUT_OFF, " of song "),
    33: ([*LIBRARY, "--scenario", "search"], " 0 times"),
}


@functools.cache
def run(program, bug, seed, *command):
    return subprocess.run([program, "--planted-bug", str(bug), *command, "--seed", str(seed)],
                          capture_output=True, text=True)


def main(program):
    failed = False
    for bug, (command, says) in CAUGHT.items():
        seed = next((seed for seed in SEEDS if says in run(program, bug, seed, *command).stdout), None)
        if seed is None or run(program, bug, seed, *command).returncode != 1:
            print(f"bug {bug} was not caught by: {' '.join(command)}")
            failed = True
        elif (clean := run(program, 0, seed, *command)).returncode != 0:
            print(f"seed {seed} of {' '.join(command)} fails without the bug:\n{clean.stdout[-800:]}")
            failed = True
    return failed


sys.exit(main(sys.argv[1]))
