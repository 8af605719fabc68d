# SPDX-License-Identifier: Apache-2.0
"""Has the inference program check a model, and finds the files and the memory that it needs."""

from __future__ import annotations

import asyncio
import json
import sys
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..base.errors import ApiError, MeshError, warn
from ..interpreter import publishing_advice
from ..tasks.answers import Answer
from ..tasks.files import LocalPath
from ..tasks.submission import Program
from ..tasks.uploads.content import Content, file_version, is_large_file
from ..tasks.work import Work
from .hub import check_download
from .layout import LAYOUT
from .model_files import Model, find_model, open_model
from .outline import outline_of

# A plan gets the user's choice of nodes and verification, without limits, names and tags.
PLAN_OPTIONS = ("verify", "verification", "priority", "strategy", "reuse")
NOT_FOR_PLANS = ("min_nodes", "max_execution_time_sec")  # among the requirements
TAKE_FILES = ("classify", "run", "transcribe")  # A plan can say that `classify` takes texts.
MAX_PLAN_BYTES = 1 << 20
MAX_WARNINGS = 100
MAX_PLANS = 4  # for one call, because weights that have just arrived can name further files
REMEMBERED = 1000  # plans, and hashes of large files


@dataclass(frozen=True)
class Call:
    """A command for the inference program, with its model."""

    argv: list[str]
    model: LocalPath
    program: Program
    options: dict[str, Any]  # as for `Mesh.run`
    weights: str | None = None
    ignore_settings: Sequence[str] = ()
    labels: bytes | None = None


@dataclass(frozen=True)
class Plan:
    """The program's needs. For a program that cannot plan, they are assumed."""

    memory_mb: int
    takes_files: bool  # whether items are files, such as images, instead of texts
    per_task: int = 1
    weights: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class PreparedModel:
    module: str
    argv: list[str]
    options: dict[str, Any]  # with the model's files and memory
    plan: Plan
    can_batch: bool
    has_given_memory: bool
    max_blob_bytes: int


def too_large(name: str, max_blob_bytes: int) -> ApiError:
    """Returns the error that the coordinator would give for an upload."""
    detail = f"{name} is larger than the coordinator's max_blob_mb, {max_blob_bytes >> 20} MiB"
    return ApiError({"status": 413, "error": "too_large", "detail": detail})


class Preparer:
    """Prepares models for one client, and remembers its plans."""

    def __init__(self, work: Work, run: Callable[..., Awaitable[Answer]]) -> None:
        self._work = work
        self._run = run
        self._can_plan: dict[str, bool] = {}
        self._plans: dict[str, Plan] = {}
        self._contents: dict[tuple[object, ...], Content] = {}

    async def find_program(self, program: Program) -> tuple[str, bool]:
        """Returns the program's id, and whether it understands plans and batches."""
        try:
            module = await self._work.upload(program)
        except FileNotFoundError as error:
            raise FileNotFoundError(f"{error}. {publishing_advice('infer')}") from None
        if module not in self._can_plan:
            found = (await self._work.api.request("GET", f"/modules/{module}")).json()
            self._can_plan[module] = LAYOUT.planning_export in found.get("exports", ())
        return module, self._can_plan[module]

    async def prepare(self, call: Call) -> PreparedModel:
        if "files" in call.options:
            raise TypeError("the task's files are those of model=, so files= cannot be given")
        if call.options.get("success_codes"):
            raise TypeError("success_codes= would pass off a model's failure as a result")
        # Look for the program first, because a download may take minutes.
        module, can_plan = await self.find_program(call.program)
        most = await self._max_blob_bytes()
        files = {} if call.labels is None else {"model/labels.txt": Content.of(call.labels)}
        if can_plan:
            model = await asyncio.to_thread(
                open_model, call.model, LAYOUT.small_files, LAYOUT.weights
            )
            if model.graph and call.argv[0] == "run":
                model.small.clear()  # A config.json beside a lone graph may be anything.
            argv = _arguments(call, model.graph)
            files |= await self._load(_paths(model, list(model.small)))
            plan = await self._plan_and_fetch(module, argv, model, files, call.options, most)
            files |= await self._load(_paths(model, plan.weights))
        else:
            found = await asyncio.to_thread(find_model, call.model)
            # Such a program has no default for an empty prefix to replace.
            argv = [word for word in _arguments(call, "") if word != "--prefix="]
            files |= await self._load(found.files)
            plan = Plan(found.memory_mb, takes_files=call.argv[0] in TAKE_FILES)
        for warning in plan.warnings:
            warn(warning)
        limits = call.options.get("limits") or {}
        options = {**call.options, "files": files, "limits": {"memory_mb": plan.memory_mb} | limits}
        return PreparedModel(module, argv, options, plan, can_plan, "memory_mb" in limits, most)

    async def _max_blob_bytes(self) -> int:
        with suppress(ApiError, LookupError):  # Coordinators before 0.5.0 do not tell it.
            usage = await self._work.api.request("GET", "/usage", params={"limit": 1})
            return int(usage.json()["items"][0]["max_blob_bytes"])
        return sys.maxsize

    async def _load(self, files: dict[str, Path]) -> dict[str, Content]:
        """Hashes and checks files. A large one is hashed again only if it has changed."""
        contents = {}
        for name, path in files.items():
            key = file_version(path)
            contents[name] = self._contents.get(key) or await Content.load(path)
            check_download(path, contents[name].id)
            if is_large_file(path):
                _remember(self._contents, key, contents[name])
        return contents

    async def _plan_and_fetch(
        self,
        module: str,
        argv: list[str],
        model: Model,
        small: dict[str, Content],
        given: dict[str, Any],
        max_blob_bytes: int,
    ) -> Plan:
        options = {name: given[name] for name in PLAN_OPTIONS if name in given}
        requirements = (given.get("requirements") or {}).items()
        options["requirements"] = {key: it for key, it in requirements if key not in NOT_FOR_PLANS}
        for _ in range(MAX_PLANS):
            on_disk = sorted(model.weights.keys() - model.missing(model.weights))
            hashes = {path: content.id for path, content in small.items()}
            versions = [file_version(model.folder / path) for path in on_disk]
            key = json.dumps([module, argv, options, hashes, model.weights, versions], default=str)
            plan = self._plans.get(key)
            if plan is None:
                outlines = await asyncio.to_thread(_outlines, model, on_disk)
                plan = await self._ask(module, argv, model, small, outlines, options)
                _remember(self._plans, key, plan)
            for path in plan.weights:
                if (model.weights[path] or 0) > max_blob_bytes and path not in on_disk:
                    raise too_large(f"{path} of '{model.name}'", max_blob_bytes)
            if not await asyncio.to_thread(model.fetch, plan.weights):
                return plan
        raise MeshError("the program asks for other weights each time")

    async def _ask(
        self,
        module: str,
        argv: list[str],
        model: Model,
        small: dict[str, Content],
        outlines: dict[str, bytes],
        options: dict[str, Any],
    ) -> Plan:
        parsed = sum(each.size for each in small.values())
        parsed += max(map(len, outlines.values()), default=0)
        memory_mb = max((parsed * LAYOUT.planning_memory_factor) >> 20, LAYOUT.working_memory_mb)
        limits = {"memory_mb": min(memory_mb, LAYOUT.max_memory_mb), "output_bytes": MAX_PLAN_BYTES}
        listing = json.dumps({"name": model.name, "files": model.small | model.weights}).encode()
        files = {**small, **outlines}
        answer = await self._run(
            module, "--plan", *argv, input=listing, files=files, limits=limits, seed=0, **options
        )
        command = next(word for word in argv if not word.startswith("-"))
        try:
            return _read_plan(answer.json(), command, model)
        except (ValueError, TypeError, LookupError, OverflowError, RecursionError) as error:
            whose = f"task {answer.task.id}, which checks the model,"
            raise MeshError(f"{whose} gave an invalid plan: {error}") from None


def _read_plan(plan: dict[str, Any], command: str, model: Model) -> Plan:
    """Reads a plan, which comes from a node that may lie. It can only choose among the weights."""
    if not 0 < int(plan["memory_mb"]) <= LAYOUT.max_memory_mb:
        raise ValueError("no task can have its memory_mb")
    weights = [path for path in dict.fromkeys(plan["weights"]) if path not in model.small]
    for path in weights:
        if path not in model.weights:
            raise ValueError(f"it asks for {path!r}, which is not among the model's weights")
    return Plan(
        int(plan["memory_mb"]),
        takes_files=_takes_files(plan, command, model),
        per_task=min(max(int(plan["per_task"]), 1), LAYOUT.max_batch_items),
        weights=weights,
        warnings=[str(warning) for warning in plan["warnings"][:MAX_WARNINGS]],
    )


def _takes_files(plan: dict[str, Any], command: str, model: Model) -> bool:
    """The plan decides only where it must, because texts that are taken for paths would hand local
    files to a node."""
    if command != "classify":
        return command in TAKE_FILES
    if plan["items"] != "files":
        return False
    has_tokenizer = "tokenizer.json" in model.small or "tokenizer_config.json" in model.small
    if has_tokenizer and "preprocessor_config.json" not in model.small:
        raise ValueError("it asks for files, but the model takes texts")
    return True


def _arguments(call: Call, graph: str) -> list[str]:
    """Returns the program's arguments, in which the options for any command come first."""
    weights = call.weights or graph
    ignored = [f"--ignore-setting={name}" for name in call.ignore_settings]
    return [*([f"--weights={weights}"] if weights else []), *ignored, *call.argv]


def _paths(model: Model, paths: list[str]) -> dict[str, Path]:
    return {f"model/{path}": model.folder / path for path in paths}


def _outlines(model: Model, paths: list[str]) -> dict[str, bytes]:
    found = {path: outline_of(model.folder / path, LAYOUT.max_outline_bytes) for path in paths}
    return {f"outline/{path}": outline for path, outline in found.items() if outline is not None}


def _remember(memory: dict[Any, Any], key: object, value: object) -> None:
    if len(memory) >= REMEMBERED:
        memory.clear()
    memory[key] = value
