# SPDX-License-Identifier: Apache-2.0
"""Runs a call in a forked process, and encodes its result as a node would."""

from __future__ import annotations

import dataclasses
import gc
import os
import pickle
import random
import sys
import time
import traceback
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ... import guest
from ...science import catalog
from ..origins import THIS_PACKAGE
from ..riders import paths, returned_errors, science
from ..sending_science import TABLES
from . import workspace

MAX_RECURSION_LIMIT = 2**31 - 1
OUTCOME = "outcome"  # the file in which a run leaves it
REPLAY = "replay"  # If this file exists, a run begins with the earlier calls of its batch.


@dataclasses.dataclass(frozen=True)
class Outcome:
    """What a call did. The names of exceptions have no module, which may be another on nodes."""

    output: bytes = b""
    raised: str = ""
    trace: str = ""
    excuse: str = ""  # why the exception shows no fault of the sandbox, if that is so
    used_generator: bool = False  # whether it drew from a global one, or seeded it


@dataclasses.dataclass(frozen=True)
class LocalRun:
    """`call` gets `arguments`, a list of the positional ones and a dictionary of the others.
    `returnable` is that of the call's definition. `replay` is like `call`, but first makes the
    earlier calls of its batch."""

    call: Callable[..., Any]
    arguments: tuple[list[Any], dict[str, Any]]
    returnable: Mapping[str, Any]
    exact: bool
    env: Mapping[str, str]
    replay: Callable[..., Any] | None

    def __call__(self, folder: Path) -> None:
        workspace.enter(folder)
        os.environ.update(self.env)
        time.tzset()
        _stay_in_this_process()
        self._install_riders()
        gc.freeze()  # The finalisers of the parent's garbage might delete its files.
        gc.enable()
        outcome = self._outcome(folder)
        with open(folder / OUTCOME, "wb") as file:
            pickle.dump(outcome, file)

    def _outcome(self, folder: Path) -> Outcome:
        has_drawn = _seed_generators()
        has_returned = False
        call = self.replay if self.replay and (folder / REPLAY).exists() else self.call
        _discount_own_frames()
        try:
            result = call(*self.arguments[0], **self.arguments[1])
            has_returned = True
            return Outcome(self._encoded(result), used_generator=has_drawn())
        except BaseException as error:  # On a node, sys.exit is an exception like any other.
            trace = error.__traceback__ and error.__traceback__.tb_next
            text = "".join(traceback.format_exception(type(error), error, trace))
            excuse = _excuse(error, folder, has_returned)
            return Outcome(b"", type(error).__name__, text, excuse, has_drawn())

    def _install_riders(self) -> None:
        paths.install()
        if returned_errors.TAG in self.returnable:
            returned_errors._extend_encoder()
        if catalog.TAG in self.returnable:
            science.install(TABLES)
            for key, function in self.returnable.items():
                if "=" in key:
                    science.remember(key.partition("=")[0], function, key)

    def _encoded(self, result: Any) -> bytes:
        sent = self.returnable.items()
        keys = {id(it): key for key, it in sent if isinstance(it, type) or type(it) is object}
        encoder = vars(guest)["Encoder"](keys)  # A rider may have replaced the class.
        tree = encoder.encode(result) if self.exact else encoder.encode_like_json(result)
        return guest.pack(encoder.result(tree))


def read_outcome(folder: Path) -> Outcome:
    """Reads and removes what a run has left. Only this user can write to the folder."""
    outcome: Outcome = pickle.loads((folder / OUTCOME).read_bytes())
    (folder / OUTCOME).unlink()
    return outcome


def _stay_in_this_process() -> None:
    """Makes decorated functions and nested loops run here and in one thread, as on a node. The
    threads of OpenMP do not survive a fork, so a library would wait for them forever."""
    package = sys.modules[THIS_PACKAGE]
    for kind in (package.Function, package.AsyncFunction):
        kind.__call__ = lambda self, /, *args, **keywords: self.__wrapped__(*args, **keywords)
    if configure := getattr(sys.modules.get("joblib"), "parallel_config", None):
        configure(backend="sequential")
    if limit := getattr(sys.modules.get("threadpoolctl"), "threadpool_limits", None):
        limit(1)


def _discount_own_frames() -> None:
    """Keeps the frames that led to the fork from counting against the call's recursion limit."""
    depth = sum(1 for _ in traceback.walk_stack(sys._getframe()))
    get_limit, set_limit = sys.getrecursionlimit, sys.setrecursionlimit
    vars(sys).update(
        getrecursionlimit=lambda: get_limit() - depth,
        setrecursionlimit=lambda limit: set_limit(min(limit + depth, MAX_RECURSION_LIMIT)),
    )
    sys.setrecursionlimit(get_limit())


def _seed_generators() -> Callable[[], bool]:
    """Seeds the global generators anew, like those of a node. The result tells whether one of them
    has been used since."""
    modules: list[Any] = [random, *filter(None, [sys.modules.get("numpy.random")])]

    def states() -> list[bytes]:
        return [pickle.dumps(it.getstate() if it is random else it.get_state()) for it in modules]

    for module in modules:
        module.seed()
    seeded = states()
    return lambda: states() != seeded


def _excuse(error: BaseException, folder: Path, has_returned: bool) -> str:
    # A TypeError refuses a value. Any other error means that its package has another version here.
    if has_returned and not isinstance(error, TypeError):
        return f"its local result cannot be converted: {type(error).__name__}: {error}"
    # A package such as pandas raises its own ImportError for an optional module.
    for each in (error, error.__context__) if isinstance(error, ImportError) else ():
        if isinstance(each, ModuleNotFoundError):
            return f"its local run lacks the module {each.name}"
    path = str(error.filename) if isinstance(error, OSError) else ""
    return f"its local run lacks {path}" if workspace.is_place_on_nodes(folder, path) else ""
