# SPDX-License-Identifier: Apache-2.0
"""The compiler that build systems call as cc, gcc, c++ or g++. It takes GCC's options."""

import os
import re
import shlex
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from . import BuildError, clang, linker, order, say, variadic, x86

RULES = [
    order.reverse_arguments,
    variadic.widen_variadic_arguments,
    x86.convert_floats,
    x86.round_long_doubles,
    x86.gather_thread_locals,
    x86.merge_common_variables,
    x86.keep_powers,
    x86.adapt_main,
]
LANGUAGES = {".c": "c", ".i": "c"} | dict.fromkeys(
    [".cc", ".cpp", ".cxx", ".c++", ".C", ".ii"], "c++"
)
TAKES_A_VALUE = re.compile(
    r"-([oxDUILluz]|M[FTQ]|i(nclude|macros|system|quote|dirafter)|X(linker|clang|preprocessor)|mllvm|-param)"
)
FOR_THE_LINKER = ("-l", "-L", "-Wl,", "-Xlinker")
# These concern x86, ELF, debugging or GCC's optimiser, and do not change a program's results.
# -Werror goes too, since clang warns about other things than GCC.
IGNORED = re.compile(
    r"""-(m(?!llvm).*|g.*|pg?|s|z|pthread|static.*|rdynamic|(no-)?pie|Werror|pedantic-errors|-param.*|Wa,.*
         |f(no-)?(pic|PIC|pie|PIE|plt|lto.*|fat-lto.*|stack-.*|cf-protection.*|use-l.*|tree-.*|ipa-.*
                 |whole-program|exceptions|predictive-commoning|sched.*|loop-.*|graphite.*)
         |(I|L|isystem)/usr(/local)?/(include|lib|lib64)(/\w+-linux-gnu)?/?)""",
    re.VERBOSE,
)
# These can change results, so the user hears about them.
IGNORED_ALOUD = re.compile(
    r"-(Ofast|ffast-math|funsafe-math-optimizations|fopenmp.*"
    r"|fsingle-precision-constant|m32|mfma|mfpmath=387|march=(?!x86-64$).*)"
)
VECTOR_LEVELS = ["sse", "sse2", "sse3", "ssse3", "sse4.1", "sse4.2", "avx", "avx2"]
LIKE_GCC = [
    # clang would exploit undefined behaviour in other places than GCC does.
    *("-fno-strict-aliasing", "-fwrapv", "-fno-delete-null-pointer-checks", "-fno-strict-return"),
    "-fmath-errno",
    # GCC 12 accepts all this.
    *(
        f"-Wno-error={name}"
        for name in (
            "implicit-function-declaration",
            "implicit-int",
            "int-conversion",
            "incompatible-pointer-types",
            "incompatible-function-pointer-types",
            "return-mismatch",
        )
    ),
    *(
        f"-Wno-{name}"
        for name in (
            "c++11-narrowing",
            "register",
            "reserved-user-defined-literal",
            "missing-template-arg-list-after-template-kw",
            "unknown-warning-option",
        )
    ),
]


@dataclass
class Command:
    """A command line, sorted by the tool that each argument is for."""

    options: list[str] = field(default_factory=list)
    sources: dict[str, str] = field(default_factory=dict)  # The language of each.
    linked: list[str] = field(default_factory=list)  # It includes the sources, as order matters.
    output: str = ""


def parse(sysroot: Path, arguments: list[str], is_cxx: bool) -> Command:
    command, language, words = Command(), "none", iter(arguments)
    for word in words:
        group = [word, next(words, "")] if TAKES_A_VALUE.fullmatch(word) else [word]
        joined, suffix = "".join(group), Path(word).suffix
        if IGNORED_ALOUD.fullmatch(word):
            say(f"warning: ignoring {word}; results are those of a native build without it")
            command.options += ["-O3"] if word == "-Ofast" else []
        elif IGNORED.fullmatch(word) or IGNORED.fullmatch(joined):
            continue
        elif joined in (f"-I{sysroot}/include", f"-isystem{sysroot}/include"):
            continue  # It must stay behind the headers that wrap it.
        elif word.startswith("-o"):
            command.output = joined[2:]
        elif word.startswith("-x"):
            language = joined[2:]
        elif word.startswith(FOR_THE_LINKER):
            command.linked.append(joined.replace("-Xlinker", "-Wl,"))
        elif word.startswith("-") and word != "-":
            command.options += group
        elif suffix in (".s", ".S", ".asm"):
            raise BuildError(f"{word} is assembly; look for a build option that uses portable code")
        else:
            command.linked.append(word)
            if language != "none":
                command.sources[word] = language
            elif suffix in LANGUAGES:
                command.sources[word] = "c++" if is_cxx else LANGUAGES[suffix]
    return command


def vector_macros(arguments: list[str]) -> list[str]:
    """Announces x86's vector instructions, so that a program takes its native code path."""
    if {"-mno-sse", "-mno-sse2"}.intersection(arguments):
        return []
    asked = {"-msse2", *("-msse4.2" if one == "-msse4" else one for one in arguments)}
    top = max(index for index, name in enumerate(VECTOR_LEVELS) if f"-m{name}" in asked)
    return [f"-D__{name.upper().replace('.', '_')}__" for name in VECTOR_LEVELS[: top + 1]]


def system_options(sysroot: Path, is_cxx: bool) -> list[str]:
    folders = [*(["c++", "c++/backward"] if is_cxx else []), "additions", "."]
    headers = [*(str(sysroot / "include" / name) for name in folders), clang.BUILTIN_HEADERS]
    return [
        *(f"-idirafter{path}" for path in headers),
        f"-imacros{sysroot}/include/additions/bits/predefined.h",
    ]


def dependency_options(options: list[str], output: Path) -> list[str]:
    """Returns the defaults that clang would derive from -o, which it does not get."""
    if not any(one.startswith(("-MD", "-MMD", "-Wp,-M")) for one in options):
        return []
    has_file = any(one.startswith(("-MF", "-Wp,-M")) for one in options)
    has_target = any(one.startswith(("-MT", "-MQ")) for one in options)
    return [f"-MF{output.with_suffix('.d')}"] * (not has_file) + [f"-MQ{output}"] * (not has_target)


def expand(arguments: list[str]) -> list[str]:
    """Replaces each @FILE with the arguments in that file."""
    return [
        word
        for one in arguments
        for word in (shlex.split(Path(one[1:]).read_text()) if one.startswith("@") else [one])
    ]


def run(sysroot: Path, arguments: list[str], is_cxx: bool) -> None:
    if marker := os.environ.get("VCP_BUILD_MARKER"):
        Path(marker).touch()
    arguments = expand(arguments)
    command = parse(sysroot, arguments, is_cxx)
    options = [*LIKE_GCC, *vector_macros(arguments), *command.options]

    def compile_to(source: str, output: Path) -> str:
        language = command.sources[source]
        own = [
            one
            for one in options
            if not one.startswith("-std=") or ("++" in one) == ("++" in language)
        ]
        own += [*system_options(sysroot, "++" in language), *dependency_options(options, output)]
        clang.compile_file([*own, "-x", language, source], output, RULES)
        return str(output)

    files = [one for one in command.linked if not one.startswith(FOR_THE_LINKER)]
    if not files or {"-E", "-M", "-MM", "-S", "-fsyntax-only", "--version"}.intersection(options):
        options += system_options(sysroot, is_cxx or "c++" in command.sources.values())
        options += [word for one in files for word in ("-x", command.sources.get(one, "none"), one)]
        options += ["-o", command.output] if command.output else []
        subprocess.run([clang.CLANG, *clang.TARGET, *clang.SYSTEM, *options], check=True)
    elif "-c" in options:
        if not command.sources:
            raise BuildError(f"{files[0]} is not a C or C++ source file")
        for source in command.sources:
            compile_to(source, Path(command.output or f"{Path(source).stem}.o"))
    else:
        with tempfile.TemporaryDirectory() as folder:
            inputs = [
                compile_to(one, Path(folder, f"{index}-{Path(one).stem}.o"))
                if one in command.sources
                else one
                for index, one in enumerate(command.linked)
            ]
            link = (
                linker.link_library
                if {"-shared", "-r"}.intersection(options)
                else linker.link_program
            )
            link(sysroot, inputs, Path(command.output or "a.out"))
