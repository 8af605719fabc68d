# SPDX-License-Identifier: Apache-2.0
"""The results of models. In each, `name` is the item's file or line, if it has one, and `answer` is
its part of the result of the task that computed it, with that task's receipt."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..base.errors import MeshError
from ..sets.results import warn_of_items
from ..tasks.answers import Answer, TaskFailed
from .inputs import Item
from .running import UNREADABLE, Computed


@dataclass(frozen=True)
class Embedding:
    """The vector of a text. `truncated` says that only the first `tokens` tokens were used."""

    name: str | None
    tokens: int
    truncated: bool
    vector: list[float] = field(repr=False)
    answer: Answer = field(repr=False)


@dataclass(frozen=True)
class Score:
    """How well a text answers a query; higher is better. `truncated` is as in Embedding."""

    name: str | None
    score: float
    tokens: int
    truncated: bool
    answer: Answer = field(repr=False)


@dataclass(frozen=True)
class ImageClass:
    """A class that an image or a text may belong to. `label` is None if classes have no names."""

    index: int
    label: str | None
    probability: float


@dataclass(frozen=True)
class Classification:
    """The most probable classes of an image or a text, best first."""

    name: str | None
    classes: list[ImageClass]
    answer: Answer = field(repr=False)


@dataclass(frozen=True)
class Entity:
    """A name in a text, from character `start` up to `end`."""

    label: str
    text: str
    start: int
    end: int
    probability: float


@dataclass(frozen=True)
class TextEntities:
    """The names in a text, in order."""

    name: str | None
    entities: list[Entity]
    answer: Answer = field(repr=False)


@dataclass(frozen=True)
class Transcript:
    """The words of a recording. Each of the `segments` has a `start` and an `end` in seconds, and
    its `text`."""

    name: str | None
    text: str
    language: str | None
    seconds: float
    segments: list[dict[str, Any]] = field(repr=False)
    answer: Answer = field(repr=False)


class Tensors(dict[str, Any]):
    """The outputs of a model, as NumPy arrays by name."""

    name: str | None
    answer: Answer


def read_results[T](
    items: Sequence[Item],
    outcomes: Sequence[Computed | Exception],
    read: Callable[[str | None, Computed], T],
    return_exceptions: bool,
) -> list[T]:
    """Converts the outcomes of items. Raises the first failure, with all results, unless failures
    should stay in the list."""
    results: list[Any] = []
    details = []
    for index, (item, outcome) in enumerate(zip(items, outcomes, strict=True)):
        result: Any = outcome
        if isinstance(outcome, Computed):
            details.append((item.label(index), outcome.details))
            try:
                result = read(item.name, outcome)
            except UNREADABLE as error:
                result = outcome.refusal(error)
        if isinstance(result, MeshError):
            result.index = index
        if isinstance(result, TaskFailed):
            result._mention(item.label(index))
        results.append(result)
    warn_of_items(details)
    failures = [result for result in results if isinstance(result, TaskFailed)]
    if failures and not return_exceptions:
        # A failure is the reason for any cancellations.
        first = min(failures, key=lambda failure: failure.task.status != "failed")
        first.results = results
        raise first
    return results
