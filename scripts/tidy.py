#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Runs clang-tidy on the C++ files added since the release, and reports nothing in older files.

Most of its time goes to library headers, so the new files of a target are checked as one translation unit. Results are
cached by content in the user's cache folder, which all checkouts share.
"""
import dataclasses
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from source_files import ROOT, source_files

sys.path.insert(0, str(ROOT / "tests/lint"))

import headers  # noqa: E402

BUILD = ROOT / "build/tidy-new"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kadenza-dev/tidy"
TIDY = "clang-tidy-16"
# Left to `scripts/lint --tidy`.
CHECKS = ",".join([
    # These look at the main file, which here is a list of includes.
    "-clang-analyzer-*", "-misc-unused-using-decls", "-bugprone-suspicious-include",
    # A fifth of the checking time, for faults that the naming rules and C++23 mostly reject.
    "-bugprone-reserved-identifier", "-bugprone-stringview-nullptr",
    # Coroutines must take parameters by value: a reference would dangle.
    "-performance-unnecessary-value-param",
])
HEADERS_TARGET = "kadenza_headers_alone"
FINDING = re.compile(r"^(?=\S.*:\d+:\d+: (?:error|warning): |error: )", re.MULTILINE)


@dataclasses.dataclass
class Unit:
    target: str
    flags: list[str]
    files: list[Path]

    def inputs(self) -> set[Path]:
        return {path.resolve() for file in self.files for path in (file, *headers.included(file))}


def output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def configure() -> None:
    """Writes the compile commands of all targets and generates the protobuf headers. Compiles nothing."""
    output("cmake", "-B", BUILD, "-G", "Ninja", "-DCMAKE_CXX_COMPILER=clang++-16", "-DKADENZA_FUZZ=ON",
           "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON")
    targets = output("ninja", "-C", BUILD, "-t", "targets", "all")
    output("ninja", "-C", BUILD, *re.findall(r"^(\w\S*\.pb\.h):", targets, re.MULTILINE))


def units_of(new: set[Path]) -> list[Unit]:
    units: dict[str, Unit] = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        end = words.index("-o")
        target = re.findall(r"CMakeFiles/([^/]+)\.dir/", words[end + 1])[0]
        if Path(entry["file"]) in new and "<linux/tcp.h>" in Path(entry["file"]).read_text():
            target += "_apart"  # that header clashes with Asio's <netinet/tcp.h>
        unit = units.setdefault(target, Unit(target, words[1:end], []))
        if Path(entry["file"]) in new:
            unit.files.append(Path(entry["file"]))
    # What is left are headers that only older files include.
    units[HEADERS_TARGET].files = sorted(new.difference(*(unit.inputs() for unit in units.values())))
    return [unit for unit in units.values() if unit.files]


@functools.cache
def version() -> str:
    return output(TIDY, "--version").splitlines()[0]


def cache_key(unit: Unit) -> str:
    files = [Path(__file__).resolve(), ROOT / ".clang-tidy", *sorted(unit.inputs())]
    if any('.pb.h"' in file.read_text() for file in unit.inputs()):
        files += sorted((ROOT / "proto").glob("*.proto"))
    parts = [version(), *unit.flags, *(f"{file}\0{file.read_text()}" for file in files)]
    return hashlib.sha256("\0".join(parts).replace(str(ROOT), "").encode()).hexdigest()


def findings(unit: Unit, new: set[Path]) -> list[str]:
    """Only a clean result is cached."""
    stamp = CACHE / cache_key(unit)
    if stamp.exists():
        return []
    source = BUILD / f"{unit.target}.cpp"
    source.write_text("".join(f'#include "{file}"\n' for file in unit.files))
    names = "|".join(re.escape(file.name) for file in unit.inputs() & new)
    result = subprocess.run([TIDY, "--quiet", f"--config-file={ROOT}/.clang-tidy", f"--checks={CHECKS}",
                             f"--header-filter=/({names})$", source, "--", *unit.flags, "-w"],
                            capture_output=True, text=True)
    reported = FINDING.split(result.stdout)[1:]
    # The header filter also lets through a finding in an older file that has a note in a new one.
    found = [one for one in reported if Path(one.partition(":")[0]).resolve() in new or "clang-diagnostic-error" in one]
    if result.returncode not in (0, 1) or (result.returncode and not reported):
        found.append(f"{TIDY} failed on {unit.target}:\n{result.stderr}")
    if not found:
        stamp.touch()
    return found


def main() -> int:
    if not shutil.which(TIDY):
        print(f"clang-tidy: skipped, because other versions than Debian 12's {TIDY} judge the same code differently")
        return 0
    new = set(source_files("c++", only_new=True))
    print(f"clang-tidy: {len(new)} files", flush=True)
    if not new:
        return 0
    configure()
    CACHE.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        found = {one for some in pool.map(lambda unit: findings(unit, new), units_of(new)) for one in some}
    print("".join(sorted(found)), end="")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
