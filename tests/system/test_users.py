# SPDX-License-Identifier: AGPL-3.0-or-later
"""Users, sessions, app passwords and invitations, over REST and the command line, alone and in a cluster."""
import hashlib
import json
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests
from cluster import Cluster, Partition, at_node
from kadenza import assert_problem, wait_until
from test_account import account, as_user, log_in

PASSWORD = "long enough"


def new_user(node, name, role="listener"):
    """Returns a token."""
    assert node.request("POST", "/users", json={"user": name, "password": PASSWORD, "role": role}).status_code == 201
    return log_in(node, name, PASSWORD).json()["token"]


def is_valid(node, token):
    return as_user(node, token, "GET", "/session").status_code == 200


def subsonic_ping(node, **credentials):
    answer = requests.get(
        f"{node.url}/rest/ping", params={"v": "1.16.1", "c": "test", "f": "json", **credentials}, timeout=60
    )
    return answer.json()["subsonic-response"]


def app_works(node, secret):
    return subsonic_ping(node, apiKey=secret)["status"] == "ok"


def sign_up(node, code, user, password=PASSWORD):
    return requests.post(
        f"{node.url}/api/v1/signup", json={"code": code, "user": user, "password": password}, timeout=60
    )


@pytest.fixture(scope="module", params=["standalone", "cluster"])
def nodes(request, new_module_node):
    """The node that takes a change, and the one that must show it."""
    if request.param == "cluster":
        return Cluster(new_module_node).grow(2)
    return [new_module_node(standalone=True)] * 2


def test_a_new_role_applies_to_open_sessions(nodes):
    one, two = nodes
    token = new_user(one, "rita")
    assert_problem(as_user(two, token, "GET", "/users"), 403, "forbidden")
    assert account(one, "role", "rita", "admin") == {"user": "rita", "role": "admin"}
    assert {"user": "rita", "role": "admin", "disabled": False} in as_user(two, token, "GET", "/users").json()["items"]
    assert one.request("PATCH", "/users/rita", json={"role": "uploader"}).json()["role"] == "uploader"
    wait_until(lambda: as_user(two, token, "GET", "/users").status_code == 403, "the demotion arrives")
    assert is_valid(two, token)


def test_the_last_administrator_stays(nodes):
    one, _ = nodes
    for change in ({"role": "listener"}, {"disabled": True}):
        assert_problem(one.request("PATCH", "/users/admin", json=change), 409, "conflict")
    assert_problem(one.request("DELETE", "/users/admin"), 409, "conflict")


def test_disabling_and_removing(nodes):
    one, two = nodes
    token = new_user(one, "dora/ñ")
    path = "/users/dora%2F%C3%B1"
    code = as_user(one, token, "POST", "/session/code").json()["code"]
    assert account(one, "disable", "dora/ñ")["disabled"]
    assert "(disabled)" in at_node(two, "account", "list").stdout
    assert not is_valid(two, token)
    assert "disabled" in log_in(two, "dora/ñ", PASSWORD).json()["detail"]
    assert requests.post(f"{one.url}/api/v1/session", json={"code": code}, timeout=60).status_code == 401
    assert one.request("PATCH", path, json={"password": "another one"}).json()["disabled"]
    account(one, "enable", "dora/ñ")
    assert not is_valid(two, token)
    token = log_in(two, "dora/ñ", "another one").json()["token"]
    assert one.request("DELETE", path).status_code == 204
    wait_until(lambda: not is_valid(two, token), "the removal arrives")
    assert_problem(one.request("DELETE", path), 404, "not_found")


def test_changing_ones_own_password(nodes):
    one, two = nodes
    token = new_user(one, "pia")

    def change(current, password):
        return as_user(one, token, "PUT", "/account/password", json={"current_password": current, "password": password})

    assert_problem(change("not this one", "a new password"), 403, "forbidden")
    assert_problem(change(PASSWORD, "short"), 400, "invalid_argument")
    renewed = change(PASSWORD, "a new password").json()["token"]
    wait_until(lambda: is_valid(two, renewed) and not is_valid(two, token), "the change arrives")
    assert log_in(two, "pia", PASSWORD).status_code == 401
    assert log_in(two, "pia", "a new password").status_code == 201


def test_listing_and_ending_sessions(nodes):
    one, two = nodes
    token, other = new_user(one, "sam"), new_user(one, "sue")
    phone, tablet = [
        requests.post(
            f"{one.url}/api/v1/session",
            json={"user": "sam", "password": PASSWORD},
            timeout=60,
            headers={"User-Agent": agent},
        ).json()["token"]
        for agent in ("Phone \xff<b>", "Tablet")
    ]
    sessions = as_user(one, token, "GET", "/sessions").json()["items"]
    assert sorted(session["current"] for session in sessions) == [False, False, True]
    phone_id = next(session["id"] for session in sessions if session["client"] == "Phone <b>")
    assert_problem(as_user(one, other, "GET", "/sessions?user=sam"), 403, "forbidden")
    assert_problem(as_user(one, other, "DELETE", f"/sessions/{phone_id}"), 404, "not_found")

    assert as_user(one, token, "DELETE", f"/sessions/{phone_id}").status_code == 204
    wait_until(lambda: not is_valid(two, phone), "the session ends")
    assert is_valid(two, tablet) and not is_valid(two, phone.upper())
    assert as_user(one, token, "DELETE", "/sessions").status_code == 204
    wait_until(lambda: not is_valid(two, tablet), "the other sessions end")
    assert len(account(one, "session", "list", "sam")["sessions"]) == 1
    assert account(one, "session", "end", "sam")["ended"] == 1
    assert not is_valid(two, token) and is_valid(two, other)


def test_managing_app_passwords(nodes):
    one, two = nodes
    token, other = new_user(one, "abe"), new_user(one, "abel")
    phone = account(one, "app-password", "add", "abe", "--label", "phone")
    car = as_user(two, token, "POST", "/app-passwords", json={"label": "car"}).json()
    assert len(phone["password"]) == 26 and phone["password"] != car["password"]
    listed = as_user(two, token, "GET", "/app-passwords")
    assert [item["label"] for item in listed.json()["items"]] == ["phone", "car"] and car["password"] not in listed.text
    assert as_user(two, other, "GET", "/app-passwords").json()["items"] == []
    assert_problem(as_user(two, other, "DELETE", f"/app-passwords/{car['id']}"), 404, "not_found")
    assert_problem(as_user(two, other, "GET", "/app-passwords?user=abe"), 403, "forbidden")
    assert_problem(as_user(two, token, "POST", "/app-passwords", json={"label": "car"}), 409, "conflict")
    for label in ("", "x" * 65, "a\x1b[2J", 5):
        assert_problem(as_user(two, token, "POST", "/app-passwords", json={"label": label}), 400, "invalid_argument")
    assert as_user(two, token, "DELETE", f"/app-passwords/{car['id']}").status_code == 204
    account(two, "app-password", "remove", "abe", "--label", "phone")
    assert account(one, "app-password", "list", "abe") == {"app_passwords": []}


def test_apps_sign_in_until_revoked(nodes):
    one, two = nodes
    new_user(one, "ava")
    created = account(one, "app-password", "add", "ava", "--label", "phone")
    secret = created["password"]
    digest = hashlib.md5(f"{secret}salt".encode()).hexdigest()
    for credentials in ({"p": secret}, {"t": digest, "s": "salt"}, {"t": digest.upper(), "s": "salt"}):
        assert subsonic_ping(two, u="ava", **credentials)["status"] == "ok"
    assert subsonic_ping(two, u="ava", t=digest, s="pepper")["status"] == "failed"
    assert "This is your account password" in subsonic_ping(two, u="ava", p=PASSWORD)["error"]["message"]
    account(one, "disable", "ava")
    assert not app_works(two, secret)
    account(one, "enable", "ava")
    assert app_works(two, secret)
    account(one, "app-password", "remove", "ava", created["id"])
    assert not app_works(two, secret)


def test_an_invitation_creates_one_account(nodes):
    one, two = nodes
    invitation = one.request("POST", "/invitations", json={"role": "uploader", "label": "Ivy", "days": 3}).json()
    code = invitation["code"]
    assert invitation["url"] == f"{one.url}/#invite={code}"
    assert requests.post(f"{one.url}/api/v1/signup/check", json={"code": code}, timeout=60).json()["role"] == "uploader"
    if two is not one:
        assert_problem(sign_up(two, code, "ivy"), 404, "not_found")
    assert_problem(sign_up(one, code, "Admin"), 409, "conflict")
    assert_problem(sign_up(one, code, "ivy", "short"), 400, "invalid_argument")
    with ThreadPoolExecutor(4) as pool:
        answers = sorted(
            pool.map(lambda i: sign_up(one, code, f"ivy{i}"), range(4)), key=lambda answer: answer.status_code
        )
    assert [answer.status_code for answer in answers] == [201, 404, 404, 404]
    wait_until(
        lambda: as_user(two, answers[0].json()["token"], "GET", "/session").json().get("role") == "uploader",
        "the user arrives",
    )
    assert_problem(one.request("POST", "/invitations", json={"days": 31}), 400, "invalid_argument")


def test_an_invitation_ends_when_revoked_or_with_its_creator(nodes):
    one, _ = nodes
    revoked = account(one, "invite", "--label", "Rex")
    assert [item["label"] for item in account(one, "invitation", "list")["invitations"]] == ["Rex"]
    account(one, "invitation", "revoke", revoked["id"])
    orphan = as_user(one, new_user(one, "boss", "admin"), "POST", "/invitations", json={"role": "admin"}).json()
    account(one, "remove", "boss")
    for invitation in (revoked, orphan):
        assert_problem(sign_up(one, invitation["code"], "rex"), 404, "not_found")


def test_inviting_a_node(nodes, new_node):
    one, two = nodes
    answer = one.request("POST", "/network/invitations", json={"hours": 1})
    if one is two:
        assert_problem(answer, 409, "conflict")
        return
    assert answer.status_code == 201, answer.text
    joiner = new_node("--rpc", "127.0.0.1:0", "--join", answer.json()["token"])
    assert answer.json()["token"] in answer.json()["command"]
    assert account(joiner, "list") == account(one, "list")


def test_accounts_survive_a_crash_and_becoming_a_cluster(new_node):
    node = new_node()
    token = new_user(node, "ana")
    new_user(node, "off")
    account(node, "disable", "off")
    secret = account(node, "app-password", "add", "ana", "--label", "phone")["password"]
    code = account(node, "invite")["code"]
    node.kill()
    node = Cluster(new_node).add(data=node.data)
    assert is_valid(node, token) and app_works(node, secret)
    assert log_in(node, "off", PASSWORD).status_code == 403
    assert sign_up(node, code, "bea").status_code == 201
    assert secret.encode() not in (node.data / "cluster-document").read_bytes()


@pytest.mark.timeout(240)
def test_a_login_works_on_a_node_that_has_not_heard_of_it(new_node):
    one, two = Cluster(new_node).grow(2, through_a_way=True)
    account(one, "add", "ana", password=PASSWORD)
    with Partition([one], [two]):
        token = log_in(one, "ana", PASSWORD).json()["token"]
        assert account(two, "session", "list", "ana")["sessions"] == []
        assert is_valid(two, token)
        assert as_user(two, token, "DELETE", "/session").status_code == 204
        assert not is_valid(two, token)
    wait_until(lambda: not is_valid(one, token), "the logout arrives", 120)


def test_a_login_does_not_rewrite_the_cluster_document(new_node):
    one, two = Cluster(new_node).grow(2)
    account(one, "add", "ana", password=PASSWORD)
    tokens = []

    def documents():
        return [(node.data / "cluster-document").read_bytes() for node in (one, two)]

    def login_leaves_documents():  # a new cluster still writes other things now and then
        before = documents()
        tokens.append(log_in(one, "ana", PASSWORD).json()["token"])
        wait_until(
            lambda: len(account(two, "session", "list", "ana")["sessions"]) == len(tokens), "the session arrives"
        )
        return documents() == before

    assert any(login_leaves_documents() for _ in range(10))
    one.kill()
    two.kill()
    assert len(account(two.start(), "session", "list", "ana")["sessions"]) == len(tokens)


@pytest.mark.timeout(600)
def test_app_passwords_outlive_key_rotations(new_node):
    cluster = Cluster(new_node)
    first = cluster.add()
    secret = account(first, "app-password", "add", "admin", "--label", "phone")["password"]
    for _ in range(5):  # the key ring holds four
        leaving = cluster.add()
        assert app_works(leaving, secret)
        leaving.stop()
        removal = at_node(first, "cluster", "remove", leaving.name, "--json", "--yes")
        assert json.loads(removal.stdout)["name"] == leaving.name
    assert app_works(first, secret)
