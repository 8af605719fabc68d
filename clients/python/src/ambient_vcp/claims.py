# SPDX-License-Identifier: Apache-2.0
"""Describes a request and a result in the terms in which receipts are checked."""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass

from .checks.basics import Json, described, entry

# The members of a submission that `Request.asked` translates. Any other is listed as not compared.
TRANSLATED = set(
    "task_type module_id function args argv env input inputs input_blob files limits seed "
    "verification reuse segments requirements".split()
)


@dataclass(frozen=True)
class Request:
    """What this client submitted. It keeps the hash of the input, not the input."""

    body: Json
    input: Json | None  # None if `body` has the input
    knows_module: bool  # False if the id is the server's word, as for a name or WebAssembly text

    def asked(self, sizes: Mapping[str, int]) -> Json:
        """`sizes` are those of blobs. Leaves out `files` if other tasks provide some."""
        body = json.loads(json.dumps(self.body))  # as the server has read it
        requirements = body["requirements"]
        asked = {
            **{name: body[name] for name in body.keys() - TRANSLATED},
            "task_type": body["task_type"],
            "function": body.get("function"),
            "args": json.dumps(body.get("args", [])),
            "argv": body.get("argv", []),
            "env": body.get("env", {}),
            "input": self.input or _input_of(body, sizes),
            "limits": {**body.get("limits", {})},
            "seed": body.get("seed"),
            "size": requirements["min_nodes"],
            "verification": body.get("verification", {"mode": "none"}),
            "reuse": body.get("reuse", False),
            "segments": "segments" in body,
        }
        if asked["segments"] and not asked["limits"].get("files_bytes"):
            asked["limits"].pop("files_bytes", None)  # For a run, 0 stands for the default.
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
        """The files that were sent, unless the size of a blob is not known."""
        own = [file for file in self.body.get("files") or () if "from" not in file]
        if any("blob_id" in file and file["blob_id"] not in sizes for file in own):
            return None
        return [{"path": file["path"], **_content_of(file, sizes)} for file in own]

    def digests(self) -> set[str]:
        """The hashes of the input and of the files that were sent."""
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
    """The files that an item of a submission's `files` takes from those that a task wrote, which
    are given by their paths."""
    if path := wanted.get("from_path"):
        return [{**written[path], "path": wanted["path"]}] if path in written else []
    return [{**file, "path": f"{wanted['path']}/{path}"} for path, file in written.items()]


def reported(task: Json, receipt: Json) -> Json:
    """The request as the server describes it."""
    names = "task_id task_type owner module_id function argv env seed verification".split()
    request = {name: task[name] for name in names if name in task}
    if "commitment" in task.get("verification", {}):
        request["commitment"] = task["verification"]["commitment"]
    elif "args" in task:
        # Parsing has lost the spelling of the numbers, so the receipt's will do for equal values.
        recorded = receipt.get("args", "[]")
        is_equal = json.dumps(json.loads(recorded)) == json.dumps(task["args"] or [])
        request["args"] = recorded if is_equal else json.dumps(task["args"])
    return request


def received(task: Json) -> Json:
    """Everything in a completed task's response that a user can read as its result."""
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
