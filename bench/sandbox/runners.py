# SPDX-License-Identifier: Apache-2.0
"""The ways to run a workload: natively, with `vcp run`, and on Wasmtime without a sandbox."""

import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from workloads import BUILD, Workload, file_version, fingerprint


@dataclass(frozen=True)
class Run:
    """The processor time and the results of one run."""

    seconds: float
    output: str
    status: int = 0
    log: str = ""

    def checked(self, name: str) -> Run:
        """Returns this run if it succeeded, and otherwise ends the benchmark."""
        if self.status != 0:
            sys.exit(f"{name} failed with status {self.status}: {self.log.strip()}")
        return self


class Runner(Protocol):
    name: str

    def run(self, workload: Workload, size: int) -> Run: ...


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def timed(command: Sequence[str], env: dict[str, str] | None = None, stdin: str = "") -> Run:
    """Runs a command. Its processor time includes that of its children."""
    before = children_seconds()
    done = subprocess.run(command, env=env, input=stdin, capture_output=True, text=True)
    return Run(children_seconds() - before, done.stdout, done.returncode, done.stderr)


class Native:
    name = "native"

    def run(self, workload: Workload, size: int) -> Run:
        return timed([*workload.native, str(size)])


class Sandbox:
    """One build of `vcp`, with a private cache of machine code. Every run gets `flags`."""

    def __init__(
        self, name: str, bin_dir: Path, recompile: bool, flags: Sequence[str] = ()
    ) -> None:
        self.name = name
        self.flags = list(flags)
        self.vcp = bin_dir.resolve() / "vcp"
        # A rebuilt vcp may generate different code under the same engine name.
        caches = BUILD / "caches" / fingerprint(self.vcp)
        self.cache = caches / file_version(self.vcp)
        if caches.exists() and (recompile or not self.cache.exists()):
            shutil.rmtree(caches)
        self.cache.mkdir(parents=True, exist_ok=True)

    def execute(
        self,
        module: Path,
        arguments: Sequence[str],
        gas: int | None = None,
        stdin: str = "",
        files: Sequence[str] = (),
    ) -> Run:
        flags = [*self.flags, *(f"--file={file}" for file in files)]
        flags += [] if gas is None else ["--gas", str(gas)]
        command = [str(self.vcp), "run", str(module), *flags, "--", *arguments]
        return timed(command, {**os.environ, "XDG_CACHE_HOME": str(self.cache)}, stdin)

    def run(self, workload: Workload, size: int) -> Run:
        return self.execute(workload.module, [*workload.arguments, str(size)])

    def load_seconds(self, module: Path) -> float:
        """Measures a run that loads the module, and ends before its first instruction."""
        run = self.execute(module, [], gas=1)
        return (run if "out_of_gas" in run.log else run.checked(f"loading {module}")).seconds

    def compile_seconds(self, module: Path) -> float:
        """Compiles a module if it is not cached, and returns the time that compiling it took."""
        record = self.cache / f"{fingerprint(file_version(module), self.flags)}.seconds"
        if not record.exists():
            cold = self.load_seconds(module)
            record.write_text(str(cold - self.load_seconds(module)))
        return float(record.read_text())

    def finishes(self, workload: Workload, gas: int) -> bool:
        """Returns whether the gas is enough for one repetition."""
        run = self.execute(workload.module, [*workload.arguments, "1"], gas)
        if "out_of_gas" in run.log:
            return False
        run.checked(f"{workload.name} on {self.name}")
        return True

    def gas(self, workload: Workload) -> int:
        """Returns the gas for one repetition.

        `vcp run` does not print it, so this searches for the lowest limit that is enough. The
        result of the last search, by any build, is tried first and takes two runs to confirm."""
        record = BUILD / "gas" / fingerprint(workload.module.read_bytes(), workload.arguments)
        if record.exists():
            guess = int(record.read_text())
            if self.finishes(workload, guess) and not self.finishes(workload, guess - 1):
                return guess
        too_little, enough = 0, 1 << 24
        while not self.finishes(workload, enough):
            too_little, enough = enough, enough * 4
        while enough - too_little > 1:
            middle = (too_little + enough) // 2
            if self.finishes(workload, middle):
                enough = middle
            else:
                too_little = middle
        record.parent.mkdir(exist_ok=True)
        record.write_text(str(enough))
        return enough


class StockWasmtime:
    """Wasmtime with its default settings: no gas, no time limit and no canonical NaNs."""

    name = "Wasmtime"

    def __init__(self) -> None:
        try:
            import wasmtime  # type: ignore[import-not-found]
        except ImportError:
            sys.exit("--wasmtime needs a package from PyPI: pip install wasmtime==48.0.0")
        self.api = wasmtime
        self.engine = wasmtime.Engine()
        self.linker = wasmtime.Linker(self.engine)
        self.linker.define_wasi()

    def compiled(self, module: Path) -> Path:
        version = fingerprint(file_version(module), file_version(Path(self.api.__file__)))
        code = BUILD / "wasmtime" / version
        if not code.exists():
            code.parent.mkdir(parents=True, exist_ok=True)
            code.write_bytes(self.api.Module.from_file(self.engine, str(module)).serialize())
        return code

    def run(self, workload: Workload, size: int) -> Run:
        return self.execute(workload.module, [*workload.arguments, str(size)])

    def execute(
        self, path: Path, arguments: Sequence[str], root: Path | None = None, code: int = 0
    ) -> Run:
        """Runs a module. The run's status is 0 if the module exits with `code`."""
        module = self.api.Module.deserialize_file(self.engine, str(self.compiled(path)))
        with tempfile.TemporaryDirectory() as folder, self.api.Store(self.engine) as store:
            wasi = self.api.WasiConfig()
            wasi.argv = ["task", *arguments]
            wasi.stdout_file, wasi.stderr_file = files = f"{folder}/output", f"{folder}/log"
            if root:
                wasi.preopen_dir(str(root), "/")
            store.set_wasi(wasi)
            before, status = time.process_time(), 0
            try:
                self.linker.instantiate(store, module).exports(store)["_start"](store)
            except self.api.ExitTrap as ending:
                status = ending.code
            seconds = time.process_time() - before
            output, log = (Path(one).read_text(errors="replace") for one in files)
            return Run(seconds, output, int(status != code), log)
