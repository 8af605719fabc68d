# SPDX-License-Identifier: Apache-2.0
"""Runs a batch that has an initializer, or whose calls may change values that matter afterwards.

All other batches run without this module, so their tasks are those of release 0.4.0.
"""

import gc
import pickle
import sys
import zlib
from functools import partial
from types import FunctionType, ModuleType
from typing import Any


class Checksum(pickle.Pickler):
    """The checksum of a value's state. The pickle is never stored or loaded."""

    def __init__(self, value: Any) -> None:
        self.sum = 0
        self.is_complete = True
        super().__init__(self, 5, buffer_callback=lambda it: self.write(it.raw()))
        try:
            self.dump(value)
        except (pickle.PicklingError, RecursionError):
            self.is_complete = False
        self.clear_memo()

    def write(self, data: Any) -> None:
        self.sum = zlib.crc32(data, self.sum)

    def reducer_override(self, value: Any) -> Any:
        if value is str:
            return NotImplemented
        if isinstance(value, (type, FunctionType, ModuleType)):  # Sent code cannot be imported.
            return str, (value.__name__,)
        try:
            recipe = value.__reduce_ex__(5)
        except MemoryError:
            raise
        except Exception:  # It hides its state, as a stream does.
            recipe = type(value).__name__
        if isinstance(recipe, str):
            return str, (recipe,)
        if len(recipe) == 3 and type(value).__module__.startswith("pandas."):
            return *recipe[:2], _without_cache(recipe[2])
        return recipe


def _without_cache(state: Any) -> Any:
    """Leaves out what pandas stores in an array when it is only read."""
    if type(state) is dict:
        return {name: it for name, it in state.items() if name != "_cache"}
    if type(state) is tuple:  # The attributes of an array are only present if there are any.
        return tuple(it for it in map(_without_cache, state) if type(it) is not dict or it)
    return state


class Worker:
    """Replaces `batch.run`. `shared` are the mutable values that several calls can reach."""

    def __init__(self, run: Any, shared: Any, has_initializer: bool, reports_changes: bool) -> None:
        self._run = run
        self._shared = shared
        self._has_initializer = has_initializer
        self._reports_changes = reports_changes
        self._seeded: dict[Any, int] = {}  # the generators that the initializer left, and how
        self._has_changed = False

    def __call__(self, calls: list[Any]) -> tuple[Any, ...]:
        results, error, shown = self._run([(self._run_calls, (calls,), {})])
        drawn = sorted(state for it, state in self._seeded.items() if Checksum(it).sum != state)
        notes = {"changed": self._reports_changes and self._has_changed, "drawn": drawn}
        return results and results[0], error, shown, notes

    def _run_calls(self, calls: list[Any]) -> list[Any]:
        """Returns the results of the first calls, which cannot have seen another's changes."""
        if self._has_initializer:
            self._initialize(*calls.pop(0)[:2])
        original = Checksum(self._shared)
        results = []
        for call in calls:
            before = Checksum(call).sum if self._reports_changes else None
            results.append(call[0](*call[1], **call[2]))
            self._has_changed |= before is not None and Checksum(call).sum != before
            # This follows every call, because a later one might undo a change.
            is_same = not self._shared or Checksum(self._shared).sum == original.sum
            self._has_changed |= not is_same
            if not (is_same and original.is_complete):
                break
        return results

    def _initialize(self, initializer: Any, args: Any) -> None:
        before = _generators()
        initializer(*args)
        self._seeded = {it: state for it, state in _generators().items() if before.get(it) != state}
        for module, generator in _global_generators().items():
            if generator in self._seeded:
                module.seed = partial(self._reseed, module.seed, generator)

    def _reseed(self, seed: Any, generator: Any, /, *args: Any, **keywords: Any) -> None:
        """Forgets the initializer's seed if a call replaces it before the first draw."""
        if generator in self._seeded and self._seeded[generator] == Checksum(generator).sum:
            del self._seeded[generator]
        seed(*args, **keywords)


def wrap(*args: Any) -> Worker:
    """Creates a worker, because a call can refer only to the functions of a rider."""
    return Worker(*args)


def checksum(value: Any) -> int:
    """Offers checksums to the rider `nested`."""
    return Checksum(value).sum


def _global_generators() -> dict[Any, Any]:
    found = {}
    if module := sys.modules.get("random"):
        found[module] = module._inst
    if module := sys.modules.get("numpy.random"):
        found[module] = module.get_bit_generator()
    return found


def _generators() -> dict[Any, int]:
    """Returns all random generators, with the checksums of their states."""
    names = {"random": "Random", "numpy.random": "BitGenerator"}
    kinds = tuple(getattr(sys.modules[it], name) for it, name in names.items() if it in sys.modules)
    found = [it for it in gc.get_objects() if issubclass(type(it), kinds) and it.__hash__]
    return {it: Checksum(it).sum for it in (*found, *_global_generators().values())}
