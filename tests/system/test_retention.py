# SPDX-License-Identifier: AGPL-3.0-or-later
"""A file that was acknowledged, or reported as backed up, can be fetched until 30 days after a person released it.
Then its space is freed.

A seed fixes the cluster and the choices of each step, but not the nodes' ids and timing."""
import contextlib
import os
from random import Random

import pytest
from kadenza import BINARY
from retention import backup_steps, machine_steps, steps  # noqa: F401 (importing a step registers it)
from retention.model import RETENTION_DAYS
from retention.pool import pool
from retention.run import Run

RANDOM_STEPS = 30
CI_SEEDS = range(3)
# Nodes, write quorum, and whether the last node runs with --no-replicas.
CLUSTERS = [(2, 1, False), (3, 2, False), (2, 2, True), (2, 2, False), (3, 1, False), (3, 2, True), (3, 1, True)]


def seeds(default):
    """KADENZA_RETENTION_SEEDS is a list such as 7,20-29."""
    ranges = (part.split("-") for part in os.environ.get("KADENZA_RETENTION_SEEDS", default).split(","))
    return [pytest.param(seed, marks=() if seed in CI_SEEDS else pytest.mark.full)
            for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]


def form_cluster(world, seed, binary):
    """With every third seed, the last node begins in a world of its own, which is returned too."""
    count, quorum, laptop = CLUSTERS[seed % len(CLUSTERS)]
    world.join("--write-quorum", quorum, binary=binary)
    for _ in range(count - 2):
        world.join(binary=binary)
    apart, options = None, ["--no-replicas"] * laptop
    if seed % 3 == 1 and binary == BINARY:
        apart = world.start_apart(*options, standalone=seed % 2 == 0)
    else:
        world.join(*options, binary=binary)
    return apart, f"{count} nodes, write quorum {quorum}{', the last without replicas' * laptop}"


def schedule(random, upgrades):
    # Ids collide only while they are new, so half of the runs fill the library during a partition.
    opening = [steps.cut_off] * random.randrange(2) + random.choices([steps.upload, steps.add_file], k=6)
    rest = [steps.any_step] * RANDOM_STEPS + [steps.upgrade] * upgrades
    random.shuffle(rest)
    return [*opening, machine_steps.back_up, *rest]


def finish(run, random):
    """Leaves only what the nodes store, lets the trash expire, and then releases the rest."""
    if not run.world.is_whole:
        run.perform(steps.reunite, random)
    for node in run.world.nodes:
        if not node.disk.is_dead:
            run.perform(steps.kill_disk, node)
    run.perform(steps.pass_days, random, RETENTION_DAYS + 1)
    assert run.is_healthy(), "the cluster has no trash"
    run.perform(steps.release_everything, random)
    run.perform(steps.pass_days, random, RETENTION_DAYS - 1)
    run.perform(steps.pass_days, random, 2)
    run.check_freed(pool().values())


def run_seed(world, seed, binary):
    random = Random(seed)
    apart, cluster = form_cluster(world, seed, binary)
    run = Run(world)
    try:
        if apart:
            with contextlib.closing(apart):
                machine_steps.merge_libraries(run, Random(f"{seed}/apart"), apart)
        for number, step in enumerate(schedule(random, len(run.old_nodes()))):
            run.perform(step, Random(f"{seed}/{number}"))
        finish(run, random)
    finally:
        print(f"seed {seed}: {cluster}", *run.log, sep="\n")
        print(*run.state(), sep="\n")


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("seed", seeds("0-99"))
def test_files_are_kept_until_30_days_after_their_release(world, seed):
    run_seed(world, seed, BINARY)


@pytest.mark.timeout(1800, func_only=True)
@pytest.mark.parametrize("seed", seeds("100-111"))
def test_an_upgraded_node_keeps_what_it_has_stored(world, pre_holds_released_binary, seed):
    run_seed(world, seed, pre_holds_released_binary)
