# SPDX-License-Identifier: AGPL-3.0-or-later
"""`kadenza doctor` on healthy and broken nodes."""
import base64
import json
import subprocess

import pytest
from cluster import Cluster, at_node
from kadenza import wait_until
from machines import PASSWORD, first_node, next_node, operate


def findings(node, check=None, severity=None):
    ask = node.cli("doctor", "--json", "--data", node.data)
    found = json.loads(ask.stdout)["findings"]
    assert ask.returncode == any(one["severity"] == "error" for one in found)
    return [one["detail"] for one in found if check in (None, one["check"]) and severity in (None, one["severity"])]


@pytest.mark.parametrize("standalone", [False, True], ids=["cluster_of_one", "standalone"])
def test_a_healthy_node_has_no_errors(new_node, standalone):
    node = new_node(standalone=standalone)
    assert not findings(node, severity="error")
    checks = {one["check"] for one in node.json("/doctor")["findings"]}
    local = {"clock", "disk", "file_system", "notify", "sandbox"}
    assert checks == local if standalone else checks >= local | {"certificate", "issuer", "membership", "replication"}
    assert "OK       The media sandbox works." in at_node(node, "doctor").stdout
    assert "funciona" in node.cli("doctor", "--data", node.data, env={"LANGUAGE": "es"}).stdout


def test_a_dead_founder_leaves_issuers(new_node, next_tune):
    cluster = Cluster(new_node)
    first, second, third = cluster.grow(3)
    assert len(findings(second, "path", "ok")) == 2
    assert findings(second, "certificate", "ok") and findings(second, "version", "ok")

    song = cluster.upload(second, [next_tune()])[0][0]
    first.kill()
    wait_until(lambda: findings(third, "issuer", "ok"), "the others are issuers")
    assert [detail.split(".")[0] for detail in findings(second, "path", "warning")] == ["node0 does not respond"]
    assert second.audio(song["id"]).ok


def test_a_cluster_with_fewer_nodes_than_replicas(new_node, next_tune):
    cluster = Cluster(new_node)
    first = cluster.add()
    first.stored(next_tune())
    wait_until(lambda: findings(first, "replication", "ok"), "one node is healthy")
    second = cluster.grow(2)[1]
    wait_until(lambda: "store songs: 2" in "".join(findings(first, "replication", "ok")), "two nodes are healthy")
    second.stop()
    assert "fewer than 2 copies: 1" in findings(first, "replication", "warning")[0]


def test_more_replicas_than_the_default_need_their_nodes(new_node):
    node = Cluster(new_node).add("--replicas", "4", "--write-quorum", "3")
    assert "Add nodes, or lower the replicas" in findings(node, "replication", "warning")[0]


def test_what_a_node_always_refuses_is_logged_once_and_reported(new_node):
    writer, reader = Cluster(new_node).grow(2)
    key, newer_format = (base64.b64encode(raw).decode() for raw in (b"k" * 32, b"\x08\x02"))
    row = {"id": key, "audio": key, "title": "Opera", "artist": "Ana", "format": 2, "parser_version": 3,
           "first_stored_ms": 1, "size": 5 << 30}
    offers = {"Catalogue.PutRows": {"rows": [row]}, "Documents.Merge": {"id": key, "state": newer_format},
              "Cluster.Exchange": {"state": newer_format}}
    for method, request in 2 * list(offers.items()):
        at_node(writer, "rpc", reader.name, method, json.dumps(request))
    members, song, document = found = findings(reader, "replication", "error")
    assert "4294967296 bytes" in song and "version is unknown" in members and "version is unknown" in document
    assert [reader.log().count(detail) for detail in found] == [1, 1, 1]


def test_an_expiring_certificate_and_a_nearly_used_capacity(new_node, next_tune, tmp_path):
    key, certificate = tmp_path / "key.pem", tmp_path / "cert.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "4", "-subj", "/CN=localhost", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    tune = next_tune()
    node = new_node("--tls-cert", certificate, "--tls-key", key, "--capacity", len(tune) + 100)
    node.stored(tune)
    assert "expires in 3 days" in findings(node, "certificate", "warning")[0]
    assert any("--capacity" in detail for detail in findings(node, "disk", "warning"))


def test_clock_skew_and_a_certificate_that_no_issuer_renews(hosts):
    lan = hosts.lan()
    machines = [hosts.host(lan), hosts.host(lan)]
    machines[1].set_clock(0)
    first = first_node(machines[0]).start()
    second = next_node(machines[1], first)
    second.options.append("--no-replicas")
    second.start()
    second.host.set_clock(600)
    operate(second, "account", "add", "ana", "--password-stdin", input=PASSWORD)
    assert "NTP" in wait_until(lambda: findings(first, "clock", "warning"), "the skew is found")[0]

    first.stop()
    second.host.set_clock(300 * 86400)
    assert any("was not renewed" in detail for detail in findings(second, "certificate", "warning"))
    assert "Start host0" in findings(second, "issuer", "error")[0]
    refused = second.cli("cluster", "invite", "--data", second.data)
    assert refused.returncode == 4 and "host0" in refused.stderr
