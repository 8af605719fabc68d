# SPDX-License-Identifier: Apache-2.0
"""What vcp knows about the Python interpreters, tested with stand-ins for them."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from harness import modules
from harness.expect import ok
from harness.programs import Daemon

Vcp = Callable[..., "subprocess.CompletedProcess[bytes]"]


@pytest.mark.parametrize("name", ["python", "python-numpy", "python-pandas", "python313",
                                  "python313-numpy", "python-scipy", "python-sklearn"])
def test_a_missing_interpreter_comes_with_the_command_that_publishes_it(
        vcp: Vcp, tmp_path: Path, name: str) -> None:
    (tmp_path / "ambient_vcp").mkdir()
    (tmp_path / "ambient_vcp/__init__.py").touch()
    ran = vcp("submit", name, env={"PYTHONPATH": str(tmp_path)})
    assert ran.returncode == 1 and f"ambient_vcp.publish {name} --from".encode() in ran.stderr


@pytest.mark.parametrize("package, name",
                         [("scipy", "python-scipy"), ("sklearn", "python-sklearn")])
def test_a_failed_import_names_the_interpreter(
        vcp: Vcp, wat: Callable[[str], Path], package: str, name: str) -> None:
    error = f"ModuleNotFoundError: No module named '{package}'"
    program = modules.command(
        f"""(i32.store (i32.const 0) (i32.const 16))
        (i32.store (i32.const 4) (i32.const {len(error)}))
        (drop (call $fd_write (i32.const 2) (i32.const 0) (i32.const 1) (i32.const 8)))
        (call $proc_exit (i32.const 1))""",
        imports=["fd_write", "proc_exit"], data=f'(data (i32.const 16) "{error}")')
    assert f"use the interpreter {name}".encode() in vcp("run", wat(program)).stderr


def test_the_interpreters_with_scipy_get_more_memory(
        vcp: Vcp, server: Daemon, tmp_path: Path) -> None:
    for name in ("python-scipy", "other"):
        (tmp_path / f"{name}.wasm").write_text(modules.command("", memory="5000"))

    def limit_of(*arguments: object) -> object:
        task = vcp("submit", "--no-wait", *arguments).stdout.decode().strip()
        return ok(server.admin.get(f"tasks/{task}/settings"))["limits"]["memory_mb"]

    assert limit_of(tmp_path / "python-scipy.wasm") == 512
    assert limit_of(tmp_path / "python-scipy.wasm", "--memory-mb", 600) == 600
    assert limit_of(tmp_path / "other.wasm") == 256
    assert vcp("run", tmp_path / "python-scipy.wasm").returncode == 0
    assert b"out_of_memory" in vcp("run", tmp_path / "other.wasm").stderr
