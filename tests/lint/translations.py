#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Checks that whatever people read on the command line is there in every language of po/.

Texts of the command line itself are marked by tr(), trf() or trn(). Messages of nodes and lower layers are made by
core::message() and translated by id; the comment above the id in po/ repeats the English text. Run without arguments, from anywhere.
"""
import ast
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SOURCES = sorted((ROOT / "src").rglob("*.[ch]pp"))
COMMAND_LINE = [*sorted((ROOT / "src/interface").rglob("*.cpp")), ROOT / "src/app/serve.cpp", ROOT / "src/app/proxy.cpp"]
# Patterns of CLI11's English, and scripts for shells.
NO_TEXTS = {"usage_error.cpp", "completion.cpp"}
# Layers that speak to whoever runs a node or types a command: in whole sentences, with a capital and a full stop.
SPEAKING = ["app", "middleware", "net", "operations", "services/accounts", "distributed/cluster", "distributed/control",
            "distributed/enrolment", "distributed/identity"]
# Their subfolders count too, except this one: like src/views, it answers apps with problem documents in English.
HTTP_ONLY = "middleware/proxy"

ENTRY = re.compile(r'^msgid (".*"(?:\n".*")*)\n(?:msgid_plural (".*"(?:\n".*")*)\n)?((?:msgstr.*\n(?:".*"\n?)*)+)', re.MULTILINE)
MESSAGE = re.compile(r'\bcore::message\(\s*(?:"(\w+)"|core::message_ids::(\w+)),((?:\s*"(?:[^"\\]|\\.)*")+)')
ID_CONSTANTS = dict(re.findall(r'MessageId (\w+)\{"(\w+)"\}', (ROOT / "src/core/message_ids.hpp").read_text()))
SOURCE_TEXT = re.compile(r'^#\. (.*)\nmsgid "(\w+)"$', re.MULTILINE)
WORDS = re.compile(r"[A-Za-z]+ [a-z]+ [a-z]+")
SENTENCE = re.compile(r"[A-Z“{].*[a-z}”)]\.$", re.DOTALL)


def text(quoted):
    return "".join(ast.literal_eval(line) for line in quoted.split("\n"))


def catalogue(po):
    """{text: [translations]}, without the header; a text for many stands beside the one for one."""
    found = {}
    for one, many, translations in ENTRY.findall(po):
        strings = re.findall(r'^msgstr(?:\[\d\])? (".*"(?:\n".*")*)', translations, re.MULTILINE)
        for form in filter(None, (one, many)):
            found[text(form)] = [text(string) for string in strings]
    found.pop("", None)
    return found


def strings_in(files, *keywords):
    """The texts in C++ that stand in calls of `keywords`, or all of them; however a value is written, its place is {}."""
    chosen = ["--keyword", *(f"--keyword={keyword}" for keyword in keywords)] if keywords else ["--extract-all"]
    # gettext 0.23 refuses literals that are not UTF-8, such as the signature of a PNG file.
    source = re.sub(r"\\x[89a-fA-F][0-9a-fA-F]", "?", "\n".join(file.read_text() for file in files))
    pot = subprocess.run(["xgettext", "--language=C++", "--from-code=UTF-8", *chosen, "--output=-", "-"], input=source,
                         capture_output=True, text=True, check=True).stdout
    return {re.sub(r"\{:[^}]+\}", "{}", one) for one in catalogue(pot)}


def messages_in(files):
    """Pairs of id and English text."""
    return {(name or ID_CONSTANTS[constant], ast.literal_eval(f"({english})"))
            for file in files for name, constant, english in MESSAGE.findall(file.read_text())}


def main():
    found = []
    marked = strings_in(COMMAND_LINE, "tr", "trf", "trn:1,2")
    messages = messages_in(SOURCES)
    english = dict(messages)
    found += [f"the id {name} has two texts" for name, _ in sorted(messages - set(english.items()))]
    found += [f"the message {name} has a format specification" for name, one in english.items() if "{:" in one]

    for file in sorted((ROOT / "po").glob("*.po")):
        subprocess.run(["msgfmt", "--check-format", "-o", "/dev/null", file], check=True)
        translated = catalogue(file.read_text())
        found += [f"{file.name} lacks: {one}" for one in sorted((marked | set(english)) - set(translated))]
        found += [f"{file.name} translates what nobody says: {one}" for one in sorted(set(translated) - marked - set(english))]
        found += [f"{file.name} does not give each value its place: {one}" for one, strings in translated.items()
                  if any(string.count("{}") != english.get(one, one).count("{}") for string in strings)]
        noted = {(name, text(f'"{one}"')) for one, name in SOURCE_TEXT.findall(file.read_text())}
        found += [f"{file.name}: check the translation of {name} and set its comment to: #. {one}"
                  for name, one in sorted(messages - noted)]

    translatable = marked | set(english.values())
    logged = strings_in(COMMAND_LINE, "info", "warn", "error")
    unmarked = strings_in([file for file in COMMAND_LINE if file.name not in NO_TEXTS]) - translatable - logged
    found += [f"not marked by tr(): {one}" for one in sorted(unmarked) if WORDS.search(one)]

    below = {file: file.relative_to(ROOT / "src").parent.as_posix() for file in SOURCES}
    layers = [file for file, folder in below.items() if folder != HTTP_ONLY and any(map(Path(folder).is_relative_to, SPEAKING))]
    speaking = strings_in(layers) - translatable - strings_in(layers, "info", "warn", "error")
    found += [f"not made by core::message(): {one}" for one in sorted(speaking) if SENTENCE.match(one) and WORDS.search(one)]

    print("\n".join(found) if found else f"{len(marked) + len(english)} texts, all translated")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
