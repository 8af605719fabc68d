# SPDX-License-Identifier: Apache-2.0
"""Runs modules with `vcp run`."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from . import HOME, BuildError


def find_vcp() -> str:
    checkout = HOME.parent.parent / "build/release/bin"
    if found := shutil.which("vcp") or shutil.which("vcp", path=checkout):
        return found
    raise BuildError("vcp is not on PATH; it runs the programs that vcp-build makes")


def command(module: Path, out: Path, options: list[str], arguments: list[str]) -> list[str]:
    """Returns a command that lets the module write anywhere, and puts its files into `out`."""
    room = ["--memory-mb=4096", "--scratch-mb=4096", f"--out={out}", "--env=VCP_KEEP_FILES=1"]
    return [find_vcp(), "run", str(module), "--input=-", *room, *options, "--", *arguments]


def possible_paths(arguments: list[str]) -> list[str]:
    """Returns the words that appear as PATH, --option=PATH or -xPATH."""
    return [
        word
        for one in arguments
        for word in (one, one.partition("=")[2], one[2:] * one.startswith("-"))
    ]


def named_paths(arguments: list[str]) -> list[Path]:
    """Returns the existing files and folders that the arguments name."""
    return [
        Path(word)
        for word in possible_paths(arguments)
        if word.strip("./")
        and not word.startswith("/dev/")
        and (os.path.isfile(word) or os.path.isdir(word))
    ]


def read_tree(folder: Path) -> dict[Path, bytes]:
    files = (one for one in folder.rglob("*") if one.is_file() and one.name != ".vcp-results")
    return {one.relative_to(folder): one.read_bytes() for one in files}


def ending_of(ran: subprocess.CompletedProcess[bytes]) -> tuple[int | None, bytes]:
    """Returns the program's exit code, or None if it did not exit, and its own standard error."""
    log = re.sub(rb"vcp: warning: .*\n", b"", ran.stderr)
    if found := re.search(rb"vcp: .*exited with code (\d+)", log):
        return int(found[1]), log[: found.start()]
    return 0 if ran.returncode == 0 else None, log
