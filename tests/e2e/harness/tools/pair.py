# SPDX-License-Identifier: Apache-2.0
"""Runs a task both in a browser and on a real node, and compares the results."""

import base64
import hashlib
from typing import Any

from harness import tasks
from harness.tools.tab import JOB_SECONDS, LIMITS, Tab


def file(path: str, content: bytes) -> dict[str, str]:
    return {"path": path, "base64": base64.b64encode(content).decode()}


def digest(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


class Pair:
    """A tab, and a submitter whose server has a real node."""

    def __init__(self, tab: Tab, client: Any) -> None:
        self.tab = tab
        self.client = client

    def binary(self, source: str | bytes) -> bytes:
        """Returns the binary of a module, which the server assembles if it is text."""
        with self.client.download(f"modules/{tasks.upload(self.client, source)}/content") as body:
            return bytes(body.read())

    def on_node(self, source: str | bytes, **submission: Any) -> dict[str, Any]:
        """Returns the task, when it has ended."""
        submission = {"seed": 0, **submission, "limits": LIMITS | submission.get("limits", {})}
        if "input" in submission:
            submission["input"] = base64.b64encode(submission["input"]).decode()
        wanted = tasks.requirements(max_execution_time_sec=JOB_SECONDS)
        task = tasks.submit(
            self.client, tasks.upload(self.client, source), requirements=wanted, **submission
        )
        for _ in range(JOB_SECONDS // 20):
            if task["status"] in ("completed", "failed"):
                return dict(task)
            task = self.client.get(f"tasks/{task['task_id']}?wait=20", timeout=120).json()
        raise AssertionError(f"the task has not ended: {task}")

    def agree(self, source: str | bytes, status: str = "ok", **submission: Any) -> dict[str, Any]:
        """Checks that both end with this status and equal results. Returns the tab's outcome."""
        task = self.on_node(source, **submission)
        outcome = self.tab.run(self.binary(source), **submission)
        on_node = task["failure"]["reason"] if task["status"] == "failed" else "ok"
        assert (outcome["status"], on_node) == (status, status), (outcome, task)
        result = task["result"]
        assert outcome["output"] == base64.b64decode(result.get("output", ""))
        assert outcome["log"].decode() == result.get("log", "")
        assert outcome["exitCode"] == result["exit_code"]
        assert outcome["gasUsed"] == result["gas_used"]
        written = [(f["path"], digest(b"".join(f["parts"]))) for f in outcome.get("files", [])]
        assert written == [(each["path"], each["sha256"]) for each in result.get("files", [])]
        return outcome
