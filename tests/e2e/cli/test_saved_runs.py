# SPDX-License-Identifier: Apache-2.0
"""vcp run --checkpoints: a program is saved, and continues in a later process."""

import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import modules
from harness.programs import Process
from harness.stretches.travellers import THROWING, build_busy_files
from harness.tools.pauses import LocalRun
from harness.wait import LATE_SIGNALS, eventually

SPIN = """
    (loop $spin
      (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
      (br_if $spin (i32.ne (i32.load (i32.const 0)) (i32.const 100000))))"""
# Says "open" in its log, and echoes its input after about a million gas.
ECHO = modules.echo(
    f"(i32.store (i32.const 64) (i32.const 0x6e65706f)){modules.write(2, 64, 4)}"
    f"(i32.store (i32.const 0) (i32.const 0)){SPIN}"
)


class Saver:
    """Runs one module with a private home for states."""

    def __init__(self, programs: Any, folder: Path) -> None:
        self.programs, self.folder = programs, folder
        self.module = folder / "program.wat"
        self.module.write_text(ECHO)
        self.env = {"XDG_CACHE_HOME": str(folder / "cache"), "XDG_STATE_HOME": str(folder / "kept")}
        self.background = Process(programs, "vcp", folder / "logs", self.env)

    def run(self, *flags: Any, stdin: bytes = b"text") -> subprocess.CompletedProcess[bytes]:
        ran: subprocess.CompletedProcess[bytes] = self.programs.run(
            "vcp", "run", self.module, *flags, env=self.env, stdin=stdin, cwd=self.folder
        )
        return ran

    def kept(self, pattern: str = "*.state") -> list[Path]:
        return list(self.folder.glob(f"kept/ambient-vcp/runs/{pattern}"))

    def start_endless(self, *flags: Any) -> None:
        """Starts an endless program, and waits until it handles signals."""
        # ThreadSanitizer holds a signal back until its thread leaves the program's machine code.
        call = modules.write(1, 0, 0) if LATE_SIGNALS else ""
        self.module.write_text(modules.printing("open", 2, f"(loop $again {call} (br $again))"))
        self.background.launch(["run", self.module, *flags])
        assert self.background.process
        status = Path(f"/proc/{self.background.process.pid}/status")

        def catches_signals() -> bool:
            caught = int(status.read_text().split("SigCgt:")[1].split()[0], 16)
            return bool(self.kept("*lock") and caught >> (signal.SIGTERM - 1) & 1)

        eventually(catches_signals, "the program runs", timeout=60)


@pytest.fixture
def saver(programs: Any, tmp_path: Path) -> Iterator[Saver]:
    made = Saver(programs, tmp_path)
    yield made
    programs.end(made.background)


def test_a_c_program_keeps_its_files_clock_and_randomness(programs: Any, tmp_path: Path) -> None:
    build_busy_files(tmp_path / "a.wasm")
    (tmp_path / "given").write_bytes(bytes(range(256)) * 800)
    flags = ["--file", "given", "--scratch-mb", 1, "--dev-null", "--seed", 7, "--input", "-"]
    run = LocalRun(programs, tmp_path, ["a.wasm", *flags], stdin=bytes(range(256)))
    ending, states = run.check_pauses(5)
    assert (ending.code, ending.output.count(b"\n")) == (0, 1500)
    assert ending.files
    assert states >= 4


def test_a_program_with_exceptions_continues(programs: Any, tmp_path: Path) -> None:
    (tmp_path / "a.wat").write_text(THROWING)
    ending, states = LocalRun(programs, tmp_path, ["a.wat"]).check_pauses(8)
    assert (ending.code, len(ending.output)) == (0, 4)
    assert states >= 3


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_saves_and_the_same_command_continues(saver: Saver, number: int) -> None:
    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # It may have been ignored.
    saver.start_endless("--checkpoints")
    signal.signal(signal.SIGINT, before)
    refused = saver.run("--checkpoints", stdin=b"")
    assert refused.returncode == 1
    assert b"another `vcp run`" in refused.stderr
    saver.background.signal(number)
    assert saver.background.wait() == -number
    [state] = saver.kept("*")
    assert f"vcp: saved in {state}" in saver.background.log()
    assert saver.background.log().count("open") == 1
    first = state.read_bytes()

    later = saver.run("--checkpoints", "--max-time-sec", 1, stdin=b"")
    assert f"continuing from {state}\nvcp: timeout".encode() in later.stderr
    assert b"--checkpoints" not in later.stderr
    assert state.read_bytes() != first


def test_a_kill_leaves_the_last_stretch(saver: Saver) -> None:
    saver.start_endless("--checkpoint-gas", "1e7")
    eventually(saver.kept, "a state is saved")
    saver.background.kill()
    later = saver.run("--checkpoints", "--max-time-sec", 0, stdin=b"")
    assert b".state\nvcp: timeout" in later.stderr
    assert len(saver.kept("*")) == 1


def test_a_finished_run_removes_its_state_and_logs_everything_once(saver: Saver) -> None:
    ran = saver.run("--checkpoint-gas", "3e5")
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, b"text", b"open")
    assert saver.kept("*") == []


def test_changed_inputs_never_continue_an_old_state(saver: Saver) -> None:
    (saver.folder / "data").write_text("one")
    flags = ["--checkpoint-gas", "3e5", "--file", "data"]
    saver.run(*flags, "--gas", "5e5")
    [state] = saver.kept()
    afresh = saver.run(*flags, stdin=b"other").stderr
    assert afresh.startswith(b"vcp: starting afresh")
    assert afresh.endswith(f"is saved in {state}\nopen".encode())
    (saver.folder / "data").write_text("two")
    assert (
        b"other arguments, environment, input, files" in saver.run(*flags, "--state", state).stderr
    )
    (saver.folder / "data").write_text("one")
    saver.module.write_text(ECHO.replace("100000", "100001"))
    foreign = saver.run(*flags, "--state", state)
    assert (foreign.returncode, b"another module" in foreign.stderr) == (1, True)
    assert b"host_failure" not in foreign.stderr
    saver.module.write_text(ECHO)
    ran = saver.run(*flags)
    assert (ran.stdout, ran.stderr) == (b"text", f"vcp: continuing from {state}\n".encode())


def test_a_damaged_or_foreign_file_is_refused_and_left_alone(saver: Saver) -> None:
    state = saver.folder / "saved"
    saver.run("--state", state, "--checkpoint-gas", "3e5", "--gas", "5e5")
    good = state.read_bytes()
    for content, words in [
        (good[:-1] + b"?", b"damaged"),
        (good[:-1], b"its index describes"),
        (good[:100] + b"??" + good[102:], b"expected hash"),
        (b"my notes", b"is not a state"),
    ]:
        state.write_bytes(content)
        refused = saver.run("--state", state)
        assert (refused.returncode, refused.stdout) == (1, b"")
        assert words in refused.stderr
        assert state.read_bytes() == content
    assert b"continuing" not in refused.stderr


def test_messages_name_the_option(saver: Saver) -> None:
    long = saver.run("--max-time-sec", "2h")
    assert (long.returncode, long.stdout) == (0, b"text")
    assert b"--checkpoints" in long.stderr
    assert saver.run("--checkpoint-gas", 0).returncode == 2
    assert b"'10m' is a time, but this takes gas" in saver.run("--checkpoint-gas", "10m").stderr
    saver.module.write_text(modules.reactor())
    assert b"--checkpoints needs a WASI command" in saver.run("--checkpoints").stderr


def test_the_log_is_shown_as_it_is_written(saver: Saver) -> None:
    saver.start_endless("--checkpoints")
    eventually(lambda: "open" in saver.background.log(), "the log is shown")
    assert saver.kept() == []
    saver.background.kill()


def test_a_state_may_be_among_the_results_but_not_the_inputs(saver: Saver) -> None:
    (saver.folder / "ref").mkdir()
    (saver.folder / "ref/data").write_text("one")
    for given in ("ref", "./ref/", "other=ref"):
        refused = saver.run("--file", given, "--state", "ref/saved")
        assert refused.returncode == 2
        assert f"ref/saved would become an input through --file {given}".encode() in refused.stderr
    (saver.folder / "ref2").mkdir()
    ran = saver.run("--file=ref", "--out=ref2", "--state=ref2/saved", "--checkpoint-gas=3e5")
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, b"text", b"open")


def test_more_memory_is_said_to_mean_starting_over(saver: Saver) -> None:
    grow = "(call $proc_exit (i32.lt_s (memory.grow (i32.const 100)) (i32.const 0)))"
    saver.module.write_text(modules.printing("open", 2, SPIN + grow))
    failed = saver.run("--checkpoint-gas", "3e5", "--memory-mb", 1)
    assert b"more memory must start over" in failed.stderr and not saver.kept()
    assert b"saved" not in saver.run("--checkpoints", "--memory-mb", 1).stderr
    assert saver.run("--checkpoint-gas", "3e5", "--memory-mb", 8).stderr == b"open"
