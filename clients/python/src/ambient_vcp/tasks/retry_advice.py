# SPDX-License-Identifier: Apache-2.0
"""Writes the retries that the coordinator advises as Python calls."""

from __future__ import annotations

import asyncio
import json
from importlib import resources
from typing import Any

from ..base.errors import MeshError
from ..net.transport import Api

ADVICE_SECONDS = 10  # how long the report of a failure waits for advice
# Advice for the user, keyed by the reason or a cause of a failure. `vcp` embeds the same file.
CAUSES = json.loads((resources.files("ambient_vcp") / "tasks" / "advice.json").read_bytes())

Retries = list[dict[str, Any]]


async def ask_for_retries(api: Api, path: str) -> Retries | None:
    """Returns the advice for the task or set at `path`, or None if the coordinator is too old for
    the question or does not respond."""
    try:
        response = await asyncio.wait_for(api.request("GET", f"{path}/retry"), ADVICE_SECONDS)
        return list(response.json()["retries"])
    except (TimeoutError, MeshError, LookupError, ValueError):
        return None


def retry_call(stage: dict[str, Any], *options: str) -> str:
    method = "mesh.sets.retry" if stage["is_set"] else "mesh.retry"
    return f"{method}({', '.join([json.dumps(stage['id']), *options])})"


def advice_on_failure(task: dict[str, Any], retries: Retries | None) -> list[str]:
    """Returns the lines about retries and saved work for the message of a failed task."""
    kept = (task.get("checkpoints") or {}).get("resumable")
    if retries is None:
        hint = "A state is kept until {until}. Only a retry with resume=True can use it."
        return [hint.format(**kept)] if kept else []
    # A short task that stands alone is best run again by the call that has just failed.
    lines = [
        describe_retry(it)
        for it in retries
        if "checkpoints" in task or it["is_set"] or it["dependents"]
    ]
    if retry := task.get("retried_as"):
        lines.append(f'It has been retried, and mesh.task("{retry}") is the new task.')
    if kept:
        lines.append(
            f'mesh.task("{task["task_id"]}").partial_output() returns the incomplete output up to '
            "the last checkpoint, and partial_files() the files."
        )
    return lines


def describe_retry(retry: dict[str, Any]) -> str:
    """Returns a sentence with the call and what it will do."""
    options = (
        f"indexes=[{retry['index']}]" if "index" in retry else "",
        retry["by_cause"] and f"causes={json.dumps([retry['cause']])}",
        retry["resumed"] and "resume=True",
        CAUSES.get(retry["cause"], {}).get("retry", {}).get("python"),
        retry["dependents"] and "dependents=True",
    )
    return f"{retry_call(retry, *filter(None, options))} {_effect(retry)}."


def _effect(retry: dict[str, Any]) -> str:
    tasks, resumed = retry["tasks"], retry["resumed"]
    if not resumed:
        return "starts over" if tasks == 1 else f"starts over with {tasks} tasks"
    until = f" until {retry['kept_until']}" if retry.get("kept_until") else ""
    if tasks == 1:
        return f"continues from the state that is kept{until}"
    rest = ", and starts over with the rest" if resumed < tasks else ""
    return f"continues {resumed} of {tasks} tasks from the states that are kept{until}{rest}"
