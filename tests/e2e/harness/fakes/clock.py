# SPDX-License-Identifier: Apache-2.0
"""A wall clock that a test can set."""

import os
import subprocess
from pathlib import Path

SOURCE = Path(__file__).parents[1] / "shifted_clock.c"


class ShiftedClock:
    """The wall clock of the programs that run with `variables`."""

    def __init__(self, directory: Path) -> None:
        library = directory / "shifted_clock.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, SOURCE], check=True, timeout=120)
        self._link = directory / "clock"
        sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        self.variables = {
            "LD_PRELOAD": str(library),
            "SHIFTED_CLOCK": str(self._link),
            "ASAN_OPTIONS": sanitizer,
        }

    def shift(self, days: float) -> None:
        fresh = self._link.with_suffix(".new")
        fresh.symlink_to(str(round(days * 86400)))
        fresh.replace(self._link)
