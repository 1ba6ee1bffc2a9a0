#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Finds a test for ./test without building. Prints RUNNER, TARGET and FILTER, separated by tabs, for each match.

Usage: find_test.py NAME
"""
import re
import sys
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CASE = re.compile(r"^(?:TYPED_)?TEST(?:_[FP])?\(\s*(\w+),\s*(\w+)", re.MULTILINE)
INSTANTIATED = re.compile(r"^INSTANTIATE_TEST_SUITE_P\(\s*\w*,\s*(\w+)", re.MULTILINE)
Match = tuple[str, str, str]


def programs() -> Iterator[tuple[str, list[Path]]]:
    """Each GoogleTest program and its sources, from the calls of kadenza_test()."""
    for file in sorted((ROOT / "tests").rglob("CMakeLists.txt")):
        for name, arguments in re.findall(r"^kadenza_test\((\w+_test)\b([^)]*)\)", file.read_text(), re.MULTILINE):
            yield name, [(file.parent / word).resolve() for word in arguments.split() if word.endswith(".cpp")]


def gtest_matches(name: str) -> Iterator[Match]:
    contract = [case for file in (ROOT / "tests/contract").glob("*.cpp") for case in CASE.findall(file.read_text())]
    for program, sources in programs():
        if program == name:
            yield "gtest", program, "*"
            continue
        chosen = []
        for source in filter(Path.exists, sources):
            text = source.read_text()
            instantiated = INSTANTIATED.findall(text)
            for suite, case in CASE.findall(text) + [one for one in contract if one[0] in instantiated]:
                if source.is_relative_to(ROOT / name) or name in (suite, case) or fnmatchcase(f"{suite}.{case}", name):
                    # Plain, value-parameterised and typed.
                    chosen += [f"{suite}.{case}", f"*{suite}.{case}/*", f"{suite}/*.{case}"]
        if chosen:
            yield "gtest", program, ":".join(chosen)


def pytest_matches(name: str) -> Iterator[Match]:
    for file in sorted((ROOT / "tests/system").glob("test_*.py")):
        path = file.relative_to(ROOT)
        if name in (file.stem, file.name):
            yield "pytest", str(path), ""
        elif name.startswith("test_") and f"\ndef {name.partition('[')[0]}(" in file.read_text():
            yield "pytest", f"{path}::{name}", ""


def matches(name: str) -> list[Match]:
    path, _, inner = name.partition("::")
    # Without a folder, as in tests/journeys.txt.
    folder = next((one for one in ("tests/system/", "web/tests/e2e/") if (ROOT / one / path).is_file()), "")
    file = ROOT / folder / path
    if file.suffix == ".py" and file.is_file():
        return [("pytest", str(Path(folder, path)) + name.removeprefix(path), "")]
    if file.suffix == ".ts" and file.is_file():
        return [("browser" if file.parent.name == "e2e" else "vitest", str(file), re.escape(inner))]
    return [*gtest_matches(name), *pytest_matches(name)]


if __name__ == "__main__":
    found = matches(sys.argv[1])
    if not found:
        print(f"test: no stage or test is called '{sys.argv[1]}'. See ./test --help.", file=sys.stderr)
        sys.exit(2)
    print("\n".join("\t".join(match) for match in found))
