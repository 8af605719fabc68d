# SPDX-License-Identifier: Apache-2.0
"""Runs of several segments on real nodes."""

from typing import Any

from . import modules, tasks
from .expect import ok
from .wait import eventually


def completed_run(client: Any, segments: int, **changes: Any) -> list[str]:
    """Runs a program that needs `segments` segments, and returns their task ids."""
    module = tasks.upload(client, modules.counting_in_state(segments))
    ids = [tasks.submit(client, module, segments=segments, **changes)["task_id"]]

    def shown() -> dict[str, Any]:
        return ok(client.get(f"tasks/{ids[-1]}?wait=30"))

    while len(ids) < segments:
        ids.append(eventually(lambda: shown().get("next_segment"), "the next segment", 120))
    eventually(lambda: shown()["status"] == "completed", "the last segment", 120)
    return ids
