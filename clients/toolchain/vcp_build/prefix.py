# SPDX-License-Identifier: Apache-2.0
"""Runs a build command in an environment whose tools build for the sandbox."""

import hashlib
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import (
    HOME,
    BuildError,
    cache,
    clang,
    library,
    linker,
    packages,
    recipes,
    runner,
    sandbox,
    say,
    summary,
)

PACKAGES = "clang-22 lld-22 llvm-22 libclang-rt-22-dev-wasm64"
C_COMPILERS = ("cc", "gcc", "clang", "c99")
CXX_COMPILERS = ("c++", "g++", "clang++")
TOOL_VARIABLES = {
    "CC": "gcc",
    "CXX": "g++",
    "AR": "ar",
    "RANLIB": "ranlib",
    "CC_FOR_BUILD": "native-cc",
    "BUILD_CC": "native-cc",
    "CXX_FOR_BUILD": "native-c++",
}
# These would lead the compiler to the machine's own headers and libraries.
REMOVED_VARIABLES = ("CPATH", "C_INCLUDE_PATH", "CPLUS_INCLUDE_PATH", "LIBRARY_PATH")
LIBRARY_USAGE = """usage: vcp-build library NAME...

Builds libraries from Debian 12's sources into the cache, and prints their folders. A build sees
those that it names, as in `export VCP_BUILD_LIBRARIES=bzip2,liblzma`.

The names are {}."""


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


def tool_commands(sysroot: Path, tools: Path) -> dict[str, list[str]]:
    # Without a place for its bytecode, Python would compile the driver again for every file.
    bytecode = [] if os.access(HOME, os.W_OK) else [f"-Xpycache_prefix={tools}/bytecode"]
    own = [sys.executable, "-IS", *bytecode, str(HOME / "vcp-build"), "--tool"]
    libraries = [str(sysroot), *packages.compiler_options(tools / "packages")]
    marked = ["-Qunused-arguments", f"-Wl,--build-id=0x{summary.HELPER_MARK.hex()}"]
    wrapped = {name: shutil.which(name) for name in ("meson", "pkg-config")}
    return {
        **{name: [*own, "cc", *libraries] for name in C_COMPILERS},
        **{name: [*own, "c++", *libraries] for name in CXX_COMPILERS},
        **{
            start + name: [f"llvm-{name}-22"]
            for name in ("ar", "ranlib", "nm")
            for start in ("", "gcc-")
        },
        "strip": ["true"],  # Traps show the names of functions, and there is nothing else to strip.
        "run-module": [*own, "run", str(sysroot)],
        "native-cc": [clang.CLANG, *marked],
        "native-c++": [clang.CLANG, "--driver-mode=g++", *marked],
        **{name: [str(tools / f"{name}.sh"), path] for name, path in wrapped.items() if path},
    }


def tool_files(sysroot: Path, tools: Path) -> dict[str, str]:
    return {one.name: one.read_text() for one in sorted((HOME / "host").iterdir())} | {
        name: f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n'
        for name, words in tool_commands(sysroot, tools).items()
    }


def install_tools(sysroot: Path) -> Path:
    """Returns a lasting folder with the tools, since build systems remember their paths."""
    inputs = tool_files(sysroot, cache.folder()), packages.OFFERED, os.uname().machine
    key = hashlib.sha256(repr(inputs).encode()).hexdigest()[:16]
    tools = cache.folder() / f"tools-{key}"

    def fill(new: Path) -> None:
        for name, text in tool_files(sysroot, tools).items():
            (new / name).write_text(text)
            (new / name).chmod(0o755)
        (new / "sysroot").symlink_to(sysroot)
        packages.offer(new / "packages")
        for description in list(new.glob("BoostConfig*")):
            description.rename(new / "packages/usr" / description.name)
        subprocess.run(
            [clang.CLANG, "-O1", "-shared", "-fPIC", "exec.c", "native.c", "-o", "exec.so"],
            cwd=new,
            check=True,
        )

    return cache.make_once(tools, fill)


def build_libraries(names: list[str]) -> int:
    """Does `vcp-build library`, which prints the folder of each library."""
    if not names or {"-h", "--help"}.intersection(names):
        print(LIBRARY_USAGE.format(", ".join(recipes.names())))
        return 0
    for name in names:
        recipes.read(name)  # A wrong name is reported before any long work.
    sysroot = find_sysroot()
    for name in names:
        print(library.provide(name, sysroot), flush=True)
    if not set(names) <= set(packages.named_libraries()):
        say(f"to use {', '.join(names)} in a build: {packages.naming_command(names)}")
    return 0


def environment(sysroot: Path, tools: Path, libraries: list[Path]) -> dict[str, str]:
    descriptions = [f"{one}/lib/pkgconfig" for one in (sysroot, *libraries)]
    return {name: value for name, value in os.environ.items() if name not in REMOVED_VARIABLES} | {
        "PATH": f"{tools}:{os.environ['PATH']}",
        **{name: str(tools / tool) for name, tool in TOOL_VARIABLES.items()},
        "PKG_CONFIG_LIBDIR": ":".join([*descriptions, f"{tools}/packages/usr/share/pkgconfig"]),
        packages.PREFIXES: os.pathsep.join(map(str, libraries)),
        "CMAKE_TOOLCHAIN_FILE": str(tools / "toolchain.cmake"),
        "CONFIG_SITE": str(tools / "config.site"),
        "LD_PRELOAD": f"{tools}/exec.so {os.environ.get('LD_PRELOAD', '')}".strip(),
        "VCP_BUILD_RUNNER": str(tools / "run-module"),
    }


def run(command: list[str]) -> int:
    is_tool = command[0] in (*C_COMPILERS, *CXX_COMPILERS)
    if not shutil.which(command[0]) and command[0] not in tool_commands(Path(), Path()):
        raise BuildError(f"there is no command {command[0]}; see vcp-build --help")
    if any(Path(word).name == "configure" for word in command[:2]):
        sandbox.find_vcp()
    try:
        named = [recipes.read(name) for name in packages.named_libraries()]
    except BuildError as error:
        raise BuildError(f"{packages.NAMES} is wrong: {error}") from None
    sysroot = find_sysroot()
    libraries = [library.provide(one.name, sysroot) for one in named]
    variables = environment(sysroot, install_tools(sysroot), libraries)
    with tempfile.TemporaryDirectory() as folder:
        closing = summary.Summary(Path(folder), command)
        variables |= runner.starting_state(variables) | {"VCP_BUILD_NOTES": folder}
        # env finds the command with the new PATH. Open descriptors may belong to an outer make.
        code = subprocess.call(["env", *command], env=variables, close_fds=False)
        closing.show(has_failed=code != 0, repeats_warnings=not is_tool)
    return code if code >= 0 else 128 - code
