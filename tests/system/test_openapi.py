# SPDX-License-Identifier: AGPL-3.0-or-later
"""docs/openapi.yaml is valid OpenAPI 3.1, by the specification's own schema."""
import functools
import subprocess

import yaml
from kadenza import REPOSITORY

DOCUMENT = yaml.safe_load((REPOSITORY / "docs/openapi.yaml").read_text())


def entries(value):
    pairs = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, inner in pairs:
        yield key, inner
        yield from entries(inner)


def test_it_follows_the_specification():
    result = subprocess.run([REPOSITORY / "web/node_modules/.bin/validate-api", REPOSITORY / "docs/openapi.yaml"],
                            capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr


def test_no_comma_in_a_description_makes_a_key():
    assert [key for key, value in entries(DOCUMENT) if value is None and isinstance(key, str)] == []


def test_every_reference_resolves():
    references = {value for key, value in entries(DOCUMENT) if key == "$ref"}
    assert references
    for reference in references:
        assert functools.reduce(lambda part, name: part.get(name, {}), reference.split("/")[1:], DOCUMENT), reference
