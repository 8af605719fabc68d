# SPDX-License-Identifier: Apache-2.0
"""Python objects for the coordinator's responses."""

from __future__ import annotations

import json
import re
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import cached_property
from typing import Any, ClassVar

from ..base.errors import MeshError, WrongFile, warn
from ..base.released_words import failure_causes
from ..base.reserved_tags import users_tags
from ..base.tables import Row
from ..receipts import Receipt
from ..receipts.checks.basics import entry
from ..receipts.claims import Request
from .logs import with_cut_shown
from .retry_advice import CAUSES, Retries, advice_on_failure

Content = bytes  # An alias, because Answer has a field named `bytes`.

NEWER_SYNTAX = 'For newer syntax, use python_version="3.13"'
TOO_NEW = r"annotationlib|compression|string\.templatelib"  # modules that no interpreter has
WORKING_FOLDER_ADVICE = (
    "To keep what a program from vcp-build writes into its working folder, use keep_files=True in "
    "mesh.sets.sweep or mesh.sets.submit, or `vcp exec` for a single task."
)
ADVICE_ON_CAUSES: dict[str, str] = {cause: texts["python"] for cause, texts in CAUSES.items()}
# Advice for the user, keyed by how the last line of a Python traceback begins.
ADVICE = {
    r"[\w.]*MemoryError\b": ADVICE_ON_CAUSES["memory_limit"],
    r"FileNotFoundError: .*'/dev/null'": ADVICE_ON_CAUSES["no_dev_null"],
    r"FileNotFoundError: .*'/tmp/[^/]*'": "A function has /tmp only if it uses tempfile or out=.",
    r"FileNotFoundError: (?!.*'/dev/null')": (
        "A task does not see this machine's files. Send them with files=[...], or give a function "
        "ambient_vcp.send(path); a path that you derive from that is not marked. To get back what "
        "a function writes, use out=FOLDER."
    ),
    r"OSError: .*Read-only file system": (
        "To get a function's files back, use out=FOLDER. "
        'A program writes them below /out, with limits={"files_bytes": ...}. '
        'For temporary files, use limits={"scratch_bytes": ...}.'
    ),
    r"AttributeError: module 'socket' has no attribute 'AF_UNIX'": (
        "A task has no sockets, so it cannot use a multiprocessing.Manager. Return values instead."
    ),
    r"RecursionError: ": "Nodes lack your settings. Call sys.setrecursionlimit in the function.",
    r"ModuleNotFoundError: No module named '(scipy|sklearn)'": (
        'If the import does not select its interpreter, give the function packages=["scipy"] or '
        'packages=["scikit-learn"]. A script runs in python-scipy or python-sklearn.'
    ),
    rf"ModuleNotFoundError: .*'({TOO_NEW})'|"
    r"(NameError: name|AttributeError: module .*) '(frozendict|Placeholder|sentinel)'": (
        "That is newer than Python 3.13, which is the newest that nodes run."
    ),
    rf"ModuleNotFoundError: (?!.*'(scipy|sklearn|{TOO_NEW})'|.* has native code)": (
        "A function gets pure-Python packages with packages=[...]."
    ),
    r"TypeError: .*pathlib\.[\w.]*Path cannot be returned": "Use returns_paths=True.",
    # Python 3.12 and 3.13 added names to these modules.
    r"(AttributeError: module|ImportError: cannot import name \S+ from) "
    r"'(base64|calendar|copy|glob|itertools|math|random|statistics|typing|warnings)'": (
        'If it is newer than Python 3.11, use python_version="3.13". Nodes run no later version.'
    ),
    r"SyntaxError: .*\(nodes run Python 3\.11": f"{NEWER_SYNTAX}.",
    # Modules from vcp-build name this flag when they have no place to write.
    r".* needs --out": WORKING_FOLDER_ADVICE,
}


def advice_on_traceback(log: str) -> list[str]:
    last_line = log.rstrip().rpartition("\n")[2]
    return [text for start, text in ADVICE.items() if re.match(start, last_line)]


@dataclass(frozen=True)
class TaskInfo(Row):
    """A snapshot of a task. `data` has the API's complete response."""

    ENDED: ClassVar = ("completed", "failed", "cancelled")

    id: str
    status: str
    nodes: tuple[str, ...]
    data: dict[str, Any] = field(repr=False)
    # The request that this client sent, and the task id that it first waited for.
    _request: Request | None = field(default=None, repr=False, compare=False)
    _first_id: str | None = field(default=None, repr=False, compare=False)
    # The coordinator's advice after a failure, if it has given any.
    _retries: Retries | None = field(default=None, repr=False, compare=False)

    @staticmethod
    def read(data: dict[str, Any]) -> TaskInfo:
        return TaskInfo(data["task_id"], data["status"], tuple(data["assigned_nodes"]), data)

    @property
    def ended(self) -> bool:
        return self.status in self.ENDED

    @property
    def name(self) -> str | None:
        """The task's name."""
        return self.data.get("name")

    @property
    def tags(self) -> dict[str, str]:
        """The task's tags, without those that this package gives to the calls of functions."""
        return users_tags(self.data.get("tags", {}))

    @property
    def suspect(self) -> bool:
        """Whether the result rests on the word of a node that was caught later."""
        return bool(self.data.get("suspect"))

    @property
    def suspect_inputs(self) -> bool:
        """Whether the result was computed, directly or not, from the files of a suspect task."""
        return bool(self.data.get("suspect_inputs"))

    @property
    def verification_level(self) -> str | None:
        """How the result was really verified: "unchecked", "quorum", "refereed", "rechecked" or
        "proof". It is None unless the task has completed, and before release 0.6.0."""
        return self.data.get("verification_level")

    @property
    def quorum_not_drawn(self) -> bool:
        """Whether the task has a quorum whose nodes were not all drawn, as in a small mesh.
        Colluding nodes can then fill it more often than their share of the work suggests."""
        return bool(self.data.get("quorum_not_drawn"))

    @property
    def checkpoints(self) -> dict[str, Any] | None:
        """The progress of a task with checkpoints: the `count` of those that are saved, the
        `gas_used` and `time_used_sec` up to the last one, and its `state`."""
        return self.data.get("checkpoints")

    @property
    def reason(self) -> str | None:
        """The failure reason, as one word such as "trap"."""
        return (self.data.get("failure") or {}).get("reason")

    @property
    def detail(self) -> str | None:
        """The failure reason, as a sentence."""
        return (self.data.get("failure") or {}).get("detail")

    @property
    def log(self) -> str:
        """The program's standard error. Only the start and the end of a long log are kept."""
        result = self.data.get("result") or {}
        if result.get("log") and result.get("log_truncated"):
            warn("a log was too long and is incomplete; `shown_log` shows where it was cut")
        return result.get("log") or ""

    @property
    def shown_log(self) -> str:
        """The log for display, with a line that marks any omitted part. Until a task with
        checkpoints ends, it is the log of its saved work."""
        return with_cut_shown(self.data.get("result") or self.checkpoints or {})

    def cells(self) -> dict[str, object]:
        status = self.status
        if not self.ended and (saved := self.checkpoints) and saved["count"]:
            time = timedelta(seconds=int(saved["time_used_sec"]))
            status += f"; checkpoint {saved['count']} is saved, after {time}"
        return {
            "task": self.id,
            "name": self.name,
            "status": status,
            "nodes": ", ".join(self.nodes),
            "created": self.data["created_at"],
            "failure": self.detail,
        }


class TaskFailed(MeshError):
    """A task failed.

    `reason` is one word, such as "trap". `nodes` are the nodes that ran the task, `log` is the
    program's standard error, and `task` is the task's final state. The message includes the log,
    and shows where a long log was cut. After a call of `mesh.models` for many items, `results` has
    the result or the error of each. `causes` lists what led to the failure, such as "memory_limit".
    """

    results: list[Any] | None = None

    def __init__(self, task: TaskInfo) -> None:
        self.task = task
        self.reason = task.reason
        self.causes = tuple(failure_causes(task.data))
        tried = (task.data.get("failure") or {}).get("attempts") or []
        self.nodes = task.nodes or tuple(dict.fromkeys(attempt["node_id"] for attempt in tried))
        self.log: str = (task.data.get("result") or {}).get("log") or ""
        super().__init__(self._message(""))

    def _mention(self, item: str) -> None:
        """Adds the failed item of a map to the message."""
        self.args = (self._message(f" ({item})"),)

    def _message(self, item: str) -> str:
        task = self.task
        where = f" on {', '.join(self.nodes)}" if self.nodes else ""
        said = f"\n{task.shown_log.rstrip()}" if self.log else ""
        why = f": {task.detail or task.reason}"
        if task.reason == "cancelled":
            why = why.removeprefix(": cancelled")  # The status has said so.
        return f"task {task.id} {task.status}{where}{why}{item}{said}{self._advice()}"

    def _advice(self) -> str:
        # No limit of the task's own can make room in its owner's quota.
        causes = self.causes if "storage_quota" in self.causes else (self.reason, *self.causes)
        advice = [text for cause, text in ADVICE_ON_CAUSES.items() if cause in causes]
        advice += advice_on_traceback(self.log)
        advice += advice_on_failure(self.task.data, self.task._retries)
        return "".join(f"\n{text}" for text in dict.fromkeys(advice))

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.task,), {"args": self.args, "index": self.index}


@dataclass(frozen=True)
class Answer(Row):
    """A completed task's result."""

    bytes: bytes = field(repr=False)
    task: TaskInfo
    _fetch: Callable[[Answer], Receipt] | None = field(default=None, repr=False, compare=False)
    _file: Callable[[Answer, str], Content] | None = field(default=None, repr=False, compare=False)
    _files_read: dict[str, Any] = field(default_factory=dict, repr=False, compare=False)
    # For one item of a batch: the task's whole output, and the place of `bytes` in it.
    _whole: tuple[Content, slice] | None = field(default=None, repr=False, compare=False)

    @staticmethod
    def read(
        task: TaskInfo,
        fetch: Callable[[Answer], Receipt] | None = None,
        file: Callable[[Answer, str], Content] | None = None,
    ) -> Answer:
        return Answer(b64decode(task.data["result"]["output"]), task, fetch, file)

    @property
    def text(self) -> str:
        return self.bytes.decode()

    def json(self) -> Any:
        return json.loads(self.bytes)

    @property
    def exit_code(self) -> int:
        """The program's exit code, which tells the task's `success_codes` apart."""
        return int(self.task.data["result"]["exit_code"])

    @property
    def log(self) -> str:
        """The program's standard error."""
        return self.task.log

    @property
    def shown_log(self) -> str:
        """The log for display, with a line that marks any omitted part."""
        return self.task.shown_log

    @property
    def suspect(self) -> bool:
        """As in TaskInfo, at the time when the answer arrived."""
        return self.task.suspect

    @property
    def suspect_inputs(self) -> bool:
        """As in TaskInfo, at the time when the answer arrived."""
        return self.task.suspect_inputs

    @property
    def verification_level(self) -> str | None:
        """How the result was really verified, as in TaskInfo."""
        return self.task.verification_level

    @property
    def listed_files(self) -> list[dict[str, Any]]:
        """The `path`, `size` and `sha256` of each file that the program left below `/out`."""
        files: list[dict[str, Any]] = self.task.data["result"].get("files", [])
        return files

    @cached_property
    def _listed_by_path(self) -> dict[str, dict[str, Any]]:
        return {file["path"]: file for file in self.listed_files}

    @property
    def files(self) -> Mapping[str, Content]:
        """The output files by path. Each is fetched and checked against its hash when it is read.
        With an AsyncMesh, use `await mesh.file(answer, path)`."""
        if self._file is None:
            raise TypeError("with an AsyncMesh, use await mesh.file(answer, path)")
        return _Files(self, self._file)

    @property
    def receipt(self) -> Receipt:
        """The task's receipt in the public log. With an AsyncMesh, use `await
        mesh.receipt(answer)`."""
        if self._fetch is None:
            raise TypeError("with an AsyncMesh, use await mesh.receipt(answer)")
        return self._fetch(self)

    def _part(self, place: slice) -> Answer:
        """Returns the answer for one item of a batch."""
        return replace(self, bytes=self.bytes[place], _whole=(self.bytes, place))

    def _task_output(self) -> Content:
        """Returns the output that the task's receipt must have, if `bytes` are right."""
        if self._whole is None:
            return self.bytes
        whole, place = self._whole
        return whole[: place.start] + self.bytes + whole[place.stop :]

    def _check_file(self, listed: dict[str, Any] | None, found: dict[str, Any]) -> None:
        """Raises WrongFile unless a fetched file matches its listing. Records the file for the
        receipt check."""
        if listed is None or entry(listed) != found:
            raise WrongFile(f"{found['path']} differs from the file that the program wrote")
        self._files_read[found["path"]] = found

    def cells(self) -> dict[str, object]:
        return {**self.task.cells(), "answer": self.bytes[:2000].decode(errors="replace")}


class _Files(Mapping[str, bytes]):
    def __init__(self, answer: Answer, fetch: Callable[[Answer, str], bytes]) -> None:
        self._answer = answer
        self._fetch = fetch
        self._paths = answer._listed_by_path

    def __getitem__(self, path: str) -> bytes:
        if path not in self._paths:
            raise KeyError(path)
        return self._fetch(self._answer, path)

    def __iter__(self) -> Iterator[str]:
        return iter(self._paths)

    def __len__(self) -> int:
        return len(self._paths)

    def __repr__(self) -> str:
        return f"<files {', '.join(self._paths)}>"


@dataclass(frozen=True)
class NodeInfo(Row):
    """A snapshot of a node. `data` has the API's complete response."""

    id: str
    status: str
    data: dict[str, Any] = field(repr=False)

    @staticmethod
    def read(data: dict[str, Any]) -> NodeInfo:
        return NodeInfo(data["node_id"], data["status"], data)

    @property
    def release(self) -> str | None:
        """The node's release, such as "0.6.0". Older nodes and browser tabs report none."""
        return self.data.get("release")

    def cells(self) -> dict[str, object]:
        return {
            "node": self.id,
            "status": self.status,
            "region": self.data["region"],
            "health": round(self.data["health_score"], 1),
            "free slots": f"{self.data['slots_free']} of {self.data['slots']}",
            "release": self.release or "",
        }


@dataclass(frozen=True)
class Event:
    """An event. `kind` is "task", "node", "round" or "probation", or "gap" if earlier events are no
    longer stored."""

    number: int
    kind: str
    data: dict[str, Any]
