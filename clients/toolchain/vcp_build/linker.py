# SPDX-License-Identifier: Apache-2.0
"""Links a program, and turns it into a module that the sandbox accepts."""

import importlib
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from . import BuildError, clang, say, signatures

LINKER = "wasm-ld-22"
LAYOUT = [
    "-mwasm64",
    *("-z", "stack-size=8388608", "--stack-first"),
    "--table-base=4",  # SIG_IGN and SIG_HOLD are the function pointers 1 and 2.
]
BUILTINS = "/usr/lib/llvm-22/lib/clang/22/lib/wasi/libclang_rt.builtins-wasm64.a"
ONLY_FOR_ELF = re.compile(
    r""",(-(z|R|h|-?rpath(-link)?|-?soname|-version-script|-hash-style|-exclude-libs)[,=][^,]*
         |-R/[^,]*|-B\w[^,]*|-[sE()]|--strip-all|--?export-dynamic|--(no-)?as-needed|--(start|end)-group
         |--?stats|--no-undefined|--\w+-new-dtags|--(sort|warn)-common)(?=,|$)""",
    re.VERBOSE,
)
# The tests compare the other mathematical functions with glibc's, bit for bit.
INEXACT = re.compile(
    r"""(a?(sin|cos|tan)h?|sincos|atan2|cbrt|erfc?|exp10|expm1|hypot|log1p|[lt]gamma|[jy][01n])[fl]?(_r)?
        |(exp2?|log(2|10)?|pow)l|c(abs|arg|exp|log|pow|sqrt|a?(sin|cos|tan)h?)[fl]?|__div[sdt]c3""",
    re.VERBOSE,
)
READS_TIME = re.compile(r"\t(time|gettimeofday)$", re.M)
DRAWS_NUMBERS = re.compile(r"\ts?rand(om|48)?$", re.M)
MULTIPLY_ADDS = rb"\xfd [\x85-\x88] \x02"


def translate(inputs: list[str]) -> list[str]:
    """Turns the compiler's arguments into the linker's. A shared library is really an archive."""
    joined = "".join(
        one[3:] if one.startswith("-Wl,") else "," + one.replace(",", "\0") for one in inputs
    )
    words = [one.replace("\0", ",") for one in ONLY_FOR_ELF.sub("", joined).split(",") if one]
    folders = [Path(one[2:]) for one in words if one.startswith("-L")]

    def find(word: str) -> str:
        paths = (folder / f"lib{word[2:]}.{kind}" for folder in folders for kind in ("so", "a"))
        return next((str(path) for path in paths if path.exists()), word)

    return [find(one) if one.startswith("-l") else one for one in words]


def link_library(_sysroot: Path, inputs: list[str], output: Path) -> None:
    """Joins the objects into one, so that all their constructors run, and archives it."""
    files = [one for one in translate(inputs) if not one.startswith("-") or "whole-archive" in one]
    files = [one for one in files if not re.search(r"\.so(\.|$)", one)]
    subprocess.run([LINKER, "-mwasm64", "-r", *files, "-o", output], check=True)
    if output.suffix != ".o":
        joined = output.rename(f"{output}.o")
        subprocess.run([clang.AR, "rcsD", output, joined], check=True)
        joined.unlink()


def lower(module: bytes) -> bytes:
    """Gives the module a 32-bit memory, with the program that does so for numpy."""
    program = vars(importlib.import_module("lower"))
    # numpy has no fused multiply-add, so that program does not know the instruction.
    step = program["STEP"]
    program["STEP"] = re.compile(
        step.pattern.replace(b"|", b"| " + MULTIPLY_ADDS + b" |", 1), step.flags
    )
    return bytes(program["lower"](module))


def warn_about_mathematics(sysroot: Path, output: Path, extractions: str) -> None:
    rows = (line.split("\t") for line in extractions.splitlines())
    names = sorted(
        {
            name
            for _, member, name in rows
            if member.startswith((str(sysroot), BUILTINS)) and INEXACT.fullmatch(name)
        }
    )
    if names:
        listed = re.sub(r"__div.c3", "complex division", ", ".join(names))
        say(
            f"warning: {output} uses {listed}, whose last bits can differ from glibc's. "
            "Check with `vcp-build compare` whether that changes its results."
        )


def warn_about_seeds(output: Path, extractions: str) -> None:
    if READS_TIME.search(extractions) and DRAWS_NUMBERS.search(extractions):
        say(
            f"warning: {output} reads the time and draws random numbers. If it seeds from the "
            "time, all tasks draw the same numbers unless they have --running-clock."
        )


def link_and_repair(command: list[str], output: Path) -> bytes:
    """Links again until no function is lost because only stubs refer to it."""
    exports: set[str] = set()
    while True:
        ran = subprocess.run([*command, *sorted(exports)], stderr=subprocess.PIPE, check=False)
        if not exports or ran.returncode != 0:
            sys.stderr.buffer.write(ran.stderr)
        if ran.returncode != 0 and re.search(b"unknown file type|neither Wasm", ran.stderr):
            raise BuildError("that file was built for this machine; start from a clean source tree")
        ran.check_returncode()
        module = output.read_bytes()
        wanted = {
            f"--export-if-defined={one.decode()}" for one in signatures.stubs_in(module).values()
        }
        if wanted <= exports:
            return signatures.repair(module) if exports else module
        exports |= wanted


def link_program(sysroot: Path, inputs: list[str], output: Path) -> None:
    sys.path.insert(0, str(sysroot / "python"))
    libraries = [f"-L{sysroot}/lib", "-lstdc++", "-lc", BUILTINS]
    with tempfile.TemporaryDirectory() as folder:
        wide, reasons = Path(folder, "program"), Path(folder, "reasons")
        outputs = ["-o", str(wide), f"--why-extract={reasons}"]
        command = [LINKER, *LAYOUT, *translate(inputs), *libraries, *outputs]
        output.write_bytes(lower(link_and_repair(command, wide)))
        if output.is_file():
            output.chmod(wide.stat().st_mode)
        if not output.name.startswith(("conftest", "cmTC_")):
            warn_about_mathematics(sysroot, output, reasons.read_text())
            warn_about_seeds(output, reasons.read_text())
