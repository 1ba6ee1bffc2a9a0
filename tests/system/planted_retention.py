# SPDX-License-Identifier: AGPL-3.0-or-later
"""The retention model catches the planted bugs in holds and expiry. `./test simulate` runs this file on the program of
the `planted` preset. Its seeds are those that CI runs without a bug."""
from random import Random

import pytest
from kadenza import BINARY, Node
from retention.careless import run_careless
from test_retention import run_seed


def plant(monkeypatch, bug):
    usual = Node.environment
    monkeypatch.setattr(Node, "environment", lambda node, **more: usual(node, KADENZA_PLANTED_BUG=str(bug), **more))


@pytest.mark.timeout(900)
@pytest.mark.parametrize("bug", [34, 36, pytest.param(37, id="no_expiry_guard")])
@pytest.mark.parametrize("seed", [0, 1])
def test_the_attic_outlasts_the_bug(world, monkeypatch, bug, seed):
    plant(monkeypatch, bug)
    run_careless(world, Random(seed), nodes=2 + seed % 2)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("bug, seed, finding", [
    pytest.param(34, 0, "taken for a retag", id="change_taken_for_retag"),
    pytest.param(35, 3, "no disk has|returns each protected", id="successor_unverified"),
    pytest.param(36, 0, "the good version of .* is in the trash", id="shared_hold_released")])
def test_the_model_finds_the_bug(world, monkeypatch, bug, seed, finding):
    plant(monkeypatch, bug)
    with pytest.raises(AssertionError, match=finding):
        run_seed(world, seed, BINARY)
