#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Prints "PASSED FAILED SKIPPED" for one step of ./test, then a line for each failed test.

Usage: count_tests.py FOLDER_OF_JUNIT_REPORTS EXIT_STATUS
"""
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

MAX_LINE = 400


def outcome(case: ElementTree.Element) -> str:
    tags = {child.tag for child in case}
    if tags & {"failure", "error"}:
        return "failed"
    return "skipped" if "skipped" in tags or case.get("status") == "notrun" else "passed"


def describe_failure(case: ElementTree.Element) -> str:
    causes = [child.get("message", "") for child in case if child.tag in ("failure", "error")]
    line = f"FAILED {case.get('classname', '')}::{case.get('name', '')} - {causes[0]}"
    return " ".join(line.split())[:MAX_LINE]


def count(reports: list[Path], status: int) -> tuple[Counter[str], list[str]]:
    """A step without reports, such as a linter, is one test. A crash, or a filter that matches nothing, fails."""
    if not reports:
        return Counter(["failed" if status else "passed"]), []
    counts: Counter[str] = Counter()
    failures: list[str] = []
    for report in reports:
        try:
            cases = list(ElementTree.parse(report).iter("testcase"))
            # Vitest reports the tests that its filter leaves out as skipped.
            cases = [case for case in cases if report.name != "vitest.xml" or outcome(case) != "skipped"]
            counts.update(map(outcome, cases))
            failures += [describe_failure(case) for case in cases if outcome(case) == "failed"]
        except ElementTree.ParseError as error:
            print(f"test: {report.name} is unreadable: {error}", file=sys.stderr)
            counts["failed"] += 1
    nothing_ran = not counts
    if nothing_ran:
        print("test: no test ran. Check the name.", file=sys.stderr)
    if status or nothing_ran:
        counts["failed"] = max(counts["failed"], 1)
    return counts, failures


if __name__ == "__main__":
    total, lines = count(list(Path(sys.argv[1]).glob("*.xml")), int(sys.argv[2]))
    print(total["passed"], total["failed"], total["skipped"])
    for line in lines:
        print(line)
