# SPDX-License-Identifier: Apache-2.0
"""Runs modules with `vcp run`."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import HOME, BuildError

ABORTED = 134  # A shell reports this for SIGABRT.
MAX_OFFERED_FILES = 2000
MAX_SECONDS_IN_A_BUILD = 600


def find_vcp() -> str:
    checkout = HOME.parent.parent / "build/release/bin"
    if found := shutil.which("vcp") or shutil.which("vcp", path=checkout):
        return found
    raise BuildError("vcp is not on PATH; it runs the programs that vcp-build makes")


def command(module: Path, out: Path, options: list[str], arguments: list[str]) -> list[str]:
    """Returns a command that lets the module write anywhere, and puts its files into `out`."""
    room = ["--memory-mb=4096", "--scratch-mb=4096", f"--out={out}", "--env=VCP_KEEP_FILES=1"]
    return [find_vcp(), "run", str(module), "--input=-", *room, *options, "--", *arguments]


def named_paths(arguments: list[str]) -> list[Path]:
    """Returns the files and folders that appear as PATH, --option=PATH or -xPATH."""
    words = (
        word
        for one in arguments
        for word in (one, one.partition("=")[2], one[2:] * one.startswith("-"))
    )
    return [
        Path(word)
        for word in words
        if word.strip("./")
        and not word.startswith("/dev/")
        and (os.path.isfile(word) or os.path.isdir(word))
    ]


def execute(module: Path, arguments: list[str]) -> int:
    """Runs a program that a build has made, such as a test of configure, as if it were native.

    It sees the files in the working directory and those that its arguments name.
    """
    nearby = [one for one in sorted(Path().iterdir()) if one.suffix not in (".o", ".a")]
    files = {
        os.path.abspath(one)
        for one in named_paths(arguments) + nearby[:MAX_OFFERED_FILES]
        if one.is_file()
    }
    options = [f"--file={one[1:]}={one}" for one in sorted(files) if "=" not in one]
    options += [f"--env=VCP_DIRECTORY={Path.cwd()}", f"--max-time-sec={MAX_SECONDS_IN_A_BUILD}"]
    # The build's own input may never end, and vcp reads all of it first.
    stdin = subprocess.DEVNULL if input_identity() == os.environ.get("VCP_BUILD_INPUT") else None
    with tempfile.TemporaryDirectory() as folder:
        out = Path(folder, "out")
        ran = subprocess.run(
            command(module, out, options, arguments),
            stdin=stdin,
            stderr=subprocess.PIPE,
            check=False,
        )
        for name, content in read_tree(out).items():
            ("/" / name).parent.mkdir(parents=True, exist_ok=True)
            ("/" / name).write_bytes(content)
    code, log = ending_of(ran)
    sys.stderr.buffer.write(log)
    if code is None and "VCP_BUILD_FAILURES" in os.environ:
        reason = re.findall(r"vcp(?:-build)?: (.*)", log.decode(errors="replace"))[:1]
        with Path(os.environ["VCP_BUILD_FAILURES"]).open("a") as failures:
            print(f"{current_test() or module}:", *reason, file=failures)
    return ABORTED if code is None else code


def read_tree(folder: Path) -> dict[Path, bytes]:
    files = (one for one in folder.rglob("*") if one.is_file() and one.name != ".vcp-results")
    return {one.relative_to(folder): one.read_bytes() for one in files}


def ending_of(ran: subprocess.CompletedProcess[bytes]) -> tuple[int | None, bytes]:
    """Returns the program's exit code, or None if it did not exit, and its own standard error."""
    log = re.sub(rb"vcp: warning: .*\n", b"", ran.stderr)
    if found := re.search(rb"vcp: .*exited with code (\d+)", log):
        return int(found[1]), log[: found.start()]
    return 0 if ran.returncode == 0 else None, log


def current_test() -> str:
    """Returns the question that Autoconf is answering, if any."""
    if not Path("confdefs.h").exists() or not Path("config.log").exists():
        return ""
    tests: list[str] = re.findall(
        r": (checking .*)", Path("config.log").read_text(errors="replace")
    )
    return tests[-1] if tests else ""


def input_identity() -> str:
    status = os.fstat(0)
    return f"{status.st_dev}:{status.st_ino}"
