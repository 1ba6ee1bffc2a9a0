#!/usr/bin/env python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Placement must give each node its fair share, and the table in docs/design/decisions/placement.md must say what
the program measures. Usage: balance.py PROGRAM"""
import json
import pathlib
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

TABLE = pathlib.Path(__file__).resolve().parents[2] / "docs/design/decisions/placement.md"
ROW = re.compile(r"^\| ([\d,]+) \| (equal|1 : 2 : 4) \| ([\d.]+)[^|]* \| ([\d.]+) \| ([\d.]+) \|$", re.MULTILINE)
CLASSES = {"equal": [], "1 : 2 : 4": ["--class", "8", "--class", "9", "--class", "10"]}


def measure(program, nodes, classes):
    out = subprocess.run([program, "balance", "--json", "--nodes", nodes, *CLASSES[classes]], capture_output=True,
                         check=True)
    return json.loads(out.stdout)


def complaints(nodes, classes, written, measured):
    figures = [f"{measured[name]:.2f}" for name in ("nearest_max_load", "max_load", "moved_by_join")]
    if figures != written:
        yield f"{TABLE.name} says {written}, measured are {figures}"
    if classes == "equal" and measured["max_load"] > (1.15 if nodes == "20" else 1.6):
        yield "the fullest node has too much"
    if nodes == "20" and classes != "equal" and not 0.9 <= measured["min_load"] <= measured["max_load"] <= 1.1:
        yield "a node's share is not that of its capacity"
    if any(abs(of_class["mean_load"] - 1) > 0.1 for of_class in measured["classes"]):
        yield "a capacity class has not its share"


rows = [(nodes.replace(",", ""), classes, written) for nodes, classes, *written in ROW.findall(TABLE.read_text())]
assert {row[:2] for row in rows} == {(nodes, classes) for nodes in ("20", "1000") for classes in CLASSES}, rows
with ThreadPoolExecutor(2) as pool:
    balances = list(pool.map(lambda row: measure(sys.argv[1], *row[:2]), rows))
failed = False
for row, measured in zip(rows, balances, strict=True):
    print(*row[:2], measured)
    for complaint in complaints(*row, measured):
        print("  ", complaint)
        failed = True
sys.exit(failed)
