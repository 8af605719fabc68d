# SPDX-License-Identifier: Apache-2.0
"""The processor time and memory that processes have used."""

import os
import resource
from pathlib import Path


def process_seconds(pid: int, with_children: bool = False) -> float:
    """Returns a running process's processor time. Children count once it has waited for them."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    ticks = fields[11:15] if with_children else fields[11:13]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def children_seconds() -> float:
    """Returns the processor time of this process's children that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def peak_mb(pid: int) -> int:
    """Returns the peak resident memory of a running process."""
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) // 1024
