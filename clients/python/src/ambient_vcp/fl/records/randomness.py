# SPDX-License-Identifier: Apache-2.0
"""Controls the global generators of `random`, numpy and PyTorch while the user's code sees records.

With a fixed seed, a record's dropout mask follows from its position, so removing one record would
change the gradients of all later ones.
"""

from __future__ import annotations

import pickle
import random
import secrets
import sys
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

import numpy

# Sites in other threads must not put a seeded state back while this one draws.
_TURN = threading.RLock()


@contextmanager
def borrowed_generators() -> Iterator[None]:
    """Restores the generators afterwards, so that their state shows nothing of the records."""
    with _TURN, ExitStack() as restore:
        restore.callback(random.setstate, random.getstate())
        restore.callback(numpy.random.set_state, numpy.random.get_state(legacy=False))
        for generator in _torch_generators():
            restore.callback(generator.set_state, generator.get_state())
        yield


def reseed(seed: int | None = None) -> None:
    """Seeds all generators, by default from the operating system."""
    random.seed(secrets.randbits(128) if seed is None else seed)
    numpy.random.seed(random.getrandbits(32))
    for generator in _torch_generators():
        generator.manual_seed(random.getrandbits(63))


def generator_states() -> bytes:
    """Returns bytes that change whenever a generator is used or seeded."""
    of_torch = [generator.get_state().numpy() for generator in _torch_generators()]
    return pickle.dumps([random.getstate(), numpy.random.get_state(legacy=False), of_torch])


def _torch_generators() -> list[Any]:
    if "torch" not in sys.modules:
        return []
    torch = __import__("torch")  # This waits if another thread is still importing it.
    return [torch.default_generator, *torch.cuda.default_generators]
