# SPDX-License-Identifier: Apache-2.0
"""The compiler that build systems call as cc, gcc, c++ or g++. It takes GCC's options."""

import os
import re
import shlex
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

from . import (
    BuildError,
    clang,
    diagnosis,
    gcc,
    is_probe,
    openmp,
    packages,
    record,
    say,
    thread_locals,
    variadic,
    vectors,
    x86,
)
from .linking import casts, interposition
from .threads import polls, statics

RULES = [
    variadic.widen_variadic_arguments,
    x86.convert_floats,
    x86.round_long_doubles,
    thread_locals.relocate,
    x86.merge_common_variables,
    x86.keep_powers,
    x86.adapt_main,
    vectors.warn_about_vectors,
    polls.mark_reads,
    statics.remove_features,
]
LANGUAGES = {".c": "c", ".i": "c"} | dict.fromkeys(
    [".cc", ".cpp", ".cxx", ".c++", ".C", ".ii"], "c++"
)
HEADERS = ("-header", ".h", ".hh", ".hpp", ".hxx")  # The ends of languages and of file names.
FORTRAN = (".f", ".for", ".f77", ".f90", ".f95", ".f03", ".f08")
TAKES_A_VALUE = re.compile(
    r"-([oxDUILluz]|M[FTQ]|i(nclude|macros|system|quote|dirafter)|X(linker|clang|preprocessor)|mllvm|-param)"
)
FOR_THE_LINKER = ("-l", "-L", "-Wl,", "-Xlinker")
# These concern x86, ELF or debugging, and do not change a program's results. -Werror goes too,
# since clang warns about other things than GCC.
IGNORED = re.compile(
    r"""-(m(?!llvm).*|g.*|pg?|s|pthread|static.*|rdynamic|(no-)?pie|Werror|pedantic-errors
         |-param.*|Wa,.*|-?specs=.*)""",
    re.VERBOSE,
)
# These can change results, so the user hears about them.
IGNORED_ALOUD = re.compile(
    r"-(Ofast|ffast-math|funsafe-math-optimizations|fopenmp-.*"
    r"|fsingle-precision-constant|m32|mfma|mfpmath=387|march=(?!x86-64$).*)"
)
VECTOR_LEVELS = ["sse", "sse2", "sse3", "ssse3", "sse4.1", "sse4.2", "avx", "avx2"]


class Command:
    """A command line, sorted by the tool that each argument is for."""

    def __init__(self) -> None:
        self.options: list[str] = []
        self.sources: dict[str, str] = {}  # The language of each.
        self.linked: list[str] = []  # It includes the sources, as order matters.
        self.output = ""
        self.has_openmp = False


def parse(sysroot: Path, arguments: list[str], is_cxx: bool) -> Command:
    command, language, words = Command(), "none", iter(arguments)
    # These must stay behind the project's folders, and behind the headers that wrap the system's.
    implicit = [f"-L{one}/lib" for one in packages.prefixes()] + [
        f"{option}{one}/include"
        for one in (sysroot, *packages.prefixes())
        for option in ("-I", "-isystem")
    ]
    for word in words:
        group = [word, next(words, "")] if TAKES_A_VALUE.fullmatch(word) else [word]
        joined, suffix = "".join(group), Path(word).suffix
        if IGNORED_ALOUD.fullmatch(word) or word.startswith(gcc.CHANGES_X86):
            say(f"warning: ignoring {word}; results are those of a native build without it")
            command.options += ["-O3"] if word == "-Ofast" else []
        elif word.partition("=")[0] in ("-fopenmp", "-fno-openmp"):
            command.has_openmp = word != "-fno-openmp"
        elif IGNORED.fullmatch(word) or IGNORED.fullmatch(joined):
            continue
        elif packages.names_hidden_folder(joined):
            record("folders", joined)
        elif joined in implicit:
            continue
        elif word.startswith("-o"):
            command.output = joined[2:]
        elif word.startswith("-x"):
            language = joined[2:]
        elif word.startswith("-z"):
            command.linked.append(f"-Wl,-z,{joined[2:]}")
        elif word.startswith(FOR_THE_LINKER):
            command.linked.append(joined.replace("-Xlinker", "-Wl,"))
        elif word.startswith("-") and word != "-":
            command.options += gcc.translate(word) + group[1:]
        elif suffix in (".s", ".S", ".asm"):
            raise BuildError(f"{word} is assembly; look for a build option that uses portable code")
        elif language == "none" and suffix.lower() in FORTRAN and "-E" not in arguments:
            raise BuildError(f"{word} is Fortran, which is not supported")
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
    headers += [f"{one}/include" for one in packages.prefixes()]
    return [
        *(f"-idirafter{path}" for path in headers),
        f"-imacros{sysroot}/include/additions/bits/predefined.h",
        # Otherwise a module depends on the cache's path.
        *(f"-ffile-prefix-map={one}=/usr" for one in (sysroot, *packages.prefixes())),
        *(gcc.FOR_BOOST if is_cxx else []),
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
    record("compiled")
    arguments = ["-include" if one == "-include-pch" else one for one in expand(arguments)]
    is_test = any(is_probe(one) for one in arguments if not one.startswith("-"))
    notes = os.environ.get("VCP_BUILD_NOTES", "")
    if is_test:
        os.environ.pop("VCP_BUILD_NOTES", None)  # The summary is about the project's own files.
    command = parse(sysroot, arguments, is_cxx)
    try:
        execute(sysroot, arguments, command, is_cxx, is_test)
    except subprocess.CalledProcessError:
        os.environ["VCP_BUILD_NOTES"] = notes  # A test that fails can end the build too.
        record_missing(sysroot, command)
        raise


def record_missing(sysroot: Path, command: Command) -> None:
    """Notes the headers and libraries that a failed command asked for in vain."""
    from .linking.options import LinkOptions

    searched = [one for one in command.linked if one.startswith(("-l", "-L"))]
    for one in LinkOptions(searched).inputs:
        if one.word.startswith("-l"):
            record("wanted", one.word[2:])
    for source, language in command.sources.items():
        if os.path.isfile(source):
            options = [*command.options, *system_options(sysroot, "++" in language)]
            for header in diagnosis.missing_headers([*options, "-x", language, source]):
                record("headers", header)


def execute(
    sysroot: Path, arguments: list[str], command: Command, is_cxx: bool, is_test: bool
) -> None:
    compile_file: Callable[[Sequence[str], Path, Sequence[clang.Rule]], None]
    compile_file = casts.compile_file if is_test else diagnosis.compile_file
    overriding = interposition.rules_for(arguments)
    options = [*gcc.DEFAULTS, *vector_macros(arguments), *command.options]
    options += ["-D__VCP_PROBE"] if is_test else []  # See "Probes" in docs/internals/toolchain.md.
    if command.has_openmp:
        from .openmp import attempts

        compile_file = attempts.with_directives(compile_file)

    def compile_to(source: str, output: Path) -> str:
        language = command.sources[source]
        own = [
            one
            for one in options
            if not one.startswith("-std=") or ("++" in one) == ("++" in language)
        ]
        own += [*system_options(sysroot, "++" in language), *dependency_options(options, output)]
        own += statics.OPTIONS if "++" in language else []
        compile_file([*own, "-x", language, source], output, RULES + overriding)
        return str(output)

    files = [one for one in command.linked if not one.startswith(FOR_THE_LINKER)]
    if not files and {"-Wl,--version", "-Wl,-v"}.intersection(command.linked):
        from . import linker

        subprocess.run([linker.LINKER, "--version"], check=True)
    elif {"-print-search-dirs", "--print-search-dirs"}.intersection(options):
        folders = ":".join(f"{one}/lib" for one in (sysroot, *packages.prefixes()))
        print(f"programs: =\nlibraries: ={folders}")
    elif not files or {"-E", "-M", "-MM", "-S", "-fsyntax-only", "--version"}.intersection(options):
        options += system_options(sysroot, is_cxx or "c++" in command.sources.values())
        options += openmp.OPTIONS if command.has_openmp else []
        options += [word for one in files for word in ("-x", command.sources.get(one, "none"), one)]
        options += ["-o", command.output] if command.output else []
        subprocess.run([clang.CLANG, *clang.TARGET, *clang.SYSTEM, *options], check=True)
    elif all(command.sources.get(one, one).endswith(HEADERS) for one in files):
        # The rules need IR, so a precompiled header merely includes its source.
        for one in files:
            Path(command.output or f"{one}.gch").write_text(f'#include "{Path(one).absolute()}"\n')
    elif "-c" in options:
        if not command.sources:
            raise BuildError(f"{files[0]} is not a C or C++ source file")
        for source in command.sources:
            compile_to(source, Path(command.output or f"{Path(source).stem}.o"))
    else:
        # Most calls only compile, and these imports would add a third to their start.
        import tempfile

        from . import linker

        linked = packages.without_native_boost(command.linked, is_library="-shared" in options)
        with tempfile.TemporaryDirectory() as folder:
            inputs = [
                compile_to(one, Path(folder, f"{index}-{Path(one).stem}.o"))
                if one in command.sources
                else one
                for index, one in enumerate(linked)
            ]
            link = (
                linker.link_library
                if {"-shared", "-r"}.intersection(options)
                else linker.link_program
            )
            static = ["-Wl,-Bstatic"] if "-static" in arguments else []
            inputs = packages.with_named_libraries(inputs)
            if link is linker.link_program and not is_test:
                inputs.append("-lvcp-late")
            link(sysroot, static + inputs, Path(command.output or "a.out"))
