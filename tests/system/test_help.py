# SPDX-License-Identifier: AGPL-3.0-or-later
"""The help shows a newcomer little, and the man page and the reference leave nothing out."""
import re
import subprocess

import pytest
from kadenza import BINARY, REPOSITORY

REFERENCE = REPOSITORY / "docs/reference/commands.md"


def generated(*options):
    return subprocess.check_output([REPOSITORY / "packaging/make_man.py", *options, BINARY], encoding="utf-8")


@pytest.mark.parametrize("language", ["en", "es"])
def test_five_everyday_commands_come_first(node, language):
    first = node.cli("--help", env={"LANGUAGE": language}).stdout.split("\n\n")[1]
    assert re.findall(r"^  (\w.*?)  ", first, re.M) == [
        "serve", "folder add", "cluster invite", "status", "folder restore"]


@pytest.mark.parametrize("words, advanced", [([], "rpc"), (["folder"], "drop-old-tags"), (["serve"], "--partitions")])
def test_help_all_adds_what_is_advanced(node, words, advanced):
    short, full = (node.cli(*words, flag).stdout for flag in ("--help", "--help-all"))
    assert f"\n  {advanced} " in full and f"\n  {advanced} " not in short and "--help-all" in short
    assert set(short.splitlines()) < set(full.splitlines())
    ungrouped = set(re.findall(r"^  (-\S+)", full.partition("\nOptions:\n")[2], re.M))
    assert "\nCommands:" not in full, "add it to src/interface/help_groups.cpp"
    assert ungrouped <= {"-h,--help", "--help-all", "--version", "--json", "--config"}


def test_the_command_reference_is_current():
    assert generated("--markdown") == REFERENCE.read_text(encoding="utf-8"), "run scripts/make_reference"


def test_the_man_page_and_the_reference_have_all_that_completion_has(node):
    commands = re.findall(r"^ +'([\w -]+)'\) .* options='(.*)'", node.cli("completion", "bash").stdout, re.M)
    assert len(commands) > 80
    for page, heading in (generated().replace("\\-", "-"), r"\.SS"), (REFERENCE.read_text(encoding="utf-8"), "#+"):
        sections = dict(part.split("\n", 1) for part in re.split(f"\n{heading} kadenza ", page)[1:])
        for command, flags in commands:
            listed = {"-h", "--help", "--help-all", *re.findall(r"-[\w-]+", sections[command])}
            assert set(flags.split()) <= listed, command
