# SPDX-License-Identifier: Apache-2.0
"""Every shipped way to run a daemon gives it the time that it needs to stop."""

import re
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml

from harness.programs import Programs
from manual.pages import ROOT

DEPLOY = ROOT / "deploy"


class Need(NamedTuple):
    """The seconds that a stop may take: a setting's default, and a fixed time after that."""

    setting: float
    afterwards: float


def number_in(text: str, pattern: str) -> int:
    [found] = re.findall(pattern, text, re.MULTILINE)
    return int(found)


@pytest.fixture(scope="module")
def needs(programs: Programs) -> dict[str, Need]:
    def default(program: str, flag: str) -> int:
        return number_in(programs.run(program, "--help").stdout.decode(), rf"^  {flag} .*=(\d+)")

    def constant(file: str, name: str) -> int:
        return number_in((ROOT / file).read_text(), rf"seconds {name}{{(\d+)}}")

    return {"vcpd": Need(default("vcpd", "--drain-timeout-ms") / 1000,
                         constant("src/server/daemon/lifecycle.cpp", "kStopTimeoutAfterDrain")),
            "vcp-node": Need(default("vcp-node", "--grace-sec"),
                             constant("include/vcp/model/node_defaults.hpp", "kHandOverTime"))}


def test_the_units(needs: dict[str, Need]) -> None:
    units = {unit.stem: unit.read_text() for unit in DEPLOY.rglob("*.service")}
    assert units.keys() == needs.keys()
    for daemon, unit in units.items():
        assert number_in(unit, r"^TimeoutStopSec=(\d+)$") > sum(needs[daemon]), daemon


def test_the_services_of_compose(needs: dict[str, Need]) -> None:
    services = yaml.safe_load((DEPLOY / "containers/compose.yaml").read_text())["services"]
    checked = set()
    for name, service in services.items():
        if "build" in service and "entrypoint" not in service:
            daemon = Path(service["build"]["dockerfile"]).stem
            assert number_in(service["stop_grace_period"], r"^(\d+)s$") > sum(needs[daemon]), name
            checked.add(daemon)
    assert checked == needs.keys()


@pytest.mark.parametrize(("daemon", "template", "per_second"),
                         [("vcpd", "coordinator.yaml", 1000), ("vcp-node", "nodes.yaml", 1)])
def test_the_chart(needs: dict[str, Need], daemon: str, template: str, per_second: int) -> None:
    text = (DEPLOY / "helm/ambient-vcp/templates" / template).read_text()
    [formula] = re.findall(r"terminationGracePeriodSeconds: (.*)", text)
    assert number_in(formula, r"\| default (\d+)") == needs[daemon].setting * per_second
    assert number_in(formula, r"^{{ add (\d+) ") > needs[daemon].afterwards


def test_the_commands_that_start_a_container(needs: dict[str, Need]) -> None:
    checked = set()
    for file in (ROOT / "README.md", *ROOT.glob("docs/**/*.md"), *DEPLOY.rglob("*.Dockerfile")):
        text = file.read_text().replace("\\\n", " ")
        for command in re.findall(r"(?:docker|podman) run [^`\n]*", text):
            daemon = command.split()[-1]
            if daemon in needs:
                assert number_in(command, r"--stop-timeout (\d+)") > sum(needs[daemon]), command
                checked.add((file.name, daemon))
    assert checked >= {(name, daemon) for daemon in needs
                       for name in ("coordinator.md", f"{daemon}.Dockerfile")}


def test_the_manual_states_the_times(needs: dict[str, Need]) -> None:
    page = (ROOT / "docs/reference/operating/coordinator.md").read_text()
    assert number_in(page, r"A stop therefore takes up to (\d+) s") == sum(needs["vcpd"])
    assert number_in(page, r"stop-a-node\) up to (\d+) s") == sum(needs["vcp-node"])
