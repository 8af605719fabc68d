# SPDX-License-Identifier: Apache-2.0
"""Sends a retry with the options in which it differs from the task that has ended."""

from __future__ import annotations

from typing import Any

from ..base.errors import MeshError, warn
from ..net.transport import Api, once

RETRY_SECONDS = 3600  # Retrying a set of a million tasks takes several minutes.
OPTIONS = ("resume", "time_limit", "limits", "requirements", "checkpoints", "checkpoint_gas")


async def retry_body(api: Api, options: dict[str, Any]) -> dict[str, Any] | None:
    """Returns the body of the request, or None for a plain retry. Raises MeshError if the
    coordinator is so old that it would ignore the body."""
    if unknown := sorted(options.keys() - OPTIONS):
        raise TypeError(f"a retry has no option {unknown[0]}=; it takes {', '.join(OPTIONS)}")
    body = {name: each for name, each in options.items() if each is not None and each is not False}
    if "time_limit" in body:
        limit = {"max_execution_time_sec": body.pop("time_limit")}
        body["requirements"] = limit | body.get("requirements", {})
    if not body:
        return None
    version = (await api.request("GET", "/health")).json()["version"]
    if version.startswith(("0.1.", "0.2.", "0.3.", "0.4.")):
        raise MeshError(
            "resume and new limits need a coordinator of release 0.5.0 or later, so nothing was "
            "retried"
        )
    return body


async def send_retry(
    api: Api, path: str, body: dict[str, Any] | None, query: dict[str, str] | None = None
) -> dict[str, Any]:
    """Returns the response, and warns about the tasks that start over or keep old files."""
    content = {"json": body} if body else {}
    answer = await api.request(
        "POST", path, params=query, headers=once(), timeout=RETRY_SECONDS, **content
    )
    response: dict[str, Any] = answer.json()
    if body and "retry" not in response:
        raise MeshError("the coordinator ignored the options, and made a plain retry")
    report = response.get("retry", {})
    if count := report.get("with_old_files"):
        tasks = "1 task keeps" if count == 1 else f"{count} tasks keep"
        warn(
            f"{tasks} the old files of a task that did not complete, even if that task has been "
            "retried; to read new files, submit the run anew"
        )
    for each in report.get("started_over", ()):
        tasks = "1 task starts" if each["tasks"] == 1 else f"{each['tasks']} tasks start"
        warn(f"{tasks} over, because {each['detail']}")
    return response
