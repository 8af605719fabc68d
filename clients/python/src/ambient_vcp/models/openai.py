# SPDX-License-Identifier: Apache-2.0
"""Reads requests and writes responses in the format of OpenAI's batch API."""

from __future__ import annotations

import json
import os
import struct
import time
from base64 import b64encode
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Any

from ..base.errors import warn
from ..tasks.answers import TaskFailed
from ..tasks.files import LocalPath
from .inputs import Item
from .running import UNREADABLE, Computed
from .tables import json_lines
from .tensors import packed

COMMANDS = {"/v1/embeddings": "embed", "/v1/chat/completions": "generate"}

Requests = LocalPath | Iterable[Mapping[str, Any]]


@dataclass
class ApiRequest:
    """One line, and what has been computed for it."""

    line: int
    custom_id: str | None = None
    model: str = ""
    command: str = ""
    wants_base64: bool = False
    items: list[Item] = field(default_factory=list)

    error: str = ""
    task_id: str = ""
    body: dict[str, Any] = field(default_factory=dict)

    def fail(self, error: Exception) -> None:
        has_words = isinstance(error, TaskFailed) and error.reason == "exit_code"
        self.error = (getattr(error, "log", "").strip() if has_words else "") or str(error)

    def complete(self, outcomes: Sequence[Computed | Exception]) -> None:
        """Takes the outcome of each of the request's items."""
        if error := next((each for each in outcomes if isinstance(each, Exception)), None):
            return self.fail(error)
        results = [each for each in outcomes if isinstance(each, Computed)]
        self.task_id = results[-1].answer.task.id
        for each in results:
            if "warning" in each.details:
                warn(f"line {self.line}: {each.details['warning']}")
        try:
            self._make_body(results)
        except (*UNREADABLE, struct.error) as flaw:
            self.fail(results[-1].refusal(flaw))

    def _make_body(self, results: Sequence[Computed]) -> None:
        usage = {"prompt_tokens": sum(each.details.get("prompt_tokens", 0) for each in results)}
        if self.command == "embed":
            data = [self._embedding(*each) for each in enumerate(results)]
            self.body = {"object": "list", "model": self.model, "data": data}
        else:
            self.body = self._completion(results[0])
            usage["completion_tokens"] = results[0].details.get("completion_tokens", 0)
        self.body["usage"] = {**usage, "total_tokens": sum(usage.values())}

    def response(self) -> dict[str, Any]:
        error = {"code": "invalid_request", "message": f"line {self.line}: {self.error}"}
        return {
            "id": f"batch_req_{self.line}",
            "custom_id": self.custom_id,
            "response": {
                "status_code": 400 if self.error else 200,
                "request_id": self.task_id,
                "body": {"error": error} if self.error else self.body,
            },
            "error": error if self.error else None,
        }

    def _embedding(self, index: int, result: Computed) -> dict[str, Any]:
        found = result.answer.json()
        vector = found["vector"]
        if not (floats := packed(vector)):
            raise ValueError("its vector is empty")
        embedding = b64encode(floats).decode() if self.wants_base64 else vector
        entry = {"index": index, "object": "embedding", "embedding": embedding}
        return {**entry, "truncated": True} if found["truncated"] else entry

    def _completion(self, result: Computed) -> dict[str, Any]:
        choice = {
            "index": 0,
            "message": {"role": "assistant", "content": result.answer.text.removesuffix("\n")},
            "logprobs": None,
            "finish_reason": result.details.get("finish_reason"),
        }
        return {
            "id": f"chatcmpl-{self.line}",
            "created": int(time.time()),
            "object": "chat.completion",
            "model": self.model,
            "choices": [choice],
        }


def read_requests(
    given: Requests, model: LocalPath | None, seed: int, encoding: str | None
) -> list[ApiRequest]:
    """Returns a request for each line. A bad line gets its `error`."""
    if isinstance(given, Mapping):
        raise TypeError("requests is a path or a list; put a single request into a list")
    lines = (
        json_lines(given, encoding)
        if isinstance(given, (str, os.PathLike))
        else enumerate(given, 1)
    )
    requests, ids = [], set()
    for number, line in lines:
        requests.append(request := ApiRequest(number))
        try:
            _read_request(request, line, model, seed)
            if request.custom_id in ids:
                raise ValueError("an earlier line has the same custom_id")
            ids.add(request.custom_id)
        except (ValueError, TypeError, RecursionError) as error:
            request.fail(error)
    return requests


def _read_request(request: ApiRequest, line: Any, model: LocalPath | None, seed: int) -> None:
    if isinstance(line, ValueError):
        raise line
    if not isinstance(line, Mapping) or not isinstance(line.get("custom_id"), str):
        raise ValueError("custom_id must be a string")
    request.custom_id = line["custom_id"]
    request.command = COMMANDS.get(str(line.get("url")), "")
    if not request.command:
        raise ValueError(f"url must be {' or '.join(COMMANDS)}")
    if line.get("method", "POST") != "POST":
        raise ValueError("method must be POST")
    if not isinstance(line.get("body"), Mapping):
        raise ValueError("body must be an object")
    # The program must follow or refuse whatever remains of the body.
    body = {name: value for name, value in line["body"].items() if value is not None}
    json.dumps(body, allow_nan=False, ensure_ascii=False).encode()  # It must be able to read that.
    named = body.pop("model", "")
    body.pop("user", None)
    request.model = str(model or named)
    if not request.model:
        raise ValueError("the body names no model")
    if "bytes" in body:
        raise ValueError("unsupported request: unknown field `bytes`")
    if request.command == "embed":
        texts = _texts_of(request, body)
    elif "messages" not in body:
        raise ValueError("the body has no messages")
    else:
        # Equal requests can then draw different answers, whatever their batches are.
        digest = sha256(f"{seed}:{request.custom_id}".encode()).hexdigest()
        body.setdefault("seed", int(digest[:12], 16))
        texts = [""]
    request.items = [Item(text.encode(), f"line {request.line}", options=body) for text in texts]


def _texts_of(request: ApiRequest, body: dict[str, Any]) -> list[str]:
    """Removes the members of an embedding request that are not for the program."""
    encoding = body.pop("encoding_format", "float")
    if encoding not in ("float", "base64"):
        raise ValueError("encoding_format must be float or base64")
    request.wants_base64 = encoding == "base64"
    given = body.pop("input", None)
    texts = given if isinstance(given, list) else [given]
    if not texts or not all(isinstance(text, str) for text in texts):
        raise ValueError("input must be a string or a list of strings")
    return texts
