#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Prints kadenza(1), made from the help of the command given as arguments."""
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


def pages(program: list[str], words: list[str]) -> Iterator[str]:
    text = subprocess.run([*program, *words, "--help"], env={"LC_ALL": "C.UTF-8", "HOME": "/HOME"}, check=True,
                          stdout=subprocess.PIPE, encoding="utf-8").stdout.replace("/HOME", "~")
    if words:
        yield f".SS kadenza {' '.join(words)}"
    yield ".nf"
    for line in text.rstrip().splitlines():
        yield "\\&" + line.replace("\\", "\\e").replace("-", "\\-")
    yield ".fi"
    commands = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  ([a-z][\w-]*)", commands, re.MULTILINE):
        yield from pages(program, [*words, name])


if __name__ == "__main__":
    print(HEAD, *pages(sys.argv[1:], []), FOOT, sep="\n")
