# SPDX-License-Identifier: Apache-2.0
"""Runs models from huggingface.co with the inference program of `clients/inference`."""

from __future__ import annotations

import asyncio
import json
import os
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ..base.errors import MeshError, warn
from ..receipts.claims import Request
from ..sets import AsyncSets
from ..tasks import waiting
from ..tasks.answers import Answer, TaskFailed, TaskInfo
from ..tasks.arguments import names_a_file
from ..tasks.files import LocalPath
from ..tasks.submission import TIME_LIMIT, Input, Program, read_input, submission
from ..tasks.work import Work
from .model_files import find_model

PROGRAM = "infer"


@dataclass(frozen=True)
class Embedding:
    """The vector of a text. `name` is its file's name, if it came from a file. `truncated` says
    that only the first `tokens` tokens were used. `answer` is the result of the task that computed
    the vector, and has the receipt."""

    name: str | None
    tokens: int
    truncated: bool
    vector: list[float] = field(repr=False)
    answer: Answer = field(repr=False)


@dataclass(frozen=True)
class ImageClass:
    """A class that an image may belong to. `label` is None if the classes have no names."""

    index: int
    label: str | None
    probability: float


@dataclass(frozen=True)
class Classification:
    """The most probable classes of an image, best first. `name` and `answer` are as in
    Embedding."""

    name: str | None
    classes: list[ImageClass]
    answer: Answer = field(repr=False)


class AsyncModels:
    """The models that a mesh can run, as `mesh.models`.

    `model` is a name on huggingface.co or a folder. `program` is the inference program, which
    `clients/inference/publish` puts on the mesh. A receipt vouches for it only if it is given by
    its id or as a file, because the server decides what a name stands for. `options` are as for
    `Mesh.run`, such as `verify` and `seed`. The calls raise TaskFailed if a task fails, and
    interrupting them cancels the tasks.
    """

    def __init__(
        self, work: Work, run: Callable[..., Awaitable[Answer]], read: Callable[[TaskInfo], Answer]
    ) -> None:
        self._work = work
        self._sets = AsyncSets(work)
        self._run = run
        self._read = read

    async def embed(
        self,
        /,
        texts: LocalPath | Iterable[Input],
        *,
        model: LocalPath = "sentence-transformers/all-MiniLM-L6-v2",
        prefix: str = "",
        per_task: int = 32,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Embedding]:
        """Turns texts into vectors, as a set. `texts` is a folder, or a list of texts and paths.
        `prefix` is put before each text. Each task loads the model once for `per_task` texts, which
        does not affect the vectors."""
        if per_task < 1:
            raise ValueError("per_task must be at least 1")
        items = _items_of("texts", texts)
        lines = [json.dumps(_text_of(item)) + "\n" for item in items]
        inputs = ["".join(lines[i : i + per_task]) for i in range(0, len(lines), per_task)]
        module, options = await self._prepare(program, model, options)
        argv = ["embed", "--lines", *([f"--prefix={prefix}"] if prefix else [])]
        answers = await self._run_set(module, argv, inputs, options)
        outputs = [(line, answer) for answer in answers for line in answer.text.splitlines()]
        embeddings = [
            Embedding(_name_of(item), **json.loads(line), answer=answer)
            for item, (line, answer) in zip(items, outputs, strict=True)
        ]
        if any(embedding.truncated for embedding in embeddings):
            warn("the model read only the start of some long texts; see `truncated`")
        return embeddings

    async def classify(
        self,
        /,
        images: LocalPath | Iterable[Input],
        *,
        model: LocalPath = "timm/resnet18.a1_in1k",
        top: int = 5,
        labels: Sequence[str] | None = None,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Classification]:
        """Finds the `top` classes of JPEG or PNG images, as a set. `images` is a folder, or a list
        of paths and bytes. `labels` has a name for each of the model's classes."""
        if isinstance(labels, (str, os.PathLike)):
            raise TypeError("labels is a list of names, not a file")
        given = _items_of("images", images)
        items = [Path(item) if isinstance(item, str) else item for item in given]
        module, options = await self._prepare(program, model, options)
        if labels is not None:
            lines = (" ".join(str(label).splitlines()) + "\n" for label in labels)
            options["files"]["model/labels.txt"] = "".join(lines)
        answers = await self._run_set(module, ["classify", f"--top={top}"], items, options)
        return [
            Classification(_name_of(item), [ImageClass(**each) for each in answer.json()], answer)
            for item, answer in zip(items, answers, strict=True)
        ]

    async def generate(
        self,
        /,
        prompt: Input,
        *,
        model: LocalPath = "HuggingFaceTB/SmolLM2-135M-Instruct",
        max_tokens: int = 256,
        temperature: float = 0,
        system: str | None = None,
        raw: bool = False,
        program: Program = PROGRAM,
        **options: Any,
    ) -> Answer:
        """Answers a prompt with a language model. A `temperature` of 0 takes the most probable
        tokens; above 0, they are drawn using the task's `seed`. `raw` continues the prompt instead
        of putting it into a chat."""
        if isinstance(prompt, list):
            raise TypeError("prompt is one text, not a list of messages; see also system=")
        argv = ["generate", f"--max-tokens={max_tokens}", f"--temperature={temperature}"]
        if system is not None:
            argv.append(f"--system={system}")
        if raw:
            argv.append("--raw")
        module, options = await self._prepare(program, model, options)
        return await self._run(module, *argv, input=prompt, **options)

    async def _prepare(
        self, program: Program, model: LocalPath, options: dict[str, Any]
    ) -> tuple[str, dict[str, Any]]:
        """Returns the program's id, and the options with the model's files and memory."""
        if "files" in options:
            raise TypeError("the task's files are those of model=, so files= cannot be given")
        # Look for the program first, because a download may take minutes.
        try:
            module = await self._work.upload(program)
        except FileNotFoundError as error:
            advice = "build and publish it with clients/inference/publish"
            raise FileNotFoundError(f"{error}; {advice}") from None
        found = await asyncio.to_thread(find_model, model)
        limits = {"memory_mb": found.memory_mb, **(options.get("limits") or {})}
        return module, {**options, "files": {**found.files}, "limits": limits}

    async def _run_set(
        self, module: str, argv: list[str], inputs: Sequence[Input], options: dict[str, Any]
    ) -> list[Answer]:
        """Runs a task for each input, and stops at the first failure."""
        if not inputs:
            return []
        # Nothing is random, so a fixed seed lets equal tasks use equal gas.
        options = await self._work.with_files({"seed": 0, **options})
        body = submission(module, None, argv, options.pop("time_limit", TIME_LIMIT), options)
        terms = {"name": options.get("name", ""), "tasks": len(inputs), "on_failure": "cancel"}
        requests: list[Request] = []
        id = await self._sets._create(terms, ((body, input) for input in inputs), requests.append)
        try:
            await self._sets.wait(id)
        except asyncio.CancelledError:
            with suppress(asyncio.TimeoutError, MeshError):
                await asyncio.wait_for(self._sets.cancel(id), waiting.CANCEL_SECONDS)
            raise
        tasks = [task async for task in self._sets.tasks(id)]
        for status in ("failed", "cancelled"):  # A failure is the reason for the cancellations.
            if task := next((task for task in tasks if task.status == status), None):
                raise TaskFailed(task)
        # With its request attached, a task's receipt is compared with the input and the model.
        return [
            self._read(replace(task, _request=request))
            for task, request in zip(tasks, requests, strict=True)
        ]


def _items_of(what: str, given: LocalPath | Iterable[Input]) -> list[Input]:
    """Returns the given items, or a folder's files except the hidden ones, sorted by name."""
    if isinstance(given, bytes):
        raise TypeError(f"{what} is a folder or a list; put a single item into a list")
    if isinstance(given, Mapping) or hasattr(given, "columns"):  # These would give their keys.
        raise TypeError(f"{what} is a folder or a list; pass one column, or a dictionary's values")
    if not isinstance(given, (str, os.PathLike)):
        return list(given)
    if not os.path.isdir(given):
        raise NotADirectoryError(f"there is no folder '{given}'; put a single item into a list")
    paths = sorted(path for path in Path(given).iterdir() if not path.name.startswith("."))
    if others := [path.name for path in paths if not path.is_file()]:
        warn(f"{given}: folders and broken links are left out: {', '.join(others)}")
    files: list[Input] = [path for path in paths if path.is_file()]
    if not files:
        raise ValueError(f"{given}: there are no files in it")
    return files


def _name_of(item: Input) -> str | None:
    return Path(item).name if isinstance(item, os.PathLike) else None


def _text_of(item: Input) -> str:
    if item is None:
        raise TypeError("a text is None")
    if names_a_file(item):
        warn(f"the text {item!r} is embedded; use Path({item!r}) for that file")
    try:
        return read_input(item).decode()
    except UnicodeDecodeError:
        raise ValueError(f"{_name_of(item) or 'an item of texts'} is not UTF-8 text") from None
