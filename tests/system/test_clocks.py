# SPDX-License-Identifier: AGPL-3.0-or-later
"""Hosts whose clocks are wrong, and later corrected."""
import json
import subprocess
import time

from kadenza import BINARY, wait_until
from machines import (PASSWORD, check_shared, first_node, form_cluster, logs_in, next_node, operate, root_of, trusts,
                      wait_connected, warnings)


def boot_in_1970(host):
    host.set_clock(86400 - time.time())


def test_changes_made_during_and_after_a_skew_reach_every_node(hosts, next_tune):
    lan = hosts.lan()
    machines = [hosts.host(lan), hosts.host(lan)]
    machines[1].set_clock(0)
    first, skewed = form_cluster(machines)
    operate(first, "account", "add", "leaver", "--password-stdin", input=PASSWORD)

    skewed.host.set_clock(600)
    operate(skewed, "account", "add", "early", "--password-stdin", input=PASSWORD)
    assert "host1" in wait_until(lambda: warnings(first, "clock_skew"), "the skew is reported")[0]
    wait_until(lambda: "The clock of host0 differs" in skewed.log(), "the skew is logged")
    upload = skewed.upload(next_tune())
    assert upload.ok or "clock" in upload.json()["detail"], upload.text

    skewed.host.set_clock(0)
    assert operate(skewed, "account", "remove", "leaver").stderr == ""
    assert not logs_in(first, "leaver")
    operate(first, "account", "password", "early", "--password-stdin", input="another password")
    assert logs_in(skewed, "early", "another password")
    wait_until(lambda: not warnings(first, "clock_skew"), "the warning ends")
    check_shared([first, skewed], next_tune)

    skewed.stop()
    assert "has not reached host1" in operate(first, "account", "remove", "early").stderr
    added = operate(first, "account", "add", "late", "--password-stdin", "--json", input=PASSWORD)
    assert [member["name"] for member in json.loads(added.stdout)["unreached"]] == ["host1"]


def test_an_issuer_that_boots_in_1970_issues_nothing_and_recovers(hosts, next_tune):
    lan = hosts.lan()
    first = first_node(hosts.host(lan)).start()
    first.stop()
    issued = {name: (first.data / name).read_bytes() for name in ("https.pem", "membership", "web-authority.key")}
    boot_in_1970(first.host)
    first.start()
    invitation = first.cli("cluster", "invite", "--data", first.data)
    assert invitation.returncode != 0 and "1970" in invitation.stderr
    assert issued == {name: (first.data / name).read_bytes() for name in issued}

    first.host.set_clock(0)
    nodes = [first, next_node(hosts.host(lan), first).start()]
    wait_connected(nodes)
    check_shared(nodes, next_tune)


def test_a_new_cluster_waits_for_the_clock(hosts):
    lan = hosts.lan()
    host = hosts.host(lan)
    boot_in_1970(host)
    first = first_node(host).launch()
    wait_until(lambda: "waiting until the clock is set" in first.log(), "it says why it waits")
    assert not (first.data / "authority.key").exists()
    host.set_clock(0)
    wait_until(first.is_ready, "it starts", 60)
    second = next_node(hosts.host(lan), first).start()
    assert trusts(second.host, root_of(second), host.addresses[0])


def test_certificates_issued_in_the_future_are_replaced(hosts):
    lan = hosts.lan()
    host = hosts.host(lan)
    first = first_node(host).start()
    root = root_of(first)
    first.stop()
    host.set_clock(2 * 365 * 86400)
    first.start()
    assert not trusts(host, root, host.addresses[0])
    host.set_clock(0)
    wait_until(lambda: trusts(host, root, host.addresses[0]), "HTTPS recovers", 60)
    wait_connected([first, next_node(hosts.host(lan), first).start()])


def test_timed_waits_can_follow_the_monotonic_clock():
    """Without this function, std::condition_variable waits by the wall clock. A test cannot set the kernel's."""
    assert b"pthread_cond_clockwait" in subprocess.check_output(["nm", "--dynamic", "--undefined-only", BINARY])
