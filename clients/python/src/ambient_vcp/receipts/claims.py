# SPDX-License-Identifier: Apache-2.0
"""Converts a request and a result to the form that receipts are compared with."""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass

from ..base.reserved_tags import users_tags
from .checks.basics import Json, described, entry
from .checks.chains import seed_from
from .checks.limits import DEFAULTS

# The submission members that `Request.asked` translates. All others are reported as not compared.
TRANSLATED = set(
    "task_type module_id function args argv env input inputs input_blob files limits seed "
    "verification reuse segments checkpoints checkpoint_gas success_codes running_clock "
    "requirements".split()
)


@dataclass(frozen=True)
class Request:
    """A request that this client submitted. It stores the input's hash instead of the input."""

    body: Json
    input: Json | None  # None if `body` has the input
    knows_module: bool  # False if only the server vouches for the id (a name or WAT source)

    def asked(self, sizes: Mapping[str, int]) -> Json:
        """Returns the request's claims. `sizes` maps blob ids to sizes. Omits `files` if any come
        from other tasks."""
        body = json.loads(json.dumps(self.body))  # as the server parsed it
        if body.get("tags") and not users_tags(body["tags"]):
            del body["tags"]
        requirements = body["requirements"]
        asked = {
            **{name: body[name] for name in body.keys() - TRANSLATED},
            "task_type": body["task_type"],
            "function": body.get("function"),
            "args": json.dumps(body.get("args", [])),
            "argv": body.get("argv", []),
            "env": body.get("env", {}),
            "input": self.input or _input_of(body, sizes),
            "limits": {**dict.fromkeys(DEFAULTS), **body.get("limits", {})},
            "seed": body.get("seed"),
            "size": requirements["min_nodes"],
            "verification": body.get("verification", {"mode": "none"}),
            "reuse": body.get("reuse", False),
            "segments": "segments" in body,
            "checkpoints": bool(body.get("checkpoints") or body.get("checkpoint_gas")),
            "checkpoint_gas": body.get("checkpoint_gas"),
            "success_codes": body.get("success_codes"),
            "running_clock": body.get("running_clock", False),
        }
        if asked["segments"] and not asked["limits"].get("files_bytes"):
            asked["limits"]["files_bytes"] = None  # For a run, 0 stands for the default.
        if asked["input"] is None:
            del asked["input"]
        if self.knows_module:
            asked["module_id"] = body["module_id"]
        if requirements.keys() - {"min_nodes", "max_execution_time_sec"}:
            asked["requirements"] = requirements
        if not self.borrowed:
            asked["sources"] = None
            if (files := self.own_files(sizes)) is not None:
                asked["files"] = files
        return asked

    @property
    def borrowed(self) -> list[Json]:
        """The files that other tasks or sets provide."""
        return [file for file in self.body.get("files") or () if "from" in file]

    @property
    def blobs(self) -> set[str]:
        files = self.body.get("files") or ()
        ids = (self.body.get("input_blob"), *(file.get("blob_id") for file in files))
        return {id for id in ids if id is not None}

    def own_files(self, sizes: Mapping[str, int]) -> list[Json] | None:
        """Returns the files that were sent, or None if the size of a blob is unknown."""
        own = [file for file in self.body.get("files") or () if "from" not in file]
        if any("blob_id" in file and file["blob_id"] not in sizes for file in own):
            return None
        return [{"path": file["path"], **_content_of(file, sizes)} for file in own]

    def digests(self) -> set[str]:
        """Returns the hashes of the input and of the files that were sent."""
        files = self.own_files(dict.fromkeys(self.blobs, 0)) or ()
        return {each["sha256"] for each in (*files, self.input) if each}


def _input_of(body: Json, sizes: Mapping[str, int]) -> Json | None:
    if blob := body.get("input_blob"):
        return {"sha256": blob, "size": sizes[blob]} if blob in sizes else None
    if "inputs" in body:
        return described(json.dumps(body["inputs"]).encode())
    return described(b64decode(body.get("input", "")))


def _content_of(file: Json, sizes: Mapping[str, int]) -> Json:
    if "blob_id" in file:
        return {"sha256": file["blob_id"], "size": sizes[file["blob_id"]]}
    return described(file["text"].encode() if "text" in file else b64decode(file["base64"]))


def lent(wanted: Json, written: Mapping[str, Json]) -> list[Json]:
    """Returns the files that one item of a submission's `files` selects from another task's output.
    `written` maps paths to that task's files."""
    if path := wanted.get("from_path"):
        return [{**written[path], "path": wanted["path"]}] if path in written else []
    return [{**file, "path": f"{wanted['path']}/{path}"} for path, file in written.items()]


def default_seed_of_run(task: Json) -> int | None:
    """Returns the first seed of a run that was submitted without one, given any of its segments.
    The server chooses the set's id as it does a task's, but cannot find an id for a given seed."""
    if "set_id" not in task:
        return None
    index = f"/{task.get('set_index')}" if "segment_index" in task else ""
    return seed_from(f"{task['set_id']}{index}")


def reported(task: Json, receipt: Json) -> Json:
    """Returns the request as the server describes it."""
    names = "task_id task_type owner module_id function argv env seed verification".split()
    names += ["success_codes", "running_clock"]
    request = {name: task[name] for name in names if name in task}
    if "commitment" in task.get("verification", {}):
        request["commitment"] = task["verification"]["commitment"]
    elif "args" in task:
        # Parsing loses number formatting, so use the receipt's text if the values are equal.
        recorded = receipt.get("args", "[]")
        is_equal = json.dumps(json.loads(recorded)) == json.dumps(task["args"] or [])
        request["args"] = recorded if is_equal else json.dumps(task["args"])
    return request


def received(task: Json) -> Json:
    """Returns all user-visible parts of a completed task's result."""
    result = task["result"]
    found: Json = {
        **_output_of(result),
        **{name: result[name] for name in ("exit_code", "gas_used")},
        **{name: task[name] for name in ("receipt_id", "proof_id", "answers") if name in task},
        "output_files": [entry(file) for file in result.get("files", ())],
        "parts": [_output_of(part) for part in result.get("parts", ())],
    }
    if any(run.get("log") for run in (result, *result.get("parts", ()))):
        found["log"] = True
    return found


def _output_of(run: Json) -> Json:
    found = {"output": described(b64decode(run["output"]))}
    if "output_text" in run:
        found["output_text"] = described(run["output_text"].encode())
    return found
