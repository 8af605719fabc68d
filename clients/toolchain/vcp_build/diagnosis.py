# SPDX-License-Identifier: Apache-2.0
"""Compiles one of a project's files, and asks clang again where the user needs to know more."""

import os
import re
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from . import clang, packages, respelling, say
from .linking import casts

# With this, clang checks a template only where it is used, much as GCC 12 does.
LATE_TEMPLATES = ["-fdelayed-template-parsing", "-Wno-delayed-template-parsing-in-cxx20"]
# The keys are patterns of LLVM's IR.
DIFFERENCES = {
    r"@llvm\.powi\.": "computes powers by multiplying, as pow(x, 5) does in C++98. "
    "GCC may group the factors differently, which changes the last bits",
    r"@signal\(i32 noundef 8, ptr noundef @": "handles SIGFPE, but a division by zero traps "
    "without calling the handler, unless the optimiser removes that division",
    r"@__v?f?printf_chk\(.*\{\n": "defines a checked form of printf, "
    "and gets the calls that GCC would remove or turn into puts",
}


def compile_file(arguments: Sequence[str], output: Path, rules: Sequence[clang.Rule]) -> None:
    """Compiles the file with which the arguments end, as `-x LANGUAGE FILE`."""
    source = arguments[-1]

    def warn_of_differences(module: str) -> str:
        if "fp128" in module and uses_float128(ask_clang(*arguments, "-E").stdout):
            say(
                f"warning: {source} uses __float128, which is rounded like long double here, to 64 "
                "significant bits in place of 113"
            )
        if arguments[-2] == "c" and computes_with_wide_bit_field(module):
            say(
                f"warning: {source} computes with an unsigned bit-field of more than 32 bits. If "
                "the result does not fit the field, GCC cuts it to that width, and clang does not"
            )
        for pattern, difference in DIFFERENCES.items():
            if re.search(pattern, module):
                say(f"warning: {source} {difference}")
        return module

    try:
        casts.compile_file(arguments, output, [warn_of_differences, *rules])
    except subprocess.CalledProcessError as failure:
        if not Path(source).is_file():
            raise  # It cannot be read again.
        # Most calls would spend time on these imports for nothing.
        import tempfile

        from . import processor

        expanded = ask_clang(*arguments, "-E")
        answered = processor.answer_questions(expanded.stdout)
        if expanded.returncode == 0 and answered != expanded.stdout:
            say(f"compiling {source} again, with its questions about the processor written as C")
            # If those questions are in unused code, the remedies below may be what it needs.
            with suppress(subprocess.CalledProcessError):
                casts.compile_file(arguments, output, [warn_of_differences, *rules], answered)
                return
        if source not in failure.cmd:
            raise  # The error is not in the source.
        with tempfile.TemporaryDirectory() as folder:
            if not (remedies := find_remedies(arguments, Path(folder))):
                raise
            say(f"compiling {source} again, since GCC accepts what clang reported")
            casts.compile_file([*remedies, *arguments], output, [warn_of_differences, *rules])


def find_remedies(arguments: Sequence[str], folder: Path) -> list[str]:
    """Returns options with which clang accepts C++ that it has no switch for, if there are any."""

    def errors_with(*options: str) -> str:
        plain = ["-fsyntax-only", "-ferror-limit=0", "-fno-color-diagnostics"]
        checked = ask_clang(*options, *arguments, *plain)
        return checked.stderr if checked.returncode != 0 else ""

    language, source = arguments[-2:]
    errors = errors_with(*LATE_TEMPLATES)
    explain_missing_header(errors)
    if language != "c++":
        return []
    remedies = respelling.options_for(errors, folder)
    if remedies:
        if further := errors_with(*remedies):  # One change can call for another.
            remedies = respelling.options_for(errors + further, folder)
        if not further or not errors_with(*remedies):
            return remedies
    if errors and (not remedies or errors_with(*LATE_TEMPLATES, *remedies)):
        return []
    say(
        f"warning: clang accepts {source} only if it reads its templates last. They may then call "
        "overloads that are declared after them, so check the program with `vcp-build compare`."
    )
    return [*LATE_TEMPLATES, *remedies]


def ask_clang(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [clang.CLANG, *clang.TARGET, *clang.SYSTEM, *arguments]
    return subprocess.run(command, capture_output=True, check=False, encoding="latin-1")


def uses_float128(preprocessed: str) -> bool:
    """Looks at the source, since the IR has one type for both __float128 and long double."""
    literal = r""""(?:\\.|[^"\\\n])*"|'\\?.'"""
    quadruple = r"\b(__float128|mode_*\s*\(\s*_*T[FC]_*|\d[\d.]*(?:[eE][-+]?\d+)?[qQ])\b"
    return any(re.findall(f"{literal}|{quadruple}", preprocessed))


def computes_with_wide_bit_field(module: str) -> bool:
    def is_wide(operation: str, operand: str) -> bool:
        return int(operand) >= 2**32 if operation == "and" else int(operand) < 32

    # The last step in reading a field depends on its place in the word.
    read = r"(%bf\.\w+) = (?:(and|lshr) i64 \S+ (\d+)|zext i(?:40|48|56) )"
    use = r"(?=.*(?:\n  .*){0,8}? = (?:add|sub|mul|shl) i64 (?:\S+ )?\1\b)"
    return any(not one[2] or is_wide(one[2], one[3]) for one in re.finditer(read + use, module))


def missing_headers(arguments: Sequence[str]) -> list[str]:
    """Returns them all, although an error names only the first."""
    # These options bypass clang's driver, which would refuse them beside a project's -MD.
    listing = ["-dependency-file", "-", "-MT", "-", "-MG", "-sys-header-deps"]
    own = [word for one in listing for word in ("-Xclang", one)]
    rule = ask_clang(*arguments, *own, "-fsyntax-only", "-Xclang", "-Eonly").stdout
    return [one for one in rule.split() if one.endswith(".h") and not os.path.exists(one)]


def explain_missing_header(errors: str) -> None:
    from . import recipes  # Only a failure needs it.

    offered = list(map(recipes.read, recipes.names()))
    for name in re.findall(r"'([^'\n]+)' file not found", errors):
        if name == "quadmath.h":
            say("warning: there is no quadmath.h, because __float128 lacks its precision here")
        elif any(one.has_header(name) for one in offered):
            continue  # The summary names the command that builds this library.
        elif header := packages.find_hidden_header(name):
            say(
                f"warning: {header} is hidden, because it belongs to a native library. Build that "
                "library with vcp-build, and name its folders with -I and -L."
            )
