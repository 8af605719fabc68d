# SPDX-License-Identifier: Apache-2.0
"""Moves tasks between two real nodes of different kinds, and compares their states."""

import base64
from pathlib import Path
from typing import Any

from ..expect import ok, status
from ..tools.pair import file
from . import travellers
from .program import ENDED, Json, outcome, referee_gas, shown, submit
from .relay import ReportRelay

PATIENCE_SEC = 1_200
LIMITS = {"memory_mb": 128, "files_bytes": 1 << 20, "output_bytes": 1 << 20}
REQUIREMENTS = {"max_execution_time_sec": PATIENCE_SEC}


class Turns(ReportRelay):
    """A relay, through which both named nodes must reach a coordinator that makes no audits."""

    def __init__(self, daemon: Any, first: str, second: str) -> None:
        super().__init__(daemon, self._note)
        self.daemon = daemon
        self.names = (first, second)
        self._pauses: list[Json] = []
        self._alternates = False

    def allow(self, *names: str) -> None:
        """Lets only these nodes take work."""
        for name in self.names:
            action = "undrain" if name in names else "drain"
            status(self.daemon.admin.post(f"nodes/{name}/{action}"), 200, 204)

    def run(self, source: str | bytes, **members: Any) -> Json:
        """Returns the task when it has ended."""
        members = {"limits": LIMITS, "requirements": REQUIREMENTS, **members}
        self._pauses.clear()
        task_id = submit(self.daemon.admin, source, None, **members)
        for _ in range(PATIENCE_SEC // 30):
            if (task := shown(self.daemon.admin, task_id, wait=30))["status"] in ENDED:
                return task
        raise AssertionError(ok(self.daemon.admin.get(f"tasks/{task_id}/explain")))

    def check(self, source: str | bytes, stretches: int = 6, **members: Any) -> Json:
        """Runs a program whole on the first node, on both in turns, and on both as a quorum. All
        must agree, also on every state. Returns the result."""
        self.allow(self.names[0])
        whole = self.run(source, **members)
        assert whole["status"] == "completed", whole
        members["checkpoint_gas"] = whole["result"]["gas_used"] // stretches

        self._alternates = True
        moved = self.run(source, **members)
        self._alternates = False
        assert outcome(moved) == outcome(whole)
        authors = [report["node_id"] for report in self._pauses]
        assert len(authors) >= stretches // 2
        assert authors == [self.names[turn % 2] for turn in range(len(authors))]
        passed = self._passed(*self.names)

        self.allow(*self.names)
        quorum = {"mode": "quorum", "agree": 2, "adaptive": False}
        agreed = self.run(source, verification=quorum, **members)
        assert [self._passed(name) for name in self.names] == [passed, passed]
        assert outcome(agreed) == outcome(whole)
        assert referee_gas(self.daemon) == 0
        return dict(whole["result"])

    def check_busy_files(self, folder: Path) -> None:
        result = self.check(
            travellers.build_busy_files(folder / "busy_files.wasm"),
            stretches=4,
            input=base64.b64encode(bytes(range(256))).decode(),
            files=[file("given", bytes(range(256)) * 800)],
            limits=LIMITS | {"scratch_bytes": 1 << 20, "dev_null": 1},
        )
        assert "last" in [each["path"] for each in result["files"]]

    def _passed(self, *names: str) -> list[Json]:
        reports = [report for report in self._pauses if report["node_id"] in names]
        return [checkpoint for report in reports for checkpoint in report["checkpoints"]]

    def _note(self, report: Json, _: bytes) -> bool:
        if report["status"] == "paused":
            self._pauses.append(report)
            if self._alternates:
                self.allow(*(name for name in self.names if name != report["node_id"]))
        return True
