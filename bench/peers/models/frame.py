# SPDX-License-Identifier: Apache-2.0
"""What the comparisons of this folder share."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from huggingface_hub import snapshot_download

from ambient_vcp import Mesh
from harness.machines import usage


@dataclass(frozen=True)
class Bench:
    """A running mesh that has the inference program."""

    connect: Callable[[], Mesh]  # returns a new client, since an old one remembers hashes and plans
    vcp: Callable[..., str]  # runs `vcp` with these arguments, and returns its output
    work: Path  # a folder for inputs and outputs
    scale: float
    servers: list[int]  # the process ids of the coordinator and the node

    def count(self, full: int) -> int:
        """Returns how many of a job's items to use."""
        return max(1, round(full * self.scale))

    def processor_seconds(self) -> float:
        """Returns the time used so far by this process, its finished children and the mesh."""
        mesh = sum(usage.process_seconds(pid, with_children=True) for pid in self.servers)
        return time.process_time() + usage.children_seconds() + mesh

    def take_peak_mb(self) -> int:
        """Returns the node's largest resident memory since the last call."""
        peak = usage.peak_mb(self.servers[-1])
        Path(f"/proc/{self.servers[-1]}/clear_refs").write_text("5")  # This resets the peak.
        return peak


@dataclass(frozen=True)
class Comparison:
    """One job, done by a peer on one thread and by the mesh. Each function does all of it: loading
    the model, reading the inputs and computing the results, with equal batches on both sides."""

    work: str
    model: Path
    peer_name: str
    peer: Callable[[], object]
    ours: dict[str, Callable[[], object]]  # by client: "vcp", "Python"


def download(name: str, *more: str) -> Path:
    patterns = ["*.json", "*.txt", "*.jinja", "model.safetensors", *more]
    return Path(snapshot_download(name, allow_patterns=patterns))
