# SPDX-License-Identifier: AGPL-3.0-or-later
"""Every recording that was acknowledged or backed up can be fetched until a person gives it up by a command.
Overwriting a file gives up only its old tags. What was given up stays for 30 days, and then its space is freed.
While a friend is online with space, every file that the backup rules cover gets backed up.

A seed fixes the cluster and the choices of each step, but not the nodes' ids and timing."""
import contextlib
import os
from random import Random

import pytest
from kadenza import BINARY
from retention import habit_steps, machine_steps, scenarios, steps  # noqa: F401 (importing registers the steps)
from retention.careless import run_careless
from retention.model import RETENTION_DAYS
from retention.pool import pool
from retention.run import Run

RANDOM_STEPS = 30
CI_SEEDS = range(4)
# Nodes, write quorum, and whether the last node runs with --no-replicas. Without a quorum, no node has any option.
CLUSTERS = [(2, 1, False), (3, 2, False), (2, 2, True), (2, None, False), (2, 2, False), (3, 1, False), (3, 2, True),
            (3, 1, True)]
# Each seed has one of these for certain, so CI has them all.
SCENARIOS = [scenarios.copy_from_failing_disk, scenarios.retag_onto_another_song, scenarios.disable_owner,
             scenarios.fill_friends]


def seeds(default):
    """KADENZA_RETENTION_SEEDS is a list such as 7,20-29."""
    ranges = (part.split("-") for part in os.environ.get("KADENZA_RETENTION_SEEDS", default).split(","))
    return [pytest.param(seed, marks=() if seed in CI_SEEDS else pytest.mark.full)
            for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]


def form_cluster(world, seed, binary):
    """With every third seed, the last node begins in a world of its own, which is returned too."""
    count, quorum, laptop = CLUSTERS[seed % len(CLUSTERS)]
    if not quorum:
        world.common_options = []
    world.join(*(["--write-quorum", quorum] if quorum else []), binary=binary)
    for _ in range(count - 2):
        world.join(binary=binary)
    apart, options = None, ["--no-replicas"] * laptop
    if seed % 3 == 1 and binary == BINARY:
        apart = world.start_apart(*options, standalone=seed % 2 == 0)
    else:
        world.join(*options, binary=binary)
    return apart, f"{count} nodes, write quorum {quorum or 'by default'}{', the last without replicas' * laptop}"


def schedule(random, scenario, upgrades):
    # Ids collide only while they are new, so half of the runs fill the library during a partition.
    opening = [steps.cut_off] * random.randrange(2) + random.choices([steps.upload, steps.add_file], k=6)
    certain = [*upgrades, scenarios.when_healthy(scenario)]
    rest = [steps.any_step] * (RANDOM_STEPS + len(certain))
    for at, step in zip(sorted(random.sample(range(len(rest)), len(certain))), certain):
        rest[at] = step
    return [*opening, machine_steps.back_up, *rest]


def finish(run, random):
    """Leaves only what the nodes store, lets the trash expire, and then releases the rest."""
    if not run.world.is_whole:
        run.perform(steps.reunite, random)
    with contextlib.suppress(steps.Impossible):
        run.perform(steps.retag_a_copy, random)  # last, because a restart would take a lost hold again
    for node in run.world.nodes:
        if not node.disk.is_dead:
            run.perform(steps.kill_disk, node)
    run.perform(steps.pass_days, random, RETENTION_DAYS + 1)
    assert run.is_healthy(), "the cluster has no trash"
    run.perform(steps.release_everything, random)
    run.perform(steps.pass_days, random, RETENTION_DAYS - 1)
    run.perform(steps.pass_days, random, 2)
    run.perform(steps.empty_earlier_versions)
    run.check_freed(pool().values())
    run.check_most_steps_succeeded()


def run_seed(world, seed, binary, upgrade=steps.upgrade):
    random = Random(seed)
    apart, cluster = form_cluster(world, seed, binary)
    run = Run(world)
    upgrades = [upgrade] if run.old_nodes() else []
    scenario = SCENARIOS[(seed + seed // len(CLUSTERS)) % len(SCENARIOS)]
    try:
        if apart:
            with contextlib.closing(apart):
                machine_steps.merge_libraries(run, Random(f"{seed}/apart"), apart)
        for number, step in enumerate(schedule(random, scenario, upgrades)):
            run.perform(step, Random(f"{seed}/{number}"))
        finish(run, random)
    finally:
        print(f"seed {seed}: {cluster}", *run.log, sep="\n")
        print(*run.state(), sep="\n")


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("seed", seeds("0-99"))
def test_recordings_are_kept_until_a_person_gives_them_up(world, seed):
    run_seed(world, seed, BINARY)


@pytest.mark.timeout(900)
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(1, 10))])
def test_a_mass_retag_survives_kills(world, seed):
    for _ in range(2 + seed % 2):
        world.join()
    run = Run(world)
    try:
        scenarios.retag_twice(run, Random(seed))
    finally:
        print(*run.log, *run.state(), sep="\n")


@pytest.mark.timeout(900)
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(1, 10))])
def test_a_replaced_machine_loses_nothing(world, seed):
    for _ in range(2 + seed % 2):
        world.join()
    run, random = Run(world), Random(seed)
    try:
        scenarios.replace_after_retag(run, random)
    finally:
        print(*run.log, *run.state(), sep="\n")


@pytest.mark.timeout(900)
@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(2, 16))])
def test_a_friend_outlasts_a_careless_user(world, seed):
    run_careless(world, Random(seed), nodes=2 + seed % 2)


@pytest.mark.timeout(900)
def test_without_an_attic_a_careless_user_loses_files(world):
    with pytest.raises(AssertionError, match="the friend's disk has lost"):
        run_careless(world, Random(0), "--attic-days", 0)


@pytest.mark.timeout(1800, func_only=True)
@pytest.mark.parametrize("seed", seeds("100-111"))
def test_an_upgraded_cluster_keeps_what_it_has_stored(world, pre_holds_released_binary, seed):
    run_seed(world, seed, pre_holds_released_binary)


@pytest.mark.timeout(1800, func_only=True)
@pytest.mark.parametrize("seed", seeds("112-123"))
def test_an_upgraded_cluster_keeps_what_was_trashed_without_proof(world, pre_proof_released_binary, seed):
    run_seed(world, seed, pre_proof_released_binary, scenarios.when_healthy(scenarios.upgrade_with_original_in_trash))
