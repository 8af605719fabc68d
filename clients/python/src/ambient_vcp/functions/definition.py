# SPDX-License-Identifier: Apache-2.0
"""Splits calls into the parts that they share, which are input files, and their own input."""

from __future__ import annotations

import inspect
import json
import os
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .. import guest
from ..base.errors import warn, warn_of_difference
from ..calls.encoding import PLAIN
from ..calls.runtime import FILE, runtime
from ..interpreter import DEFAULT_VERSION, LINKED_MODULES, MODULES_WITH_SCIPY
from ..tasks.answers import NEWER_SYNTAX
from ..tasks.uploads.content import Content
from ..tasks.waiting import Check
from .certain_imports import certain_imports
from .habits.hidden_folders import HiddenFolders
from .habits.random_generators import SentGenerators, reseeds_first
from .habits.references import SKLEARN_CALL, Habits
from .habits.settings import lost_settings
from .layer import Context, Layer, Terms, Unsendable, describe
from .origins import Origin, Origins, top_level
from .reducing import Extended
from .results import decode_result
from .sender import Sender
from .sent_paths import contents_of
from .watching import REAL_STDOUT

SHARED_BYTES = 4096  # Larger keyword arguments are stored once, in a file.
PROJECT = re.compile(r"\w+(-[A-Za-z]\w*)*")  # the start of a requirement or of a wheel's name


@dataclass(frozen=True)
class Call:
    """The input of one call, and the top-level modules that it needs beyond the standard ones."""

    input: bytes
    imports: frozenset[str]
    required: Mapping[str, Sequence[str]]  # each with the names through which it is used
    optional: Mapping[str, Sequence[str]]
    needs_scratch: bool
    new_syntax: str  # why the default version of Python cannot compile its code, or ""
    files: Mapping[str, Content]  # those that its own arguments bring along
    seed: int | None = None  # if it has one of its own
    check: Check | None = None  # with the option `compare`

    @property
    def file_bytes(self) -> int:
        return sum(content.size for content in self.files.values())


@dataclass
class _Snapshot:
    """The small keyword arguments of a map that can change, encoded when the map was created."""

    values: dict[str, Any]
    layer: Layer
    content: bytes
    is_needed: bool = False  # whether the values have changed since


class Definition:
    """A function and everything that it uses, as they are now. Raises TypeError if a part cannot
    be sent. `modules` are the top-level modules that the caller sends as files, and `generators`
    are those of its earlier calls."""

    def __init__(
        self,
        function: Any,
        exact: bool,
        packages: Sequence[Any],
        modules: Collection[str],
        generators: SentGenerators | None = None,
        terms: Terms | None = None,
    ) -> None:
        self.name: str = getattr(function, "__name__", type(function).__name__)
        origins = _origins(function, packages)
        self._context = Context(function, origins, bool(packages), modules, terms or Terms())
        self._layer: Layer = Sender(self._context)
        self._keywords: dict[str, Any] = {}
        self._snapshot: _Snapshot | None = None
        self._sent_generators = generators or SentGenerators()
        self._bound_generators: dict[int, object] = {}  # those in the keyword arguments, by id
        try:
            if _suspends(function):
                raise Unsendable((), "it is a generator or a coroutine")
            content = self._layer.write((function, exact))
        except Unsendable as error:
            raise TypeError(f"{self.name} cannot be sent: {error}") from error.__cause__
        self.files = {FILE: runtime(), guest.DEFINITION: content}
        self._warn(self._layer, "a variable", is_shared=True)
        self.sent_files: dict[str, Content] = {}  # the marked files that all calls share
        self._shared_paths = self._layer.files.copy()
        self.hidden_folders = HiddenFolders()
        self._warned: set[str] = set()
        self._examined: tuple[Habits | None, frozenset[str], bool] = None, frozenset(), False
        self._needs_scratch = False
        self.names_real_stdout = False  # in any call so far
        self._examine(self._layer, frozenset({*self._layer.required, *self._layer.wanted}))

    def bind(self, keywords: Mapping[str, Any], *, is_shared: bool) -> None:
        """Sets the keyword arguments of all calls, and moves the large ones into a file."""
        large: dict[str, Any] = {}
        small: dict[str, Any] = {}
        for name, value in keywords.items():
            if isinstance(value, str) or type(value) not in (*PLAIN, int):
                layer, content = self._arguments(value, name)
                self._warn(layer, "an argument", is_shared=is_shared)
                self._shared_paths.update(layer.files)
                self._bound_generators.update((id(it), it) for it, _ in layer.random_generators)
                if len(content) > SHARED_BYTES:
                    large[name] = value
                elif type(value) not in (str, bytes):
                    small[name] = value
        self.hidden_folders.add(self._shared_paths, {})
        for place, source in self._shared_paths.items():
            self.sent_files.update(contents_of(place, source))
        self._keywords = {name: None if name in large else it for name, it in keywords.items()}
        if large:
            self._layer, self.files[guest.KEYWORDS] = self._arguments(large)
        if not is_shared:
            self._warn_of_repeats(self._bound_generators.values())
        elif small:
            self._snapshot = _Snapshot(small, *self._arguments(small))

    def share(self, extend: Callable[[Layer], None]) -> Layer:
        """Adds a layer that all calls share, in the place of large keyword arguments. `extend`
        fills it. Its warnings and its marked files are left to the calls."""
        self._layer, self.files[guest.KEYWORDS] = self._arguments(Extended({}, extend))
        for place, source in self._layer.files.items():
            if isinstance(source, bytes):
                self._shared_paths[place] = source
                self.sent_files.update(contents_of(place, source))
        return self._layer

    def call(self, args: Sequence[Any], called: Collection[Any] = ()) -> Call:
        """Encodes a call. Small keyword arguments are encoded with the positional ones, because
        they may refer to the same objects. Once they have changed, their snapshot replaces them.
        `called` are the arguments that the function always calls."""
        keywords, below, captured = self._keywords, self._layer, []
        if self._snapshot and self._has_changed(self._snapshot):
            keywords = {**keywords, **dict.fromkeys(self._snapshot.values)}
            below, captured = self._snapshot.layer, [json.loads(self._snapshot.content)]
        layer, content = self._arguments(
            [[*args], keywords], below=below, keywords=self._has_keywords(), captured=captured
        )
        self._warn(layer, "an argument", is_shared=False)
        self.hidden_folders.add(layer.files, layer.habits.functions)
        self._warn_of_repeats(
            it
            for it, _ in layer.random_generators
            if id(it) not in self._bound_generators
            and not (called and all(reseeds_first(function, it) for function in called))
        )
        imports = frozenset({*layer.required, *layer.wanted})
        self._examine(layer, imports)
        # This machine lacks these, so a call that need not reach their import may work without
        # them, and must not change to another version of Python.
        if doubtful := MODULES_WITH_SCIPY.intersection(layer.wanted).difference(layer.required):
            functions = [self._context.function, *called]
            imports -= doubtful - certain_imports(functions, self._context.origins)
        files: dict[str, Content] = {}
        for place, source in layer.files.items():
            if self._shared_paths.get(place) != source:
                files.update(contents_of(place, source))
        needs = layer.required, layer.optional, self._needs_scratch, layer.habits.new_syntax
        return Call(content, imports, *needs, files)

    def check(self, call: Call, provided: Collection[str], version: str = DEFAULT_VERSION) -> None:
        """Raises TypeError unless nodes will have the modules and the Python that a call needs."""
        if call.new_syntax and version == DEFAULT_VERSION:
            reason = f"nodes run Python {version}: {call.new_syntax}. {NEWER_SYNTAX}"
            raise TypeError(f"{self.name} cannot be sent: {reason}")
        for module, trail in call.required.items():
            if module not in provided:
                advice = (
                    "the interpreter in use does not have it"
                    if module in LINKED_MODULES
                    else "name the package that provides it in the option packages=[...]"
                )
                user = f"it uses {describe(trail)}, which" if trail else "an argument"
                raise TypeError(f"{self.name} cannot be sent: {user} needs {module}; {advice}")
        for module in call.optional.keys() - provided:
            warn(
                f"{self.name} runs without {module} on nodes, so its results may differ; to bring "
                "it along, name its package in the option packages=[...]"
            )

    def result(self, output: bytes) -> Any:
        return decode_result(output, self._context.returnable)

    @property
    def sent_classes(self) -> list[Any]:
        return list(self._context.returnable.values())

    @property
    def source_files(self) -> list[str]:
        return list(self._context.source_files)

    def _examine(self, layer: Layer, imports: frozenset[str]) -> None:
        """Warns of the habits of a layer's code, unless they are those of the previous call."""
        habits, env = layer.habits, self._context.terms.env
        is_naive = layer.has_naive_times
        if self._examined[0] is habits and self._examined[1:] == (imports, is_naive):
            return
        self._examined = habits, imports, is_naive
        self._needs_scratch = habits.needs_scratch
        self.names_real_stdout |= habits.refers_to(REAL_STDOUT)
        if self._context.terms.is_reusable:  # No rider reports which descriptor such a call opens.
            self.names_real_stdout |= habits.opens_descriptor
        packages = {*imports, *layer.optional}
        configured = packages - {"sklearn"} if SKLEARN_CALL in habits.references else packages
        has_packages = bool(packages - {"numpy", "pandas"})
        running_clock = self._context.terms.running_clock
        for message in (
            *habits.warnings(self.name, env, has_packages, running_clock, is_naive),
            *lost_settings(self.name, habits, configured, env),
        ):
            if message not in self._warned:
                warn_of_difference(message)
                self._warned.add(message)

    def _has_keywords(self) -> bool:
        return guest.KEYWORDS in self.files

    def _has_changed(self, snapshot: _Snapshot) -> bool:
        if not snapshot.is_needed:
            try:
                snapshot.is_needed = self._arguments(snapshot.values)[1] != snapshot.content
            except TypeError:  # They now contain something that cannot be sent.
                snapshot.is_needed = True
        return snapshot.is_needed

    def _arguments(
        self, value: Any, name: str | None = None, below: Layer | None = None, **more: Any
    ) -> tuple[Layer, bytes]:
        layer = Sender(self._context, below or self._layer)
        try:
            return layer, layer.write(value, **more)
        except Unsendable as error:
            which = f"the argument {name}" if name else "an argument"
            raise TypeError(f"{which} of {self.name} cannot be sent: {error}") from error.__cause__

    def _warn(self, layer: Layer, holder: str, *, is_shared: bool) -> None:
        for message in layer.warnings:
            warn_of_difference(message)
        for change in layer.changes:
            warn(f"{holder} of {self.name} contains {change}")
        for generator, trail in layer.random_generators if is_shared else ():
            if reseeds_first(self._context.function, generator):
                continue
            warn_of_difference(
                f"every call of {self.name} gets a copy of the random generator in "
                f"{trail[-1] if trail else holder}, and draws the same numbers; "
                "create it inside the function"
            )

    def _warn_of_repeats(self, generators: Iterable[object]) -> None:
        for generator in generators:
            if self._sent_generators.repeats(generator):
                warn_of_difference(
                    f"{self.name} gets a copy of the same random generator as an earlier call, and "
                    "draws the same numbers; give each call its own generator or seed"
                )


def _origins(function: Any, packages: Sequence[Any]) -> Origins:
    """Settles the doubtful cases. A package that the caller names is imported, even from an
    editable installation. Otherwise the function's own package is sent, even if it is installed."""
    known: dict[str, Origin] = {}
    home = top_level(getattr(function, "__globals__", {}).get("__name__", "__main__"))
    if home not in LINKED_MODULES and Origins({}).of(home) is Origin.PACKAGE:
        known[home] = Origin.LOCAL
    for package in [packages] if isinstance(packages, (str, os.PathLike)) else packages:
        if name := PROJECT.match(os.path.basename(str(package))):
            known[name[0].replace("-", "_")] = Origin.PACKAGE
    return Origins(known)


def _suspends(function: Any) -> bool:
    tests = (inspect.isgeneratorfunction, inspect.iscoroutinefunction, inspect.isasyncgenfunction)
    return any(test(function) for test in tests)
