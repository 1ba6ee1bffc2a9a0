#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Reads tests/journeys.txt, the tests on real nodes that ./test runs by default.

Usage: journeys.py check [LIST]   fails if the list is too long, or names a test that does not exist
       journeys.py pytest         prints the modules of its system tests, one on each line
       journeys.py vitest         prints the arguments that select its browser tests, one on each line
"""
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
LIST = ROOT / "tests/journeys.txt"
LIMIT = 60


def read(file: Path) -> list[tuple[str, str]]:
    """The file and the name of each test."""
    lines = [line.partition("::") for line in file.read_text().splitlines() if line and not line.startswith("#")]
    return [(module, name) for module, _, name in lines]


def is_browser(module: str) -> bool:
    return module.endswith(".ts")


def pytest_modules(journeys: list[tuple[str, str]]) -> list[Path]:
    return sorted({ROOT / "tests/system" / module for module, _ in journeys if not is_browser(module)})


def problems(journeys: list[tuple[str, str]]) -> list[str]:
    if len(journeys) > LIMIT:
        return [f"{len(journeys)} journeys, but the limit is {LIMIT}. Leave some to CI, or extend an existing one."]
    modules = pytest_modules(journeys)
    collected = subprocess.run([sys.executable, "-m", "pytest", "--collect-only", "-q", "-m", "not full",
                                *filter(Path.exists, modules)], stdout=subprocess.PIPE, text=True).stdout
    known = {line.rpartition("/")[2] for line in collected.splitlines()}

    def exists(module: str, name: str) -> bool:
        file = ROOT / "web/tests/e2e" / module
        if is_browser(module):
            return file.exists() and f"it('{name}'," in file.read_text()
        return f"{module}::{name}" in known

    return [f"no such test: {module}::{name}" for module, name in journeys if not exists(module, name)]


def vitest_arguments(journeys: list[tuple[str, str]]) -> list[str]:
    chosen = [(module, name) for module, name in journeys if is_browser(module)]
    names = "|".join(re.sub(r"([.*+?^${}()|[\]\\])", r"\\\1", name) for _, name in chosen)
    return [*sorted({f"tests/e2e/{module}" for module, _ in chosen}), "-t", f"({names})$"]


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["check", *given]:
            sys.exit("\n".join(problems(read(Path(given[0]) if given else LIST))) or 0)
        case ["pytest"]:
            print(*pytest_modules(read(LIST)), sep="\n")
        case ["vitest"]:
            print("\n".join(vitest_arguments(read(LIST))))
        case _:
            sys.exit(__doc__)
