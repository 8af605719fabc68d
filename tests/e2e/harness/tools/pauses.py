# SPDX-License-Identifier: Apache-2.0
"""Compares a program that moves from process to process with its uninterrupted run."""

import random
import shutil
from dataclasses import dataclass
from pathlib import Path
from typing import Any


@dataclass(frozen=True)
class Ending:
    """The exit code of `vcp run`, its output, and the files that the program wrote."""

    code: int
    output: bytes
    files: dict[Path, bytes]


@dataclass(frozen=True)
class LocalRun:
    """A command line of `vcp run`, which runs in `folder`."""

    programs: Any
    folder: Path
    arguments: list[Any]
    stdin: bytes = b""

    def within(self, gas: int, *flags: Any) -> Ending | None:
        """Runs the program in a new process. Returns None if the gas is not enough."""
        out = self.folder / "results"
        shutil.rmtree(out, ignore_errors=True)
        ran = self.programs.run(
            "vcp",
            "run",
            "--gas",
            gas,
            "--out",
            out,
            *flags,
            *self.arguments,
            stdin=self.stdin,
            cwd=self.folder,
            timeout=1000,
            env={"XDG_CACHE_HOME": str(self.folder / "cache")},
        )
        if b"vcp: out_of_gas" in ran.stderr:
            return None
        assert ran.returncode == 0 or b"vcp: exit_code" in ran.stderr, ran.stderr.decode()
        files = {path: path.read_bytes() for path in out.rglob("*") if path.is_file()}
        return Ending(ran.returncode, ran.stdout, files)

    def uninterrupted(self) -> tuple[Ending, int]:
        """Returns the ending, and the gas: the lowest limit that is enough."""
        too_little, enough = 0, 1 << 12
        while (ending := self.within(enough)) is None:
            too_little, enough = enough, enough * 8
        while enough - too_little > 1:
            middle = (too_little + enough) // 2
            too_little, enough = (too_little, middle) if self.within(middle) else (middle, enough)
        return ending, enough

    def check_pauses(self, count: int) -> tuple[Ending, int]:
        """Saves at `count` random gas counts, and requires the uninterrupted ending and gas.

        A gas limit just above each count ends the process, and leaves its state to the next one.
        Returns the ending, and the number of different states that were restored."""
        expected, gas = self.uninterrupted()
        state = self.folder / "saved"
        margin = gas // 50 + 1
        chance = random.Random(gas)  # noqa: S311
        states = set()
        for point in sorted(chance.randint(margin, gas) for _ in range(count)):
            limit = min(point + margin, gas - 1)
            assert self.within(limit, "--state", state, "--checkpoint-gas", point) is None, point
            if state.exists():
                with state.open("rb") as file:
                    states.add(file.readline())
        assert self.within(gas - 1, "--state", state) is None
        assert self.within(gas, "--state", state) == expected
        assert not state.exists()
        return expected, len(states)
