# SPDX-License-Identifier: Apache-2.0
"""A rolling upgrade under load, in the order that the operator's manual prescribes."""

from collections.abc import Callable, Sequence
from pathlib import Path

from harness.expect import ok
from harness.programs import NodeAgent, Process, Programs
from harness.rest import Client
from harness.wait import eventually

from .load import REAL
from .outages import Troubled


class Upgraded(Troubled):
    """A Troubled pair with two real nodes, all of which start on the programs of an older release.
    Its first crashes are the steps of the upgrade, and the usual faults follow."""

    STEPS = ("upgrade_standby", "upgrade_leader", "upgrade_node", "upgrade_node")

    # Each node completes this many tasks with every mix of versions.
    TASKS_PER_STEP = 20

    def __init__(self, old_bin_dir: str, programs: Programs, work_dir: str, seed: int,
                 faults: Sequence[str], standby_mbit: float | None) -> None:
        old = Programs(old_bin_dir)
        old.started = programs.started  # Stopping the new programs also stops the old ones.
        super().__init__(old, work_dir, seed, faults, standby_mbit)
        self._new = programs
        self._steps = list(self.STEPS)
        self._log_key = self.anonymous.get("/log/key").body
        labels = [f"--label={name}={value}" for name, value in REAL.items()]
        self._nodes = [NodeAgent(old, Path(work_dir) / name, self, node_id=name, slots=1, threads=1,
                                 args=labels, url=f"{self.leader.url},{self.other.url}").start()
                       for name in ("real-0", "real-1")]

    def crash(self) -> Upgraded:
        if not self._steps:
            return super().crash()
        self._let_nodes_work()
        step = self._steps.pop(0)
        self._outage(step)
        self._let_nodes_work()
        if self.anonymous.get("/log/key").body != self._log_key:
            self.violations.append(f"the log has another key after {step}")
        return self

    def _upgrade_standby(self) -> Callable[[], object]:
        self._replace(self.other)
        return self.other.start

    def _upgrade_leader(self) -> Callable[[], object]:
        leader = self.leader
        self._replace(leader)
        Client.document = None  # Responses are now checked against the new OpenAPI document.
        return leader.start

    def _upgrade_node(self) -> Callable[[], object]:
        node = next(node for node in self._nodes if node.programs is not self._new)
        self._replace(node)
        return node.start

    def _replace(self, process: Process) -> None:
        """Stops the process as a service manager does. Its next start runs the new program."""
        if (code := process.terminate(60)) != 0:
            self.violations.append(f"{process} exited with {code} on SIGTERM")
        process.programs = self._new

    def _let_nodes_work(self) -> None:
        goals = {node: self._completed(node) + self.TASKS_PER_STEP for node in self._nodes}
        eventually(lambda: all(self._completed(node) >= goal for node, goal in goals.items()),
                   "every real node completes tasks", 120, interval=0.2)

    def _completed(self, node: NodeAgent) -> int:
        return ok(self.admin.get(f"nodes/{node.node_id}"))["completed"]
