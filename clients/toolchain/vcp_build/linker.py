# SPDX-License-Identifier: Apache-2.0
"""Links a program, and turns it into a module that the sandbox accepts."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from . import BuildError, say, tuning
from .linking import loader, pointers, shared, signatures
from .linking.linked import Module
from .linking.options import MIB, LinkOptions
from .openmp import teams
from .threads import copies

LINKER = "wasm-ld-22"
LAYOUT = [
    "-mwasm64",
    "--stack-first",
    f"--export={pointers.CHECK}",
    "--table-base=4",  # SIG_IGN and SIG_HOLD are the function pointers 1 and 2.
]
BUILTINS = "/usr/lib/llvm-22/lib/clang/22/lib/wasi/libclang_rt.builtins-wasm64.a"
PAGE_BYTES = 1 << 16
LARGE_STACK_BYTES = 64 * MIB
# The tests compare the other mathematical functions with glibc's, bit for bit.
INEXACT = re.compile(
    r"""(a?(sin|cos|tan)h?|sincos|atan2|cbrt|erfc?|exp10|expm1|log1p|[lt]gamma|[jy][01n])[fl]?(_r)?
        |(exp2?|log(2|10)?|pow|hypot|cabs)l|c(arg|exp|log|pow|sqrt|a?(sin|cos|tan)h?)[fl]?|__divtc3""",
    re.VERBOSE,
)
READS_TIME = re.compile(r"\t(time|gettimeofday)$", re.M)
DRAWS_NUMBERS = re.compile(r"\ts?rand(om|48)?$", re.M)


def link_library(_sysroot: Path, inputs: list[str], output: Path) -> None:
    """Joins the objects into one, so that all their constructors run."""
    options = LinkOptions(inputs)
    resolution = shared.Resolution(options)
    needed = list(resolution.needed.values())
    own = [one for one in resolution.arguments if all(one is not it.content for it in needed)]
    with tempfile.TemporaryDirectory() as folder:
        words = [*shared.write_objects(own, Path(folder)), "--no-whole-archive"]
        words = [one for one in [*words, *resolution.archives] if not shared.NAME.search(one)]
        files = [one for one in words if not one.startswith("-") or "whole-archive" in one]
        joined = output if output.suffix == ".o" else Path(folder, f"{output.name}.o")
        subprocess.run([LINKER, "-mwasm64", "-r", *files, "-o", joined], check=True)
        if joined != output:
            shared.write_library(joined, options, needed, output)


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


def warn_about_stack(output: Path, size: int) -> None:
    if size > LARGE_STACK_BYTES:
        say(f"warning: the stack of {output} takes {size // MIB} MiB of a task's --memory-mb")


def link_and_repair(command: list[str], output: Path, stack_bytes: int) -> Module:
    """Links until the stubs' functions are kept, and pointers.py has room above the stack."""
    exports: set[str] = set()
    room = PAGE_BYTES
    while True:
        layout = ["-z", f"stack-size={stack_bytes}", f"--global-base={stack_bytes + room}"]
        ran = subprocess.run(
            [*command, *layout, *sorted(exports)], stderr=subprocess.PIPE, check=False
        )
        if (not exports and room == PAGE_BYTES) or ran.returncode != 0:
            sys.stderr.buffer.write(ran.stderr)
        if ran.returncode != 0 and re.search(b"unknown file type|neither Wasm", ran.stderr):
            raise BuildError("that file was built for this machine; start from a clean source tree")
        ran.check_returncode()
        module = Module(output.read_bytes())
        wanted = {
            f"--export-if-defined={one.decode()}" for one in signatures.stubs_in(module).values()
        }
        if wanted <= exports and pointers.bytes_needed(module) <= room:
            break
        exports |= wanted
        room = max(room, pointers.bytes_needed(module))
    signatures.repair(module)
    teams.limit_teams(module)
    pointers.adapt_calls(module, stack_bytes)
    loader.order_destructors(module)
    return module


def link_program(sysroot: Path, inputs: list[str], output: Path) -> None:
    sys.path.insert(0, str(sysroot / "python"))
    options = LinkOptions(inputs)
    resolution = shared.Resolution(options, [shared.MAIN])
    libraries = [f"-L{sysroot}/lib", "-lstdc++", "-lc", BUILTINS]
    with tempfile.TemporaryDirectory() as folder:
        wide, reasons = Path(folder, "program"), Path(folder, "reasons")
        outputs = ["-o", str(wide), f"--why-extract={reasons}"]
        arguments = loader.arguments_for(resolution, options, sysroot, Path(folder))
        command = [LINKER, *LAYOUT, *arguments, *libraries, *outputs]
        module = link_and_repair(command, wide, options.stack_bytes)
        copies.prepare(module)
        tuning.tune(module)
        copies.add_pauses(module)
        output.write_bytes(tuning.encode(module))
        if output.is_file():
            output.chmod(wide.stat().st_mode)
        if not output.name.startswith(("conftest", "cmTC_")):
            warn_about_mathematics(sysroot, output, reasons.read_text())
            warn_about_seeds(output, reasons.read_text())
            warn_about_stack(output, options.stack_bytes)
            shared.warn_about_libtool(resolution)
