# SPDX-License-Identifier: Apache-2.0
"""Runs a build command in an environment whose tools build for the sandbox."""

import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import HOME, BuildError, clang, linker, sandbox, say

PACKAGES = "clang-22 lld-22 llvm-22 libclang-rt-22-dev-wasm64"
BUILDS = re.compile(r"(make|cmake|ninja)\b(?!.*(clean|install|test|check))")
# These would lead the compiler to the machine's own headers and libraries.
REMOVED_VARIABLES = ("CPATH", "C_INCLUDE_PATH", "CPLUS_INCLUDE_PATH", "LIBRARY_PATH")


def find_sysroot() -> Path:
    """Returns the folder with the headers and libraries, which a checkout builds once."""
    if (
        not all(map(shutil.which, (clang.CLANG, clang.AR, linker.LINKER)))
        or not Path(linker.BUILTINS).exists()
    ):
        raise BuildError(f"this needs: sudo apt install {PACKAGES}")
    if (HOME / "sysroot").exists():
        return HOME / "sysroot"
    built = subprocess.run(
        [HOME / "libraries/build"],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    return Path(built.stdout.strip())


def tool_commands(sysroot: Path) -> dict[str, list[str]]:
    own = [sys.executable, "-IS", str(HOME / "vcp-build"), "--tool"]
    return {
        **{name: [*own, "cc", str(sysroot)] for name in ("cc", "gcc", "clang", "c99")},
        **{name: [*own, "c++", str(sysroot)] for name in ("c++", "g++", "clang++")},
        **{
            start + name: [f"llvm-{name}-22"]
            for name in ("ar", "ranlib", "nm")
            for start in ("", "gcc-")
        },
        "strip": ["true"],  # Traps show the names of functions, and there is nothing else to strip.
        "run-module": [*own, "run", str(sysroot)],
    }


def install_tools(sysroot: Path) -> Path:
    """Returns a lasting folder with the tools, since build systems remember their paths."""
    files = {
        name: f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n'
        for name, words in tool_commands(sysroot).items()
    }
    files |= {one.name: one.read_text() for one in sorted((HOME / "host").iterdir())}
    key = hashlib.sha256(repr((files, os.uname().machine)).encode()).hexdigest()[:16]
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    tools = cache / f"ambient-vcp/vcp-build/tools-{key}"
    if not tools.exists():
        tools.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=tools.parent) as scratch:
            new = Path(scratch, "tools")
            new.mkdir()
            for name, text in files.items():
                (new / name).write_text(text)
                (new / name).chmod(0o755)
            (new / "sysroot").symlink_to(sysroot)
            subprocess.run(
                [clang.CLANG, "-O1", "-shared", "-fPIC", "exec.c", "-o", "exec.so"],
                cwd=new,
                check=True,
            )
            try:
                new.rename(tools)
            except OSError:
                if not tools.exists():  # Otherwise another build was faster.
                    raise
    return tools


def environment(sysroot: Path, tools: Path) -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if name not in REMOVED_VARIABLES} | {
        "PATH": f"{tools}:{os.environ['PATH']}",
        **{
            name: str(tools / tool)
            for name, tool in {"CC": "gcc", "CXX": "g++", "AR": "ar", "RANLIB": "ranlib"}.items()
        },
        "CC_FOR_BUILD": clang.CLANG,
        "BUILD_CC": clang.CLANG,
        "PKG_CONFIG_LIBDIR": str(sysroot / "lib/pkgconfig"),
        "CMAKE_TOOLCHAIN_FILE": str(tools / "toolchain.cmake"),
        "CONFIG_SITE": str(tools / "config.site"),
        "LD_PRELOAD": f"{tools}/exec.so {os.environ.get('LD_PRELOAD', '')}".strip(),
        "VCP_BUILD_RUNNER": str(tools / "run-module"),
        "VCP_BUILD_INPUT": sandbox.input_identity(),
    }


def guesses_of_autoconf() -> list[str]:
    log = Path("config.log").read_text(errors="replace") if Path("config.log").exists() else ""
    return [
        test.partition("\n")[0] + ": " + found[1]
        for test in re.split(r": (?=checking )", log)
        if (found := re.search(r"result: (.*guess.*)", test))
    ]


def run(command: list[str]) -> int:
    if not shutil.which(command[0]) and command[0] not in tool_commands(Path()):
        raise BuildError(f"there is no command {command[0]}; see vcp-build --help")
    configures = any(Path(word).name == "configure" for word in command[:2])
    if configures:
        sandbox.find_vcp()
    sysroot = find_sysroot()
    variables = environment(sysroot, install_tools(sysroot))
    with tempfile.TemporaryDirectory() as folder:
        failures, marker = Path(folder, "failures"), Path(folder, "compiled")
        failures.touch()
        variables |= {"VCP_BUILD_FAILURES": str(failures), "VCP_BUILD_MARKER": str(marker)}
        # env finds the command with the new PATH. Open descriptors may belong to an outer make.
        code = subprocess.call(["env", *command], env=variables, close_fds=False)
        doubts = failures.read_text().splitlines() + (guesses_of_autoconf() if configures else [])
        if code == 0 and BUILDS.match(" ".join(command)) and not marker.exists():
            say("nothing was compiled for the sandbox; if this tree has a native build, clean it")
    if doubts:
        say(
            "\n  ".join(
                [
                    "warning: these tests could not run, so their results may differ from Linux's:",
                    *doubts,
                ]
            )
        )
    return code if code >= 0 else 128 - code
