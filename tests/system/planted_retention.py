# SPDX-License-Identifier: AGPL-3.0-or-later
"""The retention model catches the planted bugs in holds and expiry. `./test simulate` runs this file on the program of
the `planted` preset. Its seeds are those that CI runs without a bug."""
import re

import pytest
from kadenza import BINARY, Node
from test_retention import run_seed

LOSS = re.compile("no disk has|returns each protected")


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("bug, seed", [pytest.param(34, 0, id="change_taken_for_retag"),
                                       pytest.param(35, 3, id="successor_unverified"),
                                       pytest.param(36, 2, id="shared_hold_released")])
def test_the_model_finds_the_loss(world, monkeypatch, bug, seed):
    usual = Node.environment
    monkeypatch.setattr(Node, "environment", lambda node, **more: usual(node, KADENZA_PLANTED_BUG=str(bug), **more))
    with pytest.raises(AssertionError, match=LOSS):
        run_seed(world, seed, BINARY)
