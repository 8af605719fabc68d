# SPDX-License-Identifier: Apache-2.0
"""Closes a build with what the user must know, which a long log would bury.

The build's tools leave notes in a folder, with `record` or from the programs in host/.
"""

import itertools
import os
import re
import time
from pathlib import Path

from . import is_probe, packages, recipes, say, tree

BUILDS = re.compile(r"(make|cmake|ninja|meson compile)\b(?!.*(clean|install|test|check))")
# CC_FOR_BUILD marks its programs with this, since they are meant to be native.
HELPER_MARK = b"vcp-build helper"
MAX_SEARCHED_FILES = 20_000
MAX_NAMED_FILES = 5


class Summary:
    def __init__(self, folder: Path, command: list[str]) -> None:
        self.folder = folder
        self.command = command
        self.start = folder.stat().st_mtime
        self.recipes = list(map(recipes.read, recipes.names()))

    def show(self, has_failed: bool, repeats_warnings: bool) -> None:
        native = self.native_builds()
        warnings = self.notes("warnings") if repeats_warnings else []
        warnings += [*self.dropped_folders(has_failed), *self.missed_libraries(), *native]
        warnings += self.library_warnings(has_failed)
        log = autoconf_log() if self.is_new(Path("config.log")) else []
        if doubts := self.notes("failures") + guesses(log):
            heading = "these tests could not run, so their results may differ from Linux's:"
            warnings.append("\n  ".join([heading, *doubts]))
        if has_failed and any(re.match(r".*(Boost::|-lboost_|Boost \w+ lib)", one) for one in log):
            warnings.append(f"configure looked for a library of Boost. {packages.BOOST_ADVICE}")
        # Defining that macro for -pthread would change projects that work without their threads.
        if any(re.search(r"error: .*_REENTRANT must be defined", one) for one in log):
            warnings.append(
                "configure's test for threads failed, so the program may lack its thread options. "
                "To get them, configure it again with CPPFLAGS=-D_REENTRANT."
            )
        if warnings and repeats_warnings:
            say("summary of this build:")
        for text in warnings:
            say(f"warning: {text}")
        is_idle = not (has_failed or native or self.notes("compiled"))
        if is_idle and BUILDS.match(" ".join(self.command)):
            say("nothing was compiled for the sandbox; if this tree has a native build, clean it")

    def notes(self, kind: str) -> list[str]:
        path = self.folder / kind
        notes = os.fsdecode(path.read_bytes()).split("\0")[:-1] if path.exists() else []
        return list(dict.fromkeys(notes))

    def words(self, kind: str) -> list[str]:
        return re.findall(r"[^\s<=>,]+", " ".join(self.notes(kind)))  # As in "htslib>=1.10".

    def is_new(self, path: Path) -> bool:
        try:
            return self.start < path.stat().st_mtime <= time.time()
        except OSError:
            return False

    def dropped_folders(self, has_failed: bool) -> list[str]:
        """Names those that may explain a failure, or hold another version of a header."""
        has_local_headers = any(Path("/usr/local/include").glob("*"))
        return [
            f"ignoring {option}; of this machine's libraries, a build sees only Boost's headers "
            "and Eigen in /usr/include"
            for option in self.notes("folders")
            if has_failed or (has_local_headers and "/local/include" in option)
        ]

    def missed_libraries(self) -> list[str]:
        unknown = (one for one in self.words("libraries") if not self.offered([one], []))
        if not (names := sorted({one for one in unknown if one[0].isalpha()})):
            return []
        return [
            f"pkg-config finds {', '.join(names)} only for a native build. A program that does "
            "without a library may give other results, so build that with vcp-build too, and name "
            "it with PKG_CONFIG_PATH."
        ]

    def offered(self, words: list[str], headers: list[str]) -> list[str]:
        """Returns the libraries of `vcp-build library` that have one of these names or headers."""
        return [
            one.name
            for one in self.recipes
            if any(map(one.is_called, words)) or any(map(one.has_header, headers))
        ]

    def library_warnings(self, has_failed: bool) -> list[str]:
        named = packages.named_libraries()
        warnings = [one.warning for one in self.recipes if one.name in named and one.warning]
        if has_failed:
            words = self.words("wanted") + self.missed_by_cmake() + self.missed_by_meson()
            wanted = self.offered(words, self.notes("headers"))
            finding = "the build looked in vain for {}. If that is why it failed,"
        else:
            wanted = self.offered(self.words("libraries"), [])
            finding = (
                "pkg-config finds {} only for a native build. A program that does without a "
                "library may give other results, so"
            )
        if names := [one for one in wanted if one not in named]:
            warnings.append(
                f"{finding.format(', '.join(names))} build again after:\n"
                f"  vcp-build library {' '.join(names)}\n  {packages.naming_command(names)}"
            )
        return warnings

    def missed_by_cmake(self) -> list[str]:
        """Returns the words in the names of variables such as BZIP2_INCLUDE_DIR."""
        note = self.folder / "cmake"  # CMake cannot write a zero byte, so this has lines.
        folders = set(os.fsdecode(note.read_bytes()).splitlines()) if note.exists() else set()
        caches = (Path(one, "CMakeCache.txt") for one in folders)
        text = "".join(one.read_text(errors="replace") for one in caches if one.is_file())
        return "_".join(re.findall(r"^(\w+):\w+=.*-NOTFOUND$", text, re.M)).split("_")

    def missed_by_meson(self) -> list[str]:
        """Returns the static libraries, which Meson looks for without asking the linker."""
        logs = (Path(one, "meson-logs/meson-log.txt") for one in [".", *self.command])
        text = "".join(one.read_text(errors="replace") for one in logs if self.is_new(one))
        return re.findall(r"library '(\w+)' not found", text)

    def native_builds(self) -> list[str]:
        # A script that merely tests a compiler deletes its files afterwards.
        fortran = [Path(one) for one in self.notes("fortran") if not is_probe(one)]
        warnings = []
        if sources := list(filter(Path.exists, fortran)):
            warnings.append(
                f"Fortran is not supported, so this machine's own compiler made native code of "
                f"{listed(sources)}. The sandbox cannot run that."
            )
        if programs := self.native_programs():
            advice = (
                " If the build names a compiler such as /usr/bin/gcc or gcc-12, make it use the "
                "gcc and g++ on PATH, as `make CC=gcc CXX=g++` does."
            )
            warnings.append(
                f"the build made native programs, which the sandbox cannot run: {listed(programs)}."
                + ("" if sources else advice)
            )
        return warnings

    def native_programs(self) -> list[Path]:
        paths = [Path(one) for one in self.notes("linked") if not is_probe(one)]
        # The notes miss a program that was renamed, or built with an emptied environment.
        if not all(map(Path.exists, paths)) or not self.notes("compiled"):
            nearby = itertools.islice(tree.walk(Path.cwd()), MAX_SEARCHED_FILES)
            paths += [one for one in nearby if self.is_new(one) and not is_probe(str(one))]
        return list(filter(is_native_program, paths))


def is_native_program(path: Path) -> bool:
    if not path.is_file() or not os.access(path, os.R_OK | os.X_OK):
        return False
    with path.open("rb") as file:
        header = file.read(4096)
    return header.startswith(b"\x7fELF") and HELPER_MARK not in header


def listed(paths: list[Path]) -> str:
    names = sorted({os.path.relpath(one) for one in paths})
    others = len(names) - MAX_NAMED_FILES
    return ", ".join(names[:MAX_NAMED_FILES]) + (f" and {others} more" if others > 0 else "")


def autoconf_log() -> list[str]:
    """Returns the part of the log for each test."""
    log = Path("config.log").read_text(errors="replace") if Path("config.log").exists() else ""
    return re.split(r": (?=checking )", log)


def guesses(log: list[str]) -> list[str]:
    return [
        test.partition("\n")[0] + ": " + found[1]
        for test in log
        if (found := re.search(r"result: (.*guess.*)", test))
    ]
