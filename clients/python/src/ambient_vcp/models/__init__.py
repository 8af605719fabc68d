# SPDX-License-Identifier: Apache-2.0
"""Runs models from huggingface.co with the inference program of `clients/inference`."""

from __future__ import annotations

import json
import os
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable, Sequence
from pathlib import Path
from typing import Any

from ..base.errors import MeshError, warn
from ..base.shared_lists import DEFAULT_MODELS
from ..sets.doubts import about_fixed_options
from ..tasks.answers import Answer, TaskInfo
from ..tasks.files import LocalPath
from ..tasks.submission import Input, Program, refuse_repair
from ..tasks.work import Work
from .inputs import Item, Items, as_text, convert, prepare_output
from .jobs import MODELS_PREFIX, TEXTS_PER_TASK, Job, Jobs
from .openai import ApiRequest, Requests, read_requests
from .results import (
    Classification,
    Embedding,
    Entity,
    ImageClass,
    Score,
    Tensors,
    TextEntities,
    Transcript,
    read_results,
)
from .running import Computed
from .tensors import decode_arrays, encode_arrays, save_vectors

__all__ = [
    "AsyncModels",
    "Classification",
    "Embedding",
    "Entity",
    "ImageClass",
    "Score",
    "Tensors",
    "TextEntities",
    "Transcript",
]

PROGRAM = "infer"
LANGUAGE_MODEL = DEFAULT_MODELS["generate"]


class AsyncModels:
    """The models that a mesh can run, as `mesh.models`.

    `model` is NAME or NAME@REVISION on huggingface.co, a folder or an .onnx file. `weights` chooses
    one of its files, and `ignore_settings` names settings that the program need not know. `program`
    is the inference program, which `ambient_vcp.publish` puts on the mesh. A receipt vouches
    for it only if it is given by its id or as a file, because the server decides what a name stands
    for. Other `options` are as for `Mesh.run`, such as `verify` and `seed`.

    Many items are a list, a folder, one file, or a table in CSV or JSON Lines with its `column`.
    A table that is not in Unicode needs its `encoding`, such as "windows-1252".

    Items run as a set, with up to `per_task` in a task, which does not affect the results. If an
    item fails, the call raises TaskFailed, whose `results` has those of all items. With
    `return_exceptions=True`, errors stay in the list instead. An interrupted call cancels its set.
    With `repair=True`, suspect results are repaired before the call returns, as in `sets.wait`.
    """

    def __init__(
        self, work: Work, run: Callable[..., Awaitable[Answer]], read: Callable[[TaskInfo], Answer]
    ) -> None:
        self._jobs = Jobs(work, run, read)
        self._run = run

    async def embed(
        self,
        /,
        texts: Items,
        *,
        model: LocalPath = DEFAULT_MODELS["embed"],
        prefix: str = MODELS_PREFIX,
        per_task: int = TEXTS_PER_TASK,
        dimensions: int | None = None,
        npy: LocalPath | None = None,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Embedding]:
        """Turns texts into vectors. `prefix` is put before each text, and `dimensions` keeps only
        the start of each vector. `npy` is a file in which to save them too, as one array.
        Unless `per_task` is given, a program that can plan chooses it."""
        given = None if prefix is MODELS_PREFIX else prefix
        argv = ["embed", *_options(prefix=given, dimensions=dimensions)]
        job = Job.of(argv, model, program, {**options, "per_task": per_task})
        items = job.items(texts)
        if npy is not None:
            prepare_output(npy, (item.table or item.source for item in items))
        for doubt in about_fixed_options({"prefix": prefix}, ("file", "index")):
            warn(doubt)
        convert(items, lambda item: as_text(item).encode(), job.return_exceptions)

        def read(name: str | None, result: Computed) -> Embedding:
            line = result.details.get("line") or result.answer.bytes
            return Embedding(name, **json.loads(line), answer=result.answer)

        outcomes = await self._jobs.outcomes(job, items)
        embeddings = read_results(items, outcomes, read, job.return_exceptions)
        _warn_if_truncated(embeddings)
        if npy is not None:
            save_vectors(npy, [getattr(each, "vector", None) for each in embeddings])
        return embeddings

    async def rerank(
        self,
        /,
        query: str,
        texts: Items,
        *,
        model: LocalPath = DEFAULT_MODELS["rerank"],
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Score]:
        """Scores how well each text answers a query. The scores are in the order of the texts."""
        job = Job.of(["rerank"], model, program, options)
        items = job.items(texts)

        def as_pair(item: Item) -> bytes:
            pair = {"query": query, "text": as_text(item)}
            return json.dumps(pair, ensure_ascii=False, separators=(",", ":")).encode()

        convert(items, as_pair, job.return_exceptions)
        scores = await self._map(job, items, lambda name, it: Score(name, **it.json(), answer=it))
        _warn_if_truncated(scores)
        return scores

    async def classify(
        self,
        /,
        images: Items,
        *,
        model: LocalPath = DEFAULT_MODELS["classify"],
        top: int = 5,
        labels: Sequence[str] | None = None,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Classification]:
        """Finds the `top` classes of JPEG, PNG or WebP images, or of texts. In a list, a string is
        a path if the model takes images, and otherwise a text. `labels` names each class."""
        if isinstance(labels, (str, os.PathLike)):
            raise TypeError("labels is a list of names, not a file")
        if labels is not None:
            lines = (" ".join(str(label).splitlines()) + "\n" for label in labels)
            options["labels"] = "".join(lines).encode()
        job = Job.of(["classify", f"--top={top}"], model, program, options)

        def read(name: str | None, answer: Answer) -> Classification:
            return Classification(name, [ImageClass(**each) for each in answer.json()], answer)

        return await self._map(job, job.items(images), read)

    async def entities(
        self,
        /,
        texts: Items,
        *,
        model: LocalPath = DEFAULT_MODELS["entities"],
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[TextEntities]:
        """Finds the names of people, places and the like in texts."""
        job = Job.of(["entities"], model, program, options)

        def read(name: str | None, answer: Answer) -> TextEntities:
            return TextEntities(name, [Entity(**each) for each in answer.json()], answer)

        return await self._map(job, job.items(texts), read)

    async def transcribe(
        self,
        /,
        recordings: Items,
        *,
        model: LocalPath = DEFAULT_MODELS["transcribe"],
        language: str | None = None,
        translate: bool = False,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Transcript]:
        """Turns recordings or the sound of videos into text. A list has their paths or bytes.
        `language` is a code such as "en"; by default it is detected. `translate` gives English."""
        argv = ["transcribe", *_options(language=language), *(["--translate"] if translate else [])]
        job = Job.of(argv, model, program, options)
        items = job.items(recordings)
        return await self._map(
            job, items, lambda name, it: Transcript(name, **it.json(), answer=it)
        )

    async def generate(
        self,
        /,
        prompt: Input,
        *,
        model: LocalPath = LANGUAGE_MODEL,
        max_tokens: int = 256,
        temperature: float = 0,
        system: str | None = None,
        raw: bool = False,
        date: str | None = None,
        program: Program = PROGRAM,
        **options: Any,
    ) -> Answer:
        """Answers a prompt with a language model. A `temperature` of 0 takes the most probable
        tokens; above 0, they are drawn using the task's `seed`. `raw` continues the prompt instead
        of putting it into a chat. `date`, such as "2025-01-31", is for templates that use it."""
        if isinstance(prompt, list):
            raise TypeError(
                "prompt is one text, not a list of messages; see system=, generate_many and batch"
            )
        argv = _generating(max_tokens, temperature, system, date, raw)
        job = Job.of(argv, model, program, options)
        refuse_repair(options)
        if job.column or job.encoding or job.per_task or job.return_exceptions:
            raise TypeError(
                "column, encoding, per_task and return_exceptions are for generate_many"
            )
        ready = await self._jobs.preparer.prepare(job.call)
        answer = await self._run(ready.module, *ready.argv, input=prompt, **ready.options)
        # Outside a batch, the program logs its warning, such as that the text was cut off.
        said = answer.log.rstrip("\n").rpartition("\n")[2].partition("infer: ")[2]
        if said and said.isprintable() and said not in ready.plan.warnings:
            warn(said)
        return answer

    async def generate_many(
        self,
        /,
        prompts: Items,
        *,
        model: LocalPath = LANGUAGE_MODEL,
        max_tokens: int = 256,
        temperature: float = 0,
        system: str | None = None,
        raw: bool = False,
        date: str | None = None,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Answer]:
        """Like `generate`, for many prompts. With a `seed`, each gets the answer that it would get
        alone."""
        argv = _generating(max_tokens, temperature, system, date, raw)
        job = Job.of(argv, model, program, options)
        return await self._map(job, job.items(prompts), lambda name, answer: answer)

    async def run(
        self, /, inputs: Any, *, model: LocalPath, program: Program = PROGRAM, **options: Any
    ) -> Tensors:
        """Runs any ONNX model on one array, on a mapping of arrays by name, or on the path of a
        file with them. It needs NumPy."""
        item = Path(inputs) if isinstance(inputs, str) else inputs
        [outputs] = await self.run_many([item], model=model, program=program, **options)
        return outputs

    async def run_many(
        self,
        /,
        inputs: LocalPath | Iterable[Any],
        *,
        model: LocalPath,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[Tensors]:
        """Like `run`, for many items."""
        job = Job.of(["run"], model, program, options)
        items = job.items(inputs)

        def encoded(item: Item) -> Any:
            return item.source.encode() if item.table else encode_arrays(item.source)

        convert(items, encoded, job.return_exceptions)
        return await self._map(job, items, decode_arrays)

    async def batch(
        self,
        /,
        requests: Requests,
        output: LocalPath | None = None,
        *,
        model: LocalPath | None = None,
        program: Program = PROGRAM,
        **options: Any,
    ) -> list[dict[str, Any]]:
        """Answers requests for /v1/embeddings and /v1/chat/completions in the format of OpenAI's
        batch API: a file of JSON Lines, or a list. Returns a response for each, and writes them to
        `output`. A bad request gets an `error`. `model` replaces the model that each names."""
        options["seed"] = options.get("seed") or 0
        lines = read_requests(requests, model, options["seed"], options.get("encoding"))
        if output is not None:
            prepare_output(
                output, [Path(requests)] if isinstance(requests, (str, os.PathLike)) else []
            )
        if not (await self._jobs.preparer.find_program(program))[1]:
            raise MeshError("this needs the inference program of release 0.4.0 or later")
        groups: dict[tuple[str, str], list[ApiRequest]] = defaultdict(list)
        for line in lines:
            if not line.error:
                groups[line.command, line.model].append(line)
        jobs = [
            (Job.of([command], name, program, options), group)
            for (command, name), group in groups.items()
        ]
        await self._jobs.answer_requests(jobs, is_chosen=model is not None)
        responses = [line.response() for line in lines]
        if output is not None:
            Path(output).write_text("".join(json.dumps(each) + "\n" for each in responses))
        if failed := sum(bool(line.error) for line in lines):
            warn(f"{failed} of {len(lines)} requests failed; their responses say why")
        return responses

    async def _map[T](
        self, job: Job, items: list[Item], read: Callable[[str | None, Answer], T]
    ) -> list[T]:
        outcomes = await self._jobs.outcomes(job, items)
        return read_results(
            items, outcomes, lambda name, result: read(name, result.answer), job.return_exceptions
        )


def _options(**values: object) -> list[str]:
    return [f"--{name}={value}" for name, value in values.items() if value is not None]


def _generating(
    max_tokens: int, temperature: float, system: str | None, date: str | None, raw: bool
) -> list[str]:
    argv = ["generate", f"--max-tokens={max_tokens}", f"--temperature={temperature}"]
    return [*argv, *_options(system=system, date=date), *(["--raw"] if raw else [])]


def _warn_if_truncated(results: Sequence[object]) -> None:
    if any(getattr(result, "truncated", False) for result in results):
        warn("the model read only the start of some long texts; see `truncated`")
