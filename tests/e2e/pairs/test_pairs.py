# SPDX-License-Identifier: Apache-2.0
"""Tries every pair of features through the API, vcp and Python. Whatever way the work takes through
the mesh, its output, log and files must be those of `vcp run`. `--seed N` groups the pairs into
other cases."""

import itertools
import random
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from pair_clients import (
    PROGRAM,
    SET_SIZE,
    Outcome,
    Through,
    ThroughApi,
    ThroughPython,
    ThroughVcp,
    Vcp,
    Work,
    outcome_of_command,
)
from pair_features import (
    DESPITE_FAILURE,
    ENOUGH_GAS,
    FEATURES,
    OUT_OF_GAS,
    SETBACKS,
    Json,
    Options,
    cases_for_all_pairs,
    gas_limit,
    remote,
    variable,
)

from ambient_vcp import Mesh
from harness import tasks
from harness.expect import invalid, ok
from harness.programs import Daemon, NodeAgent, Programs
from harness.rest import Client
from harness.tools.packages import succeed

pytestmark = pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "features" not in metafunc.fixturenames:
        return
    seed = metafunc.config.getoption("--seed") or 0
    metafunc.parametrize("way, features", [
        pytest.param(way, case, id="-".join([way, *sorted(case)]))
        for way in ("api", "vcp", "python") for case in cases_for_all_pairs(f"{way} {seed}")])


@pytest.fixture(scope="module", autouse=True)
def workplace(server: Daemon, programs: Programs, vcp: Vcp,
              tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Starts enough nodes for a quorum of gangs, and enters the folder of the program."""
    folder = tmp_path_factory.mktemp("pairs")
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-s", Path(__file__).with_name("probe.c"),
            "-o", folder / PROGRAM)
    for name, size in (("small", 100), ("data", 5_000), ("large", 300_000)):
        (folder / name).write_bytes(random.Random(name).randbytes(size))
    (folder / "log.pub").write_bytes(server.anonymous.get("/log/key").body)
    written = outcome_of_command(vcp, "run", folder / PROGRAM, keeps_files=True).files
    for index, name in itertools.product(range(SET_SIZE), written):  # what a source set leaves
        (folder / f"from/{index}").mkdir(parents=True, exist_ok=True)
        (folder / f"from/{index}/{name}").write_bytes(written[name])
    nodes = [NodeAgent(programs, folder / name, server, node_id=name).start() for name in "abcd"]
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        yield
    for node in nodes:
        programs.end(node)


@pytest.fixture(scope="module")
def ways(server: Daemon, vcp: Vcp) -> Iterator[dict[str, Through]]:
    with Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        yield {"api": ThroughApi(server.admin), "vcp": ThroughVcp(vcp),
               "python": ThroughPython(mesh)}


def after(work: Work) -> Options:
    return remote(f"--after={work.id}", after=[work.id])


@dataclass
class Trial:
    """Takes one case through one client. It watches the mesh through the API."""

    features: set[str]
    client: Through
    api: Client
    vcp: Vcp

    def run(self, options: Options) -> None:
        # Work that comes after the gate cannot start until the gate is cancelled.
        gate = Work("tasks", tasks.park(self.api)["task_id"])
        source = None
        if self.features & {"file_from", "repaired_source"}:
            source = self.submit_source(gate)
            options += variable("BORROWED", "from/1/late") + remote(
                f"--file-from=from={source.id}", files=[{"path": "from", "from": source.id}])
        if self.features & {"cancelled", "next_stage"}:
            options += after(gate) + DESPITE_FAILURE
        work = self.submit(options)
        stage = self.submit_next_stage(work) if "next_stage" in self.features else None
        if "cancelled" in self.features:
            self.client.cancel(work)
            self.wait(work, "cancelled")
        ok(self.api.post(f"{gate.path}/cancel"))
        if stage:
            self.wait(stage, "cancelled" if self.features & SETBACKS else "completed")
        if self.features & SETBACKS:
            work = self.recover(self.whole(work), source)

        flags = [*options.local, *(["--file=from"] if source else [])]
        expected = outcome_of_command(self.vcp, "run", PROGRAM, *flags,
                                      keeps_files="out" in self.features)
        ended = self.check(work, expected)
        task = ended[-1]
        if "resume" in self.features:
            assert any(it["checkpoints"].get("resumed_from") for it in ended)
        if "replay" in self.features:
            given = [flag for flag in flags if flag.startswith("--file=")]
            replayed = self.vcp("receipts", "replay", task["task_id"], "--key=log.pub", *given)
            assert replayed.returncode == 0, replayed.stderr
        if "rerun" in self.features:
            again = self.client.retry(Work("tasks", task["task_id"]), Options())
            gas = self.check(Work("tasks", again), expected)[0]["result"]["gas_used"]
            assert gas == task["result"]["gas_used"]
        if "reuse" in self.features and not self.features & OUT_OF_GAS:
            assert all("reused_from" in it for it in self.check(self.submit(options), expected))

    def submit(self, options: Options) -> Work:
        kind = "sets" if "set" in self.features else "tasks"
        return Work(kind, self.client.submit(kind, options))

    def submit_source(self, gate: Work) -> Work:
        options = FEATURES["out"] + after(gate) + DESPITE_FAILURE
        source = Work("sets", self.client.submit("sets", options))
        if "repaired_source" in self.features:
            self.client.cancel(source)
        return source

    def whole(self, work: Work) -> Work:
        """Returns the run that a segment belongs to, and any other work as it is."""
        if work.kind == "sets" or "segments" not in self.features:
            return work
        return Work("sets", ok(self.api.get(work.path))["set_id"])

    def wait(self, work: Work, *statuses: str) -> Json:
        ended: Json = ok(self.api.get(f"{work.path}?wait=60", timeout=90))
        assert ended["status"] in statuses, ended.get("failure") or ended
        return ended

    def submit_next_stage(self, work: Work) -> Work:
        # Only vcp takes the id of a segment for that of its run.
        before = work if isinstance(self.client, ThroughVcp) else self.whole(work)
        return Work("tasks", self.client.submit("tasks", after(before)))

    def recover(self, work: Work, source: Work | None) -> Work:
        self.wait(work, "failed", "cancelled")
        if source and "repaired_source" in self.features:
            self.client.retry(source, Options())
            self.wait(source, "completed")
        changes = gas_limit(ENOUGH_GAS) if self.features & OUT_OF_GAS else Options()
        if "resume" in self.features:
            changes += remote("--resume", resume=True)
        return Work(work.kind, self.client.retry(work, changes))

    def check(self, work: Work, expected: Outcome) -> list[Json]:
        """Compares the result of each task with the expected one, and returns the tasks."""
        count = SET_SIZE if work.kind == "sets" and "set" in self.features else 1
        work = self.whole(work)
        ended = [self.wait(work, "completed")]
        if work.kind == "sets":
            members = self.api.items(f"{work.path}/tasks")
            ended = [it for it in members if it["result"]["exit_code"] != 75]
        assert len(ended) == count
        for task in ended:
            found = self.client.outcome(task["task_id"], keeps_files="out" in self.features)
            if "gang" in self.features:
                assert found.output == expected.output * 2
                assert all(line in found.log for line in expected.log.splitlines())
            else:
                assert found == expected
        return ended


def test_features_work_together(way: str, features: set[str], ways: dict[str, Through],
                                server: Daemon, vcp: Vcp, names: Any) -> None:
    unique = variable("CASE", names("case"))  # No case may reuse the result of another.
    options = sum((FEATURES[name] for name in sorted(features)), unique)
    Trial(features, ways[way], server.admin, vcp).run(options)


def test_a_retry_cannot_break_the_chain_of_receipts_of_a_run(server: Daemon, vcp: Vcp) -> None:
    trial = Trial({"segments"}, ThroughVcp(vcp), server.admin, vcp)
    run = trial.whole(trial.submit(FEATURES["segments"] + FEATURES["higher_limit"]))
    assert trial.wait(run, "failed")["completed"] == 1
    trial.client.retry(run, remote("--max-time-sec=90"))
    trial.wait(run, "failed")
    invalid(server.admin.post(f"{run.path}/retry", json=gas_limit(ENOUGH_GAS).members), "/limits")
    trial.wait(run, "failed")
