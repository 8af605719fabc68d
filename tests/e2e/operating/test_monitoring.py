# SPDX-License-Identifier: Apache-2.0
"""The alerts and the dashboard, with a Prometheus that scrapes real meshes as the manual says."""

import json
import re
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness import tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.postgresql.shared import Database, Pair
from harness.programs import Daemon, Programs
from harness.tlog.witness import Witness
from harness.tlog.witnessed import witness_args
from harness.tools.packages import succeed
from harness.tools.prometheus import Prometheus, program, start_prometheus
from harness.tools.s3 import Bucket
from harness.wait import eventually
from manual import pages

PAGE = "docs/operating/monitoring.md"
MANUAL = (pages.ROOT / PAGE).read_text(encoding="utf-8")
METRICS = (pages.ROOT / "docs/reference/operating/metrics.md").read_text(encoding="utf-8")
FOLDER = pages.ROOT / "deploy/monitoring"
RULES = {rule["alert"]: rule
         for group in yaml.safe_load((FOLDER / "alerts.yml").read_text())["groups"]
         for rule in group["rules"]}
DASHBOARD = json.loads((FOLDER / "dashboard.json").read_text())
SELECTOR = re.compile(r"\b(?:up|vcp_\w+|process_\w+)\b(?:{[^}]*})?")


def configuration(meshes: dict[str, list[Daemon]]) -> dict[str, Any]:
    """Returns the manual's configuration with a job for each mesh, whose leader comes first."""
    [text] = [block.text for block in pages.blocks(PAGE) if block.language == "yaml"]
    text = text.replace("/usr/share/vcpd/monitoring", str(FOLDER))
    jobs = []
    for name, daemons in meshes.items():
        [job] = yaml.safe_load(text)["scrape_configs"]
        token = daemons[0].token("reader", "monitoring")
        job["authorization"]["credentials_file"] = str(daemons[0].token_file(token))
        job["static_configs"][0]["targets"] = [f"{each.host}:{each.port}" for each in daemons]
        if daemons[0].ca_file:
            job |= {"scheme": "https", "tls_config": {"ca_file": str(daemons[0].ca_file)}}
        jobs.append(job | {"job_name": name, "scrape_interval": "1s"})
    return {**yaml.safe_load(text), "scrape_configs": jobs, "global": {"evaluation_interval": "1s"}}


def selectors(expression: str) -> Iterator[str]:
    """Yields the selectors of a query. One that lists values of a label is split into one each."""
    for selector in SELECTOR.findall(expression):
        if choice := re.search(r'=~"([\w|]+)"', selector):
            yield from (selector.replace(choice[1], value) for value in choice[1].split("|"))
        else:
            yield selector


def queries(panel: dict[str, Any], job: str) -> Iterator[str]:
    """Yields the queries of a panel as Grafana sends them."""
    for target in panel["targets"]:
        yield re.sub(r"\$__(rate_interval|range)", "1h", target["expr"]).replace("$job", job)


@pytest.fixture(scope="module")
def pair(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pair]:
    """A mesh with a standby and a witness."""
    with ExitStack() as stack:
        database = Database()
        stack.callback(database.end)
        witness = Witness("witness.example/w")
        stack.callback(witness.end)
        made = Pair(programs, tmp_path_factory.mktemp("pair"), database,
                    args=witness_args(witness.setting))
        for daemon in (made.leader, made.other):
            stack.callback(programs.end, daemon)
        yield made


@pytest.fixture(scope="module")
def prometheus(
    server: Daemon, pair: Pair, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Prometheus]:
    """Scrapes two meshes. Each has a failed task, and only `server` has one that is stuck."""
    meshes = {"vcp": [server], "vcp-pair": [pair.leader, pair.other]}
    with start_prometheus(tmp_path_factory.mktemp("prometheus"), configuration(meshes)) as started:
        started.wait_for("sum(up) == 3")
        tasks.park(server.submitter())
        for daemon, reason in [(server, "node_error"), (pair.leader, "timeout")]:
            node = FakeNode(daemon, "faulty")
            ok(node.result(node.leased(daemon.submitter(), max_retries=0), status=reason))
        yield started


def test_each_alert_fires_and_stays_quiet_as_its_cases_say() -> None:
    succeed(program("promtool"), "test", "rules", FOLDER / "alerts_test.yml")
    cases = yaml.safe_load((FOLDER / "alerts_test.yml").read_text())["tests"]
    assert [case["name"] for case in cases] == list(RULES)
    for case in cases:
        [check] = case["promql_expr_test"]
        assert f'alertname="{case["name"]}"' in check["expr"]
        assert "quiet" in str(case["input_series"])
        assert check["exp_samples"]
        quoted = re.findall(r"\$labels\.(\w+)", str(RULES[case["name"]]["annotations"]))
        for fired in check["exp_samples"]:
            assert "quiet" not in fired["labels"]
            assert all(f"{label}=" in fired["labels"] for label in quoted), case["name"]


def test_each_alert_links_to_its_section_of_the_manual() -> None:
    assert re.findall(r"^### (.*)", MANUAL, re.MULTILINE) == list(RULES)
    for name, rule in RULES.items():
        assert rule["annotations"]["runbook_url"] == (
            f"file:///usr/share/doc/vcpd/{PAGE.removeprefix('docs/')}#{name.lower()}")


def test_every_metric_of_the_rules_and_the_manual_has_data(prometheus: Prometheus) -> None:
    for name in RULES.keys() - {"VcpBucketDown"}:
        for selector in selectors(RULES[name]["expr"]):
            prometheus.wait_for(selector)
    for name in re.findall(r"`(vcp_\w+)`", MANUAL + METRICS):
        prometheus.wait_for(f"{name} or {name}_count")


@pytest.mark.parametrize("job", ["vcp", "vcp-pair"])
def test_every_query_of_the_dashboard_has_data_of_a_mesh(prometheus: Prometheus, job: str) -> None:
    for panel in DASHBOARD["panels"]:
        for query in queries(panel, job):
            prometheus.wait_for(query)
            for selector in selectors(query):
                assert f'job="{job}"' in selector
                prometheus.wait_for(selector)


def test_the_dashboard_offers_each_mesh(prometheus: Prometheus) -> None:
    [(selector, label)] = re.findall(r"label_values\((.*), (\w+)\)",
                                     DASHBOARD["templating"]["list"][1]["query"])
    assert prometheus.get(f"label/{label}/values", **{"match[]": selector}) == ["vcp", "vcp-pair"]


def test_a_fault_shows_only_in_its_own_mesh(prometheus: Prometheus) -> None:
    def summaries() -> list[str]:
        return [alert["annotations"]["summary"] for alert in prometheus.get("alerts")["alerts"]
                if alert["labels"]["alertname"] == "VcpNodesFailTasks"]

    assert eventually(summaries, "an alert", 60) == ["Tasks of vcp have failed with node_error."]
    [stuck] = [panel for panel in DASHBOARD["panels"] if "no node can run" in panel["title"]]
    for job, count in [("vcp", 1), ("vcp-pair", 0)]:
        prometheus.wait_for(f"{next(queries(stuck, job))} == {count}")


def test_a_takeover_is_no_outage_but_losing_both_coordinators_is(
    prometheus: Prometheus, pair: Pair
) -> None:
    down = 'ALERTS{alertname="VcpMeshDown", job="vcp-pair"}'
    pair.leader.terminate()
    pair.taken_over()
    prometheus.wait_for(f'ALERTS{{alertname="VcpStandbyUnready"}} unless on (job) {down}')
    pair.leader.terminate()
    prometheus.wait_for(down)
    prometheus.wait_for(f"({next(queries(DASHBOARD['panels'][0], 'vcp-pair'))}) == 0")
    [group] = prometheus.get("rules")["groups"]
    assert {rule["health"] for rule in group["rules"]} == {"ok"}

    pair.leader.start()
    prometheus.wait_for(f"absent({down})")


def test_a_mesh_with_automatic_tls_reports_its_bucket(
    start_daemon: Any, bucket: Bucket, tmp_path: Path
) -> None:
    daemon = start_daemon(args=["--auto-tls", "--content", bucket.url()], env=bucket.env())
    daemon.ca_file = daemon.data_dir / "authority.pem"
    with start_prometheus(tmp_path, configuration({"vcp": [daemon]})) as prometheus:
        [selector] = selectors(RULES["VcpBucketDown"]["expr"])
        prometheus.wait_for(f"{selector} == 1")
