# SPDX-License-Identifier: Apache-2.0
"""`vcp-build compare`: runs a native program and its module, and compares what they produce."""

import argparse
import fcntl
import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import termios
from dataclasses import dataclass
from pathlib import Path

from . import BuildError, sandbox, say


@dataclass(frozen=True)
class Run:
    code: int | None  # None if the sandbox ended the program.
    output: bytes
    log: bytes
    files: dict[Path, bytes]


def parse(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="vcp-build compare",
        usage="%(prog)s [OPTION...] NATIVE MODULE [-- ARGUMENT...]",
        description="Runs both programs on copies of the files that the arguments name, and "
        "compares exit codes, output and written files. Exits with 1 if they differ.",
    )
    add = parser.add_argument
    add("native", metavar="NATIVE", help="the program as it is built for this machine")
    add("module", metavar="MODULE", type=Path, help="the program as vcp-build built it")
    add("--input", metavar="FILE", type=Path, help="standard input for both")
    add(
        "--file",
        metavar="PATH",
        type=Path,
        action="append",
        default=[],
        help="another file or folder that they read",
    )
    add("--env", metavar="K=V", action="append", default=[], help="an environment variable")
    add(
        "--ignore",
        metavar="REGEX",
        action="append",
        default=[],
        help="skip matching lines, such as times",
    )
    add("--stderr", action="store_true", help="also require the same standard error")
    add("--running-clock", action="store_true", help="pass this option to vcp run")
    add("--max-time-sec", metavar="N", type=int, default=3600, help="limit for each run (3600)")
    divider = words.index("--") if "--" in words else len(words)
    options = parser.parse_args(words[:divider])
    options.arguments = words[divider + 1 :]
    if not all("=" in one for one in options.env):
        parser.error("--env needs NAME=VALUE")
    if not any(one.startswith("OMP_NUM_THREADS=") for one in options.env):
        options.env.append("OMP_NUM_THREADS=1")  # This is the sandbox's default.
    try:
        options.ignore = [re.compile(os.fsencode(one)) for one in options.ignore]
    except re.error as error:
        parser.error(f"--ignore needs a regular expression: {error}")
    if any(pattern.search(b"\0") and pattern.search(b"") for pattern in options.ignore):
        say("warning: a pattern of --ignore seems to match every line")
    return options


def is_module(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(4) == b"\0asm"


def copy_inputs(paths: list[Path], folder: Path) -> None:
    folder.mkdir()
    for path in paths:
        if path.is_absolute() or ".." in path.parts:
            raise BuildError(f"copy {path} below the working directory, and give its relative path")
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        if path.is_dir():
            shutil.copytree(path, folder / path, dirs_exist_ok=True)
            if not any(path.iterdir()):
                (folder / path / ".keep").touch()  # Only files reach the sandbox.
        else:
            shutil.copyfile(path, folder / path)


def make_output_folders(arguments: list[str], folder: Path) -> None:
    """Provides the folder for an argument such as results/new.txt, if the user has it."""
    for word in sandbox.possible_paths(arguments):
        parent = Path(word).parent
        is_inside = not parent.is_absolute() and ".." not in parent.parts
        if is_inside and os.path.isdir(parent) and not (folder / parent).exists():
            (folder / parent).mkdir(parents=True)
            (folder / parent / ".keep").touch()  # Only files reach the sandbox.


def has_unread_input() -> bool:
    """Looks without reading, because the input may belong to a shell's loop."""
    try:
        return not os.isatty(0) and any(fcntl.ioctl(0, termios.FIONREAD, bytes(4)))
    except OSError:
        return False


def run_both(options: argparse.Namespace, native: Path, scratch: Path) -> tuple[Run, Run]:
    folder, out = scratch / "native", scratch / "out"
    copy_inputs([*options.file, *sandbox.named_paths(options.arguments)], folder)
    make_output_folders(options.arguments, folder)
    inputs = sandbox.read_tree(folder)

    def run(
        command: list[str], program: Path | None, environment: dict[str, str] | None, results: Path
    ) -> Run:
        with Path(options.input or os.devnull).open("rb") as stdin:
            ran = subprocess.run(
                command,
                executable=program,
                env=environment,
                cwd=folder,
                stdin=stdin,
                capture_output=True,
                timeout=options.max_time_sec,
                check=False,
            )
        written = {
            name: data
            for name, data in sandbox.read_tree(results).items()
            if inputs.get(name) != data
        }
        code, log = (ran.returncode, ran.stderr) if program else sandbox.ending_of(ran)
        return Run(code, ran.stdout, log, written)

    # The program has a directory of its own, so that its files may have names such as "out".
    flags = [f"--file=work/{one}={one}" for one in inputs]
    flags += [f"--env={one}" for one in ("VCP_DIRECTORY=/work", *options.env)]
    flags += [
        f"--max-time-sec={options.max_time_sec}",
        *["--running-clock"] * options.running_clock,
    ]
    # The module runs first, because the native program may change the inputs.
    boxed = run(
        sandbox.command(options.module.resolve(), out, flags, options.arguments),
        None,
        None,
        out / "work",
    )
    for one in out.rglob("*"):
        path = one.relative_to(out)
        if one.is_file() and path.parts[0] not in ("work", ".vcp-results"):
            raise BuildError(
                f"the program left {path.name} outside its working directory, where it "
                "cannot be compared; give it a relative path"
            )
    variables = dict(one.split("=", 1) for one in options.env)
    return run(["task", *options.arguments], native, variables, folder), boxed


def difference(native: bytes | None, boxed: bytes | None, ignored: list[re.Pattern[bytes]]) -> str:
    """Describes the first difference, or returns an empty string."""
    if native is None or boxed is None:
        return f"written only {'in the sandbox' if native is None else 'by the native program'}"

    def lines(content: bytes) -> list[tuple[int, bytes]]:
        numbered = enumerate(content.splitlines(keepends=True), 1)
        return [one for one in numbered if not any(pattern.search(one[1]) for pattern in ignored)]

    for (number, left), (other, right) in itertools.zip_longest(
        lines(native), lines(boxed), fillvalue=(0, b"")
    ):
        if left != right:
            start = max(0, len(os.path.commonprefix([left, right])) - 60)
            shown = [
                repr(line[start : start + 100])[1:] if line else "(the end)"
                for line in (left, right)
            ]
            return (
                f"differs at line {number or other}\n  native:  {shown[0]}\n  sandbox: {shown[1]}"
            )
    return ""


def main(words: list[str]) -> int:
    options = parse(words)
    program = Path(
        options.native
        if Path(options.native).is_file()
        else shutil.which(options.native) or options.native
    )
    if is_module(program) or not is_module(options.module):
        raise BuildError("compare needs a native program first, and then a WebAssembly module")
    with tempfile.TemporaryDirectory() as scratch:
        native, boxed = run_both(options, program.resolve(), Path(scratch))

    codes = (
        f"{native.code} natively, but {'none' if boxed.code is None else boxed.code} in the sandbox"
    )
    differences = {"exit code": codes if native.code != boxed.code else ""}
    differences["output"] = difference(native.output, boxed.output, options.ignore)
    for name in sorted(native.files | boxed.files):
        differences[f"file {name}"] = difference(
            native.files.get(name), boxed.files.get(name), options.ignore
        )
    in_log = difference(native.log, boxed.log, options.ignore)
    if options.stderr:
        differences["standard error"] = in_log
    for what, text in differences.items():
        print(f"{what}: {text or (f'same ({native.code})' if what == 'exit code' else 'same')}")
    did_nothing = native.code != 0 and not native.output and not native.files
    if boxed.log and (differences["exit code"] or did_nothing):
        sys.stdout.write(
            f"The sandbox's log ends with:\n{boxed.log[-1000:].decode(errors='replace')}"
        )
    elif in_log and not options.stderr:
        print(f"standard error, which counts only with --stderr: {in_log}")
    if native.code != 0 and differences["exit code"]:
        end = native.log[-1000:].decode(errors="replace")
        say(f"the native program, which has only the variables of --env, ended with:\n{end}")
    if not options.input and has_unread_input():
        say("warning: the programs did not get this standard input; give it with --input FILE")
    if not any(one.output or one.files or (options.stderr and one.log) for one in (native, boxed)):
        say("warning: neither program wrote output or a file, so only exit codes were compared")
    return int(any(differences.values()))
