#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Prints kadenza(1), made from the help of the command given as arguments. With --markdown before the command, it
prints docs/reference/commands.md instead."""
import itertools
import re
import subprocess
import sys
from collections.abc import Iterator

HEAD = """.\\" -*- coding: UTF-8 -*-
.TH KADENZA 1
.SH NAME
kadenza \\- self-hosted music service with no central server
.SH DESCRIPTION"""
FOOT = """.SH FILES
.IR ~/.config/kadenza/config.toml ,
.I /etc/kadenza/config.toml
.SH SEE ALSO
.BR kadenza-setup (8)"""
MARKDOWN_HEAD = """# Commands and flags

`scripts/make_reference` generates this page from the program's help. See also [exit codes and JSON](cli.md) and
[configuration](configuration.md). Every command takes `-h`, `--help` and `--help-all`."""


def helps(program: list[str], words: list[str]) -> Iterator[tuple[str, str]]:
    """The name and the complete help of a command, and of all below it."""
    text = subprocess.run([*program, *words, "--help-all"], env={"LC_ALL": "C.UTF-8", "HOME": "/HOME"}, check=True,
                          stdout=subprocess.PIPE, encoding="utf-8").stdout.replace("/HOME", "~")
    yield " ".join(["kadenza", *words]), text.rstrip()
    for name in re.findall(r"^  ([a-z][\w-]*)  ", text, re.MULTILINE):
        yield from helps(program, [*words, name])


def man_lines(pages: dict[str, str]) -> Iterator[str]:
    yield HEAD
    for command, text in pages.items():
        if command != "kadenza":
            yield f".SS {command}"
        yield ".nf"
        for line in text.splitlines():
            yield "\\&" + line.replace("\\", "\\e").replace("-", "\\-")
        yield ".fi"
    yield FOOT


def prose(text: str) -> str:
    """Flags, paths and patterns become code, in which Markdown changes nothing."""
    return re.sub(r"--[a-z][\w-]*|[\w/]*[~*<][\w/.*>-]*(?<!\.)", r"`\g<0>`", text)


def table(command: str, section: str) -> str:
    title, *rows = re.sub(r"\n {3,}", " \t", section).replace("|", "\\|").splitlines()
    lines = []
    for row in rows:
        term, text = re.split(r"\s{2,}", row.strip(), maxsplit=1)
        cell = f"`{term}`"
        if term[0].islower():
            cell = f"[{cell}](#{f'{command} {term}'.replace(' ', '-')})"
        if "--help" not in term:
            lines.append(f"| {cell} | {prose(' '.join(text.split()))} |")
    return "\n".join([f"| {title.rstrip(':')} | |", "|---|---|", *lines]) if lines else ""


def markdown_blocks(pages: dict[str, str]) -> Iterator[str]:
    yield MARKDOWN_HEAD
    for command, text in pages.items():
        head, *sections = text.split("\n\n")
        description, usage = head.split("\nUsage: ")
        yield from (f"{'###' if command.count(' ') > 1 else '##'} {command}", prose(description), f"    {usage}")
        tables = 1 + next(i for i, section in enumerate(sections) if section.startswith("Options:"))
        yield from (table(command, section) for section in sections[:tables])
        footer = "\n".join(sections[tables:])
        if footer in pages.get(command.rpartition(" ")[0], ""):  # inherited
            continue
        for is_code, lines in itertools.groupby(footer.splitlines(), lambda line: line.startswith("  ")):
            yield "\n".join(f"  {line}" if is_code else prose(line) for line in lines)


if __name__ == "__main__":
    if sys.argv[1] == "--markdown":
        print(*filter(None, markdown_blocks(dict(helps(sys.argv[2:], [])))), sep="\n\n")
    else:
        print(*man_lines(dict(helps(sys.argv[1:], []))), sep="\n")
