# SPDX-License-Identifier: Apache-2.0
"""A tiny model for each job, made with numpy alone, and what the reference library makes of it.

Each module of this package has a list JOBS.
"""

import json
import struct
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np


@dataclass(frozen=True)
class TinyJob:
    name: str
    write_model: Callable[[Path], None]
    argv: list[str]
    input: bytes
    check: Callable[[bytes], None]  # compares the output with that of the reference library


def write_json(folder: Path, name: str, value: Any) -> None:
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(json.dumps(value))


def numbers(name: str, *shape: int, scale: float = 0.5) -> np.ndarray:
    """Returns numbers that depend only on a tensor's name, in every version of numpy."""
    generator = np.random.RandomState(list(name.encode()))
    return generator.uniform(-scale, scale, shape).astype("<f4")


def write_weights(folder: Path, tensors: dict[str, np.ndarray]) -> None:
    header: dict[str, Any] = {"__metadata__": {"format": "pt"}}
    data = b""
    for name, values in tensors.items():
        offsets = [len(data), len(data) + 4 * values.size]
        header[name] = {"dtype": "F32", "shape": values.shape, "data_offsets": offsets}
        data += values.astype("<f4").tobytes()
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    (folder / "model.safetensors").write_bytes(struct.pack("<Q", len(text)) + text + data)
