# SPDX-License-Identifier: AGPL-3.0-or-later
"""A Subsonic client for tests. It validates JSON responses if it has the OpenSubsonic schemas."""
import collections
import functools
import hashlib
import json
import os
import secrets
import xml.etree.ElementTree as ElementTree
from pathlib import Path

import requests
from kadenza import REPOSITORY, wait_until

NAMESPACE = "{http://subsonic.org/restapi}"
ACCOUNT_PASSWORD = "correct horse battery"
_SHARED = REPOSITORY.parent / "shared" / "opensubsonic-schemas"
_GIVEN = os.environ.get("KADENZA_OPENSUBSONIC_SCHEMAS") or (_SHARED.exists() and _SHARED)
SCHEMAS = Path(_GIVEN).resolve() if _GIVEN else None
assert not SCHEMAS or (SCHEMAS / "endpoints").is_dir(), f"{SCHEMAS} does not hold the OpenSubsonic schemas"
validated = collections.Counter()  # JSON responses by endpoint


def inline_references(node, file):
    if isinstance(node, list):
        return [inline_references(item, file) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        return schema_in((file.parent / node["$ref"]).resolve())
    return {key: inline_references(value, file) for key, value in node.items()}


@functools.cache
def schema_in(file):
    schema = json.loads(file.read_text())
    if file.name == "JukeboxStatus.json" and "volume" in schema["properties"]:
        # An error in this file: the specification's text and XML schema, and the apps, have the float `gain`.
        schema["properties"]["gain"] = schema["properties"].pop("volume") | {"type": "number"}
        schema["required"] = [name.replace("volume", "gain") for name in schema["required"]]
    return inline_references(schema, file)


@functools.cache
def validator_of(endpoint):
    """Endpoints that answer with media, and unknown ones, have only the envelope's schema."""
    import jsonschema

    schema = schema_in(SCHEMAS / "schemas" / "SubsonicResponse.json")
    if (file := SCHEMAS / "endpoints" / f"{endpoint}.json").exists():
        operations = json.loads(file.read_text())
        response = inline_references((operations.get("get") or operations["post"])["responses"]["200"], file)
        schema = response.get("content", {}).get("application/json", {}).get("schema", schema)
    return jsonschema.Draft4Validator(schema)


def parse_json(endpoint, text):
    document = json.loads(text)
    if SCHEMAS:
        validator_of(endpoint).validate(document)
        validated[endpoint] += 1
    return document["subsonic-response"]


class App:
    """Calls endpoints as methods: `app.getAlbum(id=…)` is the JSON of a response that must be a success."""

    def __init__(self, url, user=None, password=None, *, client="tests", version="1.16.1", post=False, **credentials):
        self.url, self.user, self.password, self.post = url, user, password, post
        self.common = {"v": version, "c": client, **credentials}
        self.http = requests.Session()
        self.http.trust_env = False

    def at(self, url, **options):
        return App(url, self.user, self.password, **options)

    def parameters(self, **more):
        token = {}
        if self.password:
            salt = secrets.token_hex(6)
            token = {"u": self.user, "s": salt, "t": hashlib.md5((self.password + salt).encode()).hexdigest()}
        return self.common | token | more

    def raw(self, endpoint, *, headers=None, body=None, streamed=False, **parameters):
        url, options = f"{self.url}/rest/{endpoint}.view", {"headers": headers, "timeout": 120, "stream": streamed}
        if body is not None:
            return self.http.post(url, params=self.parameters(**parameters), json=body, **options)
        if self.post:
            return self.http.post(url, data=self.parameters(**parameters), **options)
        return self.http.get(url, params=self.parameters(**parameters), **options)

    def call(self, endpoint, **parameters):
        answer = self.raw(endpoint, f="json", **parameters)
        assert answer.status_code == 200, answer.text
        assert answer.headers["Content-Type"] == "application/json"
        return parse_json(endpoint, answer.content)

    def error(self, endpoint, **parameters):
        """The error code, or None for a success, which may be media."""
        answer = self.raw(endpoint, f="json", **parameters)
        assert answer.status_code == 200, answer.text
        if answer.headers["Content-Type"] != "application/json":
            return None
        return parse_json(endpoint, answer.content).get("error", {}).get("code")

    def xml(self, endpoint, **parameters):
        """The root element of a success, without namespaces."""
        answer = self.raw(endpoint, **parameters)
        assert answer.headers["Content-Type"].startswith("text/xml")
        root = ElementTree.fromstring(answer.content)
        assert (root.tag, root.get("status")) == (f"{NAMESPACE}subsonic-response", "ok"), answer.text
        for element in root.iter():
            element.tag = element.tag.removeprefix(NAMESPACE)
        return root

    def __getattr__(self, endpoint):
        def succeed(**parameters):
            response = self.call(endpoint, **parameters)
            assert response["status"] == "ok", response
            return response

        return succeed


def new_app(node, user, role="listener"):
    """Creates the user and an app password."""
    created = node.request("POST", "/users", json={"user": user, "password": ACCOUNT_PASSWORD, "role": role})
    assert created.status_code == 201, created.text
    result = node.cli("account", "app-password", "add", user, "--label", "tests", "--data", node.data, "--json")
    assert result.returncode == 0, result.stdout + result.stderr
    return App(node.url, user, json.loads(result.stdout)["password"])


def wait_signed_in(app, nodes):
    """Asks the REST API first, so that waiting causes no failed logins."""
    for node in nodes:
        wait_until(
            lambda: node.get("/app-passwords", params={"user": app.user}).json().get("items"),  # noqa: B023
            f"{node.url} knows the app password",
        )
        app.at(node.url).ping()
