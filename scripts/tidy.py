#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Runs clang-tidy on the C++ files added since the first release, and reports nothing in older files.

Library headers would take most of its time. So the new files of a target are checked as one translation unit, and the
common headers are precompiled. Results are cached by content in the user's cache folder, which all checkouts share.
"""
import argparse
import dataclasses
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from source_files import ROOT, source_files

sys.path.insert(0, str(ROOT / "tests/lint"))

import headers  # noqa: E402

BUILD = ROOT / "build/tidy-new"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kadenza-dev/tidy"
TIDY = "clang-tidy-22"
CLANG = "clang++-22"
PRECOMPILED = BUILD / "boost.pch"
# Left to `scripts/lint --tidy`.
CHECKS = ",".join([
    # These look at the main file, which here is a list of includes.
    "-clang-analyzer-*", "-misc-unused-using-decls", "-bugprone-suspicious-include",
    # The naming rules and C++23 reject most of these faults.
    "-bugprone-reserved-identifier", "-bugprone-stringview-nullptr",
    # Coroutines must take parameters by value: a reference would dangle.
    "-performance-unnecessary-value-param",
])
CHECKS_SOURCE = re.compile(r"^CHECKS = .*?^\S", re.MULTILINE | re.DOTALL)
SCRIPT = ROOT / "scripts/tidy.py"
# A change to one of these can bring a finding to any unit.
SETTINGS = {ROOT / ".clang-tidy", SCRIPT, ROOT / "cmake/kadenza_options.cmake"}
HEADERS_TARGET = "kadenza_headers_alone"
FINDING = re.compile(r"^(?=\S.*:\d+:\d+: (?:error|warning): |error: )", re.MULTILINE)


@dataclasses.dataclass
class Unit:
    target: str
    flags: list[str]
    files: list[Path]

    def inputs(self) -> set[Path]:
        return {path.resolve() for file in self.files for path in (file, *headers.included(file))}

    def size(self) -> int:
        return sum(file.stat().st_size for file in self.files)

    def mentions(self, text: str) -> bool:
        return any(text in file.read_text() for file in self.inputs())


def output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def configure() -> None:
    """Writes the compile commands of all targets and generates the protobuf headers. Compiles nothing."""
    output("cmake", "-B", BUILD, "-G", "Ninja", f"-DCMAKE_CXX_COMPILER={CLANG}", "-DKADENZA_FUZZ=ON",
           "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON")
    targets = output("ninja", "-C", BUILD, "-t", "targets", "all")
    output("ninja", "-C", BUILD, *re.findall(r"^(\w\S*\.pb\.h):", targets, re.MULTILINE))


def units_of(new: set[Path]) -> dict[str, Unit]:
    """The unit of each target, which has no files if none of them is new."""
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
    return units


def covering(units: list[Unit], files: set[Path]) -> list[Unit]:
    """The units of these files. For a header that none of those includes, the smallest unit that does."""
    chosen = [unit for unit in units if files.intersection(unit.files)]
    left = files.difference(*(unit.inputs() for unit in chosen))
    for unit in sorted(units, key=Unit.size):
        if left and left & unit.inputs():
            chosen.append(unit)
            left -= unit.inputs()
    return chosen


def changed_since_release() -> set[Path] | None:
    """The working tree's files that differ from the last release. None if this checkout lacks that commit.

    This script counts only if its CHECKS differ.
    """
    commit = (ROOT / "tests/system/released/commits").read_text().split()[-1]
    commands = (["diff", "--name-only", "--no-renames", "--relative", "-z", commit, "--"],
                ["ls-files", "--others", "--exclude-standard", "-z"], ["show", f"{commit}:./scripts/tidy.py"])
    try:
        *names, released = [subprocess.run(["git", *words], cwd=ROOT, check=True, capture_output=True, text=True).stdout
                            for words in commands]
    except (FileNotFoundError, subprocess.CalledProcessError):
        return None
    changed = {ROOT / name for name in "".join(names).split("\0") if name}
    if CHECKS_SOURCE.findall(released) == CHECKS_SOURCE.findall(SCRIPT.read_text()):
        changed.discard(SCRIPT)
    return changed


def generated_headers(changed: set[Path]) -> set[str]:
    """The headers of the changed .proto files, and of those that import them."""
    protos = {file.stem: file.read_text() for file in (ROOT / "proto").glob("*.proto")}
    stems = {file.stem for file in changed if file.suffix == ".proto"}
    while more := {stem for stem, text in protos.items() if any(f'"{one}.proto"' in text for one in stems)} - stems:
        stems |= more
    return {f"{stem}.pb.h" for stem in stems}


def affected(units: list[Unit], changed: set[Path] | None) -> list[Unit]:
    """The units that compile a changed file, whether it is their own or a header of any age."""
    if changed is None or changed & SETTINGS:
        return units
    generated = generated_headers(changed)
    return [unit for unit in units
            if unit.inputs() & changed or any(unit.mentions(f'{name}"') for name in generated)]


@functools.cache
def version() -> str:
    return output(TIDY, "--version").splitlines()[0]


def cache_key(unit: Unit) -> str:
    files = [Path(__file__).resolve(), ROOT / ".clang-tidy", *sorted(unit.inputs())]
    if unit.mentions('.pb.h"'):
        files += sorted((ROOT / "proto").glob("*.proto"))
    parts = [version(), *unit.flags, *(f"{file}\0{file.read_text()}" for file in files)]
    return hashlib.sha256("\0".join(parts).replace(str(ROOT), "").encode()).hexdigest()


def findings(unit: Unit, new: set[Path]) -> list[str]:
    source = BUILD / f"{unit.target}.cpp"
    source.write_text("".join(f'#include "{file}"\n' for file in unit.files))
    names = "|".join(re.escape(file.name) for file in unit.inputs() & new)
    flags = [*unit.flags, "-w"]
    if unit.mentions("<boost/asio"):
        flags += ["-include-pch", str(PRECOMPILED)]
    result = subprocess.run([TIDY, "--quiet", f"--config-file={ROOT}/.clang-tidy", f"--checks={CHECKS}",
                             f"--header-filter=/({names})$", source, "--", *flags],
                            capture_output=True, text=True)
    reported = FINDING.split(result.stdout)[1:]
    # The header filter also lets through a finding in an older file that has a note in a new one.
    found = [one for one in reported if Path(one.partition(":")[0]).resolve() in new or "clang-diagnostic-error" in one]
    if result.returncode not in (0, 1) or (result.returncode and not reported):
        found.append(f"{TIDY} failed on {unit.target}:\n{result.stderr}")
    return found


def prepare(flags: list[str]) -> None:
    """Builds the precompiled header, and makes sure that a fault is still found with it."""
    output(CLANG, *flags, "-w", "-fpch-instantiate-templates", "-xc++-header", ROOT / "src/core/boost_pch.hpp",
           "-o", PRECOMPILED)
    faulty = (BUILD / "faulty.hpp").resolve()
    faulty.write_text("#include <boost/asio.hpp>\nnamespace kadenza { int* none = 0; }\n")
    found = "".join(findings(Unit("faulty", flags, [faulty]), {faulty}))
    if "modernize-use-nullptr" not in found:
        sys.exit(f"{TIDY} overlooks the fault in {faulty}\n{found}")


def check(unit: Unit, new: set[Path]) -> list[str]:
    """Only a clean result is cached."""
    stamp = CACHE / cache_key(unit)
    found = findings(unit, new)
    if not found:
        stamp.touch()
    return found


def main(files: list[Path], only_changed: bool) -> int:
    new = set(source_files("c++", only_new=True))
    wanted = new & {file.resolve() for file in files} if files else new
    print(f"clang-tidy: {len(wanted)} files", flush=True)
    if not wanted:
        return 0
    configure()
    units = units_of(new)
    chosen = covering(list(units.values()), wanted)
    if only_changed:
        changed, total = changed_since_release(), len(chosen)
        chosen = affected(chosen, changed)
        print("clang-tidy: all units, because this checkout lacks the last release" if changed is None
              else f"clang-tidy: {len(chosen)} of {total} units have changed since the last release", flush=True)
    stale = [unit for unit in chosen if not (CACHE / cache_key(unit)).exists()]
    if not stale:
        return 0
    prepare(units["kadenza_tier_default"].flags)
    CACHE.mkdir(parents=True, exist_ok=True)
    stale.sort(key=Unit.size, reverse=True)  # so that no core finishes alone
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        found = {one for some in pool.map(lambda unit: check(unit, new), stale) for one in some}
    print("".join(sorted(found)), end="")
    return 1 if found else 0


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE",
                        help="check only the units of these files; older files and other languages are ignored")
    parser.add_argument("--changed", action="store_true",
                        help="check only the units whose sources or headers have changed since the last release")
    arguments = parser.parse_args()
    if missing := [str(file) for file in arguments.files if not file.is_file()]:
        parser.error(f"no such file: {', '.join(missing)}")
    sys.exit(main(arguments.files, arguments.changed))
