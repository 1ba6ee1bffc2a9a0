# SPDX-License-Identifier: AGPL-3.0-or-later
"""docs/reference/metrics.md lists exactly a node's metrics, with their types and labels.

Dashboards depend on them, so a listed name stays.
"""
import re

from cluster import Cluster
from kadenza import REPOSITORY, wait_until

ONLY_WITH_HTTPS = "kadenza_tls_certificate_expiry_timestamp_seconds"
ONLY_WITH_DOMAIN = "kadenza_domain_certificate_expiry_timestamp_seconds"
ONLY_WITH_PROBLEMS = {"kadenza_problem_since_timestamp_seconds": ("gauge", {"id", "severity"})}
REFERENCE = (REPOSITORY / "docs/reference/metrics.md").read_text()
ROWS = re.findall(r"^\| `(\w+)` \| (\w+) \|([^|]*)\| \w.* \|$", REFERENCE, re.MULTILINE)
DOCUMENTED = {name: (kind, set(re.findall(r"`(\w+)`", labels))) for name, kind, labels in ROWS}


def test_the_reference_matches_a_node(new_node, next_tune, tmp_path):
    cluster = Cluster(new_node)
    node = cluster.add("--folder", tmp_path / "Music")
    node.stored(next_tune())
    node.json("/health")
    wait_until(lambda: "kadenza_health_" in node.get("/metrics").text, "the health check has run")
    text = node.get("/metrics").text
    cluster.close()

    def labels(name):
        series = re.findall(rf"^{name}(?:_count)?\{{(.*)\}} ", text, re.MULTILINE)
        return set(re.findall(r'(\w+)="', "".join(series)))

    served = {name: (kind, labels(name)) for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.MULTILINE)}
    assert served | ONLY_WITH_PROBLEMS | {ONLY_WITH_HTTPS: ("gauge", set()),
                                          ONLY_WITH_DOMAIN: ("gauge", set())} == DOCUMENTED
    assert set(re.findall(r"^# HELP (\w+) \S", text, re.MULTILINE)) == served.keys()


def test_the_source_and_the_alerts_name_only_documented_metrics():
    source = "".join(file.read_text() for file in (REPOSITORY / "src/views").glob("*.cpp"))
    alerts = "".join(file.read_text() for file in (REPOSITORY / "packaging").rglob("alerts.yml"))
    named = set(re.findall(r"\bkadenza_\w*[a-z]\b", source + alerts + REFERENCE))
    assert all(name in source for name in (ONLY_WITH_HTTPS, ONLY_WITH_DOMAIN, *ONLY_WITH_PROBLEMS))
    assert {name.removesuffix("_bucket") for name in named} <= DOCUMENTED.keys()
