# SPDX-License-Identifier: AGPL-3.0-or-later
"""Neither a removed friend nor a restored backup lets anybody back in."""
import shutil

import pytest
from cluster import Cluster, id_of, invite, wait_held
from kadenza import wait_until
from listening import PASSWORD, User
from machines import members_report, operate, refusal
from retention.world import Refused, control, wait_for_none
from subsonic import new_app
from test_account import account
from test_holds import back_up, check_restore, scan, upload
from test_joining import empty_trash, remove, single, wait_playing


@pytest.fixture
def cluster(new_node):
    return Cluster(new_node)


def sign_in(node, code):
    return User(node).request("POST", "/session", json={"code": code})


def browser_on(node):
    return User(node, sign_in(node, account(node, "link")["code"]).json()["token"])


def is_signed_in(user, node):
    return User(node, user.token).request("GET", "/session").ok


def sign_up(node, invitation, name):
    return User(node).request("POST", "/signup", json={"code": invitation["code"], "user": name, "password": PASSWORD})


def test_a_removal_ends_the_sessions_of_that_host_even_those_it_has_not_heard_of(cluster):
    home, friend, third = cluster.grow(3)
    ours, known = browser_on(home), browser_on(friend).at(home)
    for node in (home, third):
        wait_until(lambda: len(account(node, "session", "list", "admin")["sessions"]) == 2, "both sessions have spread")
    home.stop()
    unknown = browser_on(friend)
    wait_until(lambda: len(account(third, "session", "list", "admin")["sessions"]) == 3, "the third node knows it")
    friend.stop()
    third.stop()
    said = operate(home.start(), "cluster", "remove", friend.name, "--yes").stdout
    assert f"kadenza cluster remove {id_of(friend)} --untrusted" in said and "accounts: admin" in said
    assert not is_signed_in(known, home)
    third.start()
    for node in (third, home):
        wait_until(lambda: not is_signed_in(unknown, node) and not is_signed_in(known, node), "his sessions end")
        assert is_signed_in(ours, node)


@pytest.mark.parametrize("afterwards", [False, True])
def test_an_untrusted_friend_keeps_nothing_that_he_made_elsewhere(cluster, afterwards):
    home, friend = cluster.grow(2)
    his = browser_on(friend).at(home)
    invitation = his.do("POST", "/invitations", {"role": "admin"})
    token = his.do("POST", "/network/invitations", {"hours": 1})["token"]
    session, code, app = browser_on(home), account(home, "link")["code"], new_app(home, "ana")
    if afterwards:
        operate(home, "cluster", "remove", friend.name, "--yes")
        app.ping()
    operate(home, "cluster", "remove", id_of(friend), "--yes", "--untrusted")

    assert not is_signed_in(his, home) and not is_signed_in(session, home)
    assert sign_in(home, code).status_code == 401 and app.error("ping")
    assert sign_up(home, invitation, "mallory").status_code == 404
    assert "used or revoked" in refusal(cluster.add(token=token, start=False))
    assert is_signed_in(browser_on(home), home) and sign_up(home, account(home, "invite"), "ben").ok
    cluster.add()


def test_a_restored_backup_revives_no_invitation_or_join_token(cluster, tmp_path):
    home, friend = cluster.grow(2)
    used, revoked, still_open = (account(home, "invite", "--role", "admin") for _ in range(3))
    token = invite(home)
    home.stop()
    shutil.copytree(home.data, tmp_path / "backup")
    home.start()
    cluster.wait_complete()
    assert sign_up(home, used, "ana").ok
    account(home, "invitation", "revoke", revoked["id"])
    cluster.add(token=token)
    wait_until(lambda: len(members_report(friend)["members"]) == 3, "the friend has heard of it")
    home.stop()
    shutil.rmtree(home.data)
    shutil.copytree(tmp_path / "backup", home.data)
    home.start()

    assert [sign_up(home, one, "mallory").status_code for one in (used, revoked)] == [404, 404]
    assert "used or revoked" in refusal(cluster.add(token=token, start=False))
    assert sign_up(home, still_open, "ben").ok


def test_two_nodes_that_removed_each_other_reunite(cluster, next_tune):
    home, friend = cluster.grow(2)
    friend.stop()
    operate(home, "cluster", "remove", friend.name, "--yes")
    hers = home.stored(next_tune())
    home.stop()
    operate(friend.start(), "cluster", "remove", home.name, "--yes")
    his = friend.stored(next_tune())
    friend.stop()
    home.start()
    assert len(members_report(friend.start())["members"]) == 1, "the token of the first start undoes nothing"
    friend.stop()

    friend.options[-1] = invite(home)
    friend.start()
    del friend.id
    cluster.wait_complete()
    wait_held(home, his, 90)
    wait_held(friend, hers, 90)


def detach(world, node):
    wait_for_none(lambda: not control(node, "detach"), "it has heard of its removal")
    assert "Restart the node" in operate(node, "cluster", "detach").stdout
    world.stop(node)
    world.start(node)


@pytest.mark.timeout(900)
def test_a_removed_friend_continues_alone_and_a_reunion_loses_no_song(world):
    home, friend = world.join(), world.join()
    folders = {home: single("Hers", 10), friend: single("His", 20)}
    sent, given, later = single("Sent", 30), single("Given", 40), single("Later", 50)
    upload(home, sent | given)
    for node, files in folders.items():
        back_up(node, files)
    app = new_app(friend, "ben")
    app.createPlaylist(name="Together")
    with pytest.raises(Refused, match="still a member"):
        control(friend, "detach")
    operate(home, "cluster", "remove", friend.name, "--yes")
    detach(world, friend)

    upload(friend, later)
    app.createPlaylist(name="Alone")
    for node, other, unwanted in ((home, friend, ("His", "Given")), (friend, home, ("Hers", "Sent"))):
        assert [member["name"] for member in members_report(node)["members"]] == [node.name]
        remove(node, *unwanted)
        control(node, "folder.remove", folder=other.disk.id, forget=True)
        empty_trash(node)

    world.stop(friend)
    friend.options[-1] = invite(home)
    del friend.id
    world.start(friend)
    world.connect()
    for days in (0, 33):
        if days:
            world.pass_days(days)
        wait_playing(world, [*folders.values(), sent, given, later])
        for node, files in folders.items():
            back_up(node, {})
            check_restore(world, *world.others(node), node, files)
    assert sorted(one["name"] for one in app.getPlaylists()["playlists"]["playlist"]) == ["Alone", "Together"]


@pytest.mark.timeout(900)
def test_a_removed_laptop_takes_its_library_to_another_cluster(world):
    home, laptop = world.join(), world.join("--no-replicas")
    his = single("His", 10)
    scan(laptop, his)
    app = new_app(laptop, "ben")
    operate(home, "cluster", "remove", laptop.name, "--yes")
    laptop.options.remove("--no-replicas")
    detach(world, laptop)
    assert invite(laptop)
    for node in (home, laptop):
        world.stop(node)
    world.nodes.clear()
    laptop.options[-1] = invite(world.join())
    world.nodes.append(laptop)
    world.start(laptop)
    wait_playing(world, [his])
    app.ping()


def test_a_drained_node_has_no_personal_data_to_warn_of(cluster):
    home, friend = cluster.grow(2)
    User(friend, friend.token).new_playlist("Diary")
    operate(friend, "node", "drain")
    try:
        control(home, "remove", node=friend.name)
    except Refused as risk:  # it may have stopped already, which leaves no majority
        assert "personal data" not in str(risk)
