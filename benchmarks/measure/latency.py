# SPDX-License-Identifier: AGPL-3.0-or-later
"""Playback latency in Debian's Chromium on three links, beside a bare audio element."""
import json
import os
import statistics
import subprocess
from collections.abc import Iterator
from typing import Any

from measure.table import Row, number
from measure.web import WEB

SAMPLES = 3
SMOKE = False


def row_of(cell: dict[str, Any]) -> Row:
    unit, target = cell["unit"], cell["target"]
    bare = f"bare element {number(statistics.median(cell['bare']))}" if cell["bare"] else ""
    return Row(cell["name"], unit, cell["samples"], peer=bare, target=f"≤ {target} {unit}",
               reached=statistics.median(cell["samples"]) <= target, note=cell["note"])


def rows(bench: Any) -> Iterator[Row]:
    # Without npm in between, so that the signal reaches the script, which ends its node and its browser.
    command = ["../scripts/isolate", "node", "tests/bench/latency/run.mjs", "--json"]
    command += ["--samples", str(min(SAMPLES, bench.rounds))]
    if SMOKE:
        command += ["--links", "lan", "--rows", "next,home"]
    environment = os.environ | {"KADENZA_BIN": os.path.abspath(os.environ["KADENZA_BIN"])}
    script = bench.exit.enter_context(
        subprocess.Popen(command, cwd=WEB, env=environment, stdout=subprocess.PIPE, text=True))
    bench.exit.callback(script.terminate)
    for line in script.stdout:
        yield row_of(json.loads(line))
    if script.wait():
        raise RuntimeError("the browser's part failed; its errors are above")
