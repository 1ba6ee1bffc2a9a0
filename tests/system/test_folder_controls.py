# SPDX-License-Identifier: AGPL-3.0-or-later
"""What a folder's owner can do on the safety page."""
import json

from kadenza import assert_problem, wait_until
from retention.world import control
from test_account import as_user, log_in
from test_folders import folder, write_album
from test_holds import album, scan
from test_restore_test import pair  # noqa: F401


def run_restore_test(node):
    path = f"/folders/{node.disk.id}"
    started = node.request("POST", f"{path}/verify").json()
    assert started["testing"] and "test" not in started
    return wait_until(lambda: node.json(f"{path}/controls").get("test"), "the test ends")


def test_only_the_owner_acts_and_only_on_the_folders_node(world, pair):  # noqa: F811
    ana, bob = pair
    path = f"/folders/{ana.disk.id}"
    assert ana.request("POST", "/users", json={"user": "bob", "password": "a long password", "role": "admin"}).ok
    other = log_in(ana, "bob", "a long password").json()["token"]
    for method, route, body in [("POST", "verify", None), ("PATCH", "controls", {"paused": False}),
                                ("PATCH", "controls", {"browsable": True})]:
        assert_problem(as_user(ana, other, method, f"{path}/{route}", json=body), 403, "forbidden")
        assert_problem(bob.request(method, f"{path}/{route}", json=body), 404, "not_found")
    for body in [{}, [], {"paused": True, "browsable": "yes"}]:
        assert ana.request("PATCH", f"{path}/controls", json=body).status_code == 400
    assert as_user(ana, other, "GET", f"{path}/controls").json() == {
        "can_change": False, "browsable": False, "paused": False, "testing": False}

    assert run_restore_test(ana)["result"] == "passed"
    assert ana.request("PATCH", f"{path}/controls", json={"paused": True}).json()["paused"]
    assert control(ana, "uplink")["paused"]
    scan(ana, album("Later", 10))
    assert run_restore_test(ana)["result"] == "incomplete"
    world.stop(bob)
    assert run_restore_test(ana)["result"] == "not_tested"


def test_making_a_folder_browsable_changes_no_other_option(world):
    ana = world.join()
    scan(ana, album("Tides", 0))
    assert run_restore_test(ana)["reason"]["message_id"] == "folder_backup_alone"
    world.stop(ana)
    registry = ana.data / "folders" / "folders.json"
    saved = json.loads(registry.read_text())
    saved["folders"][0]["companions"] = False  # as an older release left it
    registry.write_text(json.dumps(saved))
    world.start(ana)
    for browsable in (True, False):
        assert ana.request("PATCH", f"/folders/{ana.disk.id}/controls", json={"browsable": browsable}).ok
        assert folder(ana, "list")["folders"][0]["browsable"] == browsable
    assert json.loads(registry.read_text()) == saved


def test_an_admin_acts_for_an_owner_who_cannot_open_the_page(new_node, tmp_path):
    node, music = new_node(standalone=True), tmp_path / "Music"
    assert node.request("POST", "/users", json={"user": "cy", "password": "a long password", "role": "uploader"}).ok
    write_album(music, "One", 0, 1)
    folder(node, "add", music, "--owner", "cy")
    path = f"/folders/{folder(node, 'list')['folders'][0]['id']}"
    controls = node.request("PATCH", f"{path}/controls", json={"browsable": True}).json()
    assert controls["can_change"] and controls["browsable"] and not node.json(f"{path}/changes")["can_accept"]
    assert folder(node, "list")["folders"][0]["owner"] == "cy"
