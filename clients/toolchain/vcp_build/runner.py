# SPDX-License-Identifier: Apache-2.0
"""Runs a program that a build has made, such as a test of configure, as if it were native."""

import itertools
import os
import re
import subprocess
import sys
import tempfile
import zlib
from pathlib import Path

from . import is_probe, record, sandbox, summary, tree

ABORTED = 134  # A shell reports this for SIGABRT.
MAX_SECONDS = 600
MAX_ATTEMPTS = 10
MAX_INPUT_BYTES = 1 << 30  # This is more than vcp accepts, so no input is cut silently.
MAX_OFFERED_FILES = 5000
MAX_PATH_BYTES = 1000
# The sandbox has no time zones or locales, and has its own folder for temporary files.
WITHHELD = re.compile(r"TZ|TZDIR|LANG|LANGUAGE|LC_.*|LOCPATH|TMPDIR|VCP_.*|OLDPWD|_|")


def starting_state(variables: dict[str, str]) -> dict[str, str]:
    """Returns variables with which `execute` tells what a build inherited from what it has set."""
    inherited = " ".join(fingerprint(*one) for one in variables.items())
    return {"VCP_BUILD_INPUT": input_identity(), "VCP_BUILD_INHERITED": inherited}


def execute(module: Path, arguments: list[str]) -> int:
    variables, here = offered_variables(module), f"{Path.cwd()}/"
    options = [f"--env={name}={value}" for name, value in variables.items()]
    options += [f"--env=VCP_DIRECTORY={Path.cwd()}", f"--max-time-sec={MAX_SECONDS}"]
    # The build's own input may never end, and vcp reads all of it first.
    is_inherited = input_identity() == os.environ.get("VCP_BUILD_INPUT")
    data = b"" if is_inherited else sys.stdin.buffer.read(MAX_INPUT_BYTES)
    with tempfile.TemporaryDirectory() as folder:
        out, empty = Path(folder, "out"), Path(folder, "empty")
        empty.touch()
        for _ in range(MAX_ATTEMPTS):
            files, folders = offered_paths(module, [*arguments, *variables.values()])
            paths = [f"--file={one[1:]}={one.removeprefix(here)}" for one in files]
            paths += [f"--file={one[1:]}/.vcp-folder={empty}" for one in folders]
            command = sandbox.command(module, out, options + paths, arguments)
            ran = subprocess.run(command, input=data, stderr=subprocess.PIPE, check=False)
            # In a parallel build, another tool may delete a file before vcp has opened it.
            if not re.match(rb"vcp: .*(does not exist|No such file|neither a file)", ran.stderr):
                break
        for name, content in sandbox.read_tree(out).items():
            ("/" / name).parent.mkdir(parents=True, exist_ok=True)
            ("/" / name).write_bytes(content)
    code, log = sandbox.ending_of(ran)
    sys.stderr.buffer.write(log)
    if code is None:
        reason = re.findall(r"vcp(?:-build)?: (.*)", log.decode(errors="replace"))[:1]
        record("failures", " ".join([f"{current_test() or module}:", *reason]))
    return ABORTED if code is None else code


def offered_variables(module: Path) -> dict[str, str]:
    """Returns those that the build has set, and inherited ones whose names the program contains.

    The others may be secrets, and would appear in the list of processes. The home folder is
    withheld because the program would replace files there that it could not see.
    """
    inherited, program = os.environ.get("VCP_BUILD_INHERITED", "").split(), module.read_bytes()

    def is_wanted(name: str, value: str) -> bool:
        if fingerprint(name, value) not in inherited:
            return True
        return not re.fullmatch("HOME|XDG_.*", name) and os.fsencode(name) + b"\0" in program

    return {
        name: value
        for name, value in os.environ.items()
        if not WITHHELD.fullmatch(name) and is_wanted(name, value)
    }


def offered_paths(module: Path, words: list[str]) -> tuple[list[str], list[str]]:
    """Returns the files and the otherwise empty folders that the program sees.

    They are those that the words name, and those below these or the working directory.
    """
    named = sandbox.named_paths(words) + [Path(one) for one in words if is_way_up(one)]
    named = [Path(os.path.abspath(one)) for one in named]
    files = {str(one) for one in named if one.is_file()}
    # A word may also name a file that the program is to create.
    parents = sandbox.named_paths([os.path.dirname(one) for one in words])
    folders = {os.path.abspath(one) for one in named + parents if one.is_dir()}
    tops = [Path.cwd(), *(one for one in named if one.is_dir() and not is_system(one))]
    found = (one for one in tree.walk(*tops) if one.suffix not in (".o", ".a"))
    for path in itertools.islice(found, MAX_OFFERED_FILES):
        if os.path.isfile(path):
            files.add(str(path))
        elif os.path.isdir(path):
            folders.add(str(path))
    if next(found, None) and not is_probe(str(module)):
        record("warnings", f"{module} saw only the nearest {MAX_OFFERED_FILES} files of the build")
    files, folders = set(filter(can_offer, files)), set(filter(can_offer, folders))
    return sorted(files), sorted(folders - set(map(os.path.dirname, files | folders)))


def is_way_up(word: str) -> bool:
    return set(word.rstrip("/").split("/")) == {".."}


def is_system(folder: Path) -> bool:
    """Tells whether this is a folder like /usr/local, which builds name only to install there."""
    return len(folder.parts) <= 2 or folder.parts[1] in ("usr", "proc", "sys")


def can_offer(path: str) -> bool:
    is_valid = path.isprintable() and "=" not in path and len(path.encode()) <= MAX_PATH_BYTES
    return is_valid and not re.match(r"/$|/(dev|out)(/|$)", path) and os.access(path, os.R_OK)


def current_test() -> str:
    """Returns the question that Autoconf is answering, if any."""
    tests = summary.autoconf_log()[1:] if Path("confdefs.h").exists() else []
    return tests[-1].partition("\n")[0] if tests else ""


def fingerprint(name: str, value: str) -> str:
    return str(zlib.crc32(os.fsencode(f"{name}={value}")))


def input_identity() -> str:
    status = os.fstat(0)
    return f"{status.st_dev}:{status.st_ino}"
