# SPDX-License-Identifier: Apache-2.0
"""Reads the options of GNU ld, and keeps those that wasm-ld does not know away from it."""

import os
import re
from pathlib import Path
from typing import NamedTuple

from .. import BuildError, say

MIB = 1 << 20
MIN_STACK_BYTES, MAX_STACK_BYTES = 8 * MIB, 1024 * MIB
# Projects often ask for far more than they use, and must still start in a task's default memory.
USUAL_MAX_STACK_BYTES = 128 * MIB
STACK_ALIGNMENT = 16
END_OF_GROUP = "--end-group"
# The options below have one dash, although GNU ld also takes the long ones with two.
TAKES_A_VALUE = re.compile(
    r"-([zRhLl]|rpath(-link)?|soname|version-script|hash-style|exclude-libs)"
)
ONLY_FOR_ELF = re.compile(
    r"""-(z|hash-style|B\w.*|[sE(]|strip-all|export-dynamic|start-group|stats|no-undefined
         |\w+-new-dtags|(sort|warn)-common|(no-)?allow-shlib-undefined)""",
    re.VERBOSE,
)


class Input(NamedTuple):
    """An argument for wasm-ld, with the switches that were on at its place."""

    word: str = ""
    as_needed: bool = True  # Debian's GCC turns this on.
    static: bool = False
    whole: bool = False


class LinkOptions:
    def __init__(self, arguments: list[str]) -> None:
        """Takes the files, and the options -l, -L and -Wl as the compiler got them."""
        self.inputs: list[Input] = []
        self.folders: list[str] = []
        self.run_paths: list[str] = []
        self.bindings: list[str] = []  # The options that affect which symbols can be overridden.
        self.soname = ""
        self.stack_bytes = MIN_STACK_BYTES
        self._state, self._saved = Input(), list[Input]()
        words = (
            word
            for one in arguments
            for word in (one.split(",")[1:] if one.startswith("-Wl,") else [one])
            if word
        )
        for word in words:
            name, equals, value = re.sub("^--", "-", word).partition("=")
            if re.match(r"-([zLl][^=]|R/)", word):
                name, value = word[:2], word[2:]
            elif TAKES_A_VALUE.fullmatch(name) and not equals:
                value = next(words, "")
            self._read(word, name, value)
        self.inputs = [one._replace(word=self._find(one)) for one in self.inputs]

    def _read(self, word: str, name: str, value: str) -> None:
        match name:
            case "-l":
                self._pass_on(name + value)
            case "-L":
                self.folders.append(value)
                self._pass_on(name + value)
            case "-R" | "-rpath" | "-rpath-link":
                self.run_paths += value.split(":")
            case "-h" | "-soname":
                self.soname = value
            case "-Bsymbolic" | "-Bsymbolic-functions" | "-version-script" | "-exclude-libs":
                self.bindings.append(name)
            case "-z" if value.startswith("stack-size="):
                self.stack_bytes = read_stack_size(value.partition("=")[2])
            case "-as-needed" | "-no-as-needed":
                self._state = self._state._replace(as_needed=name == "-as-needed")
            case "-Bstatic" | "-Bdynamic":
                self._state = self._state._replace(static=name == "-Bstatic")
            case "-whole-archive" | "-no-whole-archive":
                self._switch_archives(whole=name == "-whole-archive")
            case "-end-group" | "-)":
                self._pass_on(END_OF_GROUP)
            case "-push-state":
                self._saved.append(self._state)
            case "-pop-state" if self._saved:
                self._state = self._saved.pop()
                self._switch_archives(self._state.whole)
            case "-init" | "-fini" if value:
                say(f"warning: ignoring {word}, so that function will not run")
            case _ if not ONLY_FOR_ELF.fullmatch(name):
                self._pass_on(word)

    def _pass_on(self, word: str) -> None:
        self.inputs.append(self._state._replace(word=word))

    def _switch_archives(self, whole: bool) -> None:
        self._state = self._state._replace(whole=whole)
        self._pass_on("--whole-archive" if whole else "--no-whole-archive")

    def _find(self, given: Input) -> str:
        """Turns -lNAME into a path, unless the library is one of the system's."""
        if not given.word.startswith("-l"):
            return given.word
        name, kinds = given.word[2:], ("a", "so") if given.static else ("so", "a")
        files = [name[1:]] if name.startswith(":") else [f"lib{name}.{kind}" for kind in kinds]
        paths = (Path(folder, file) for folder in self.folders for file in files)
        return next((str(path) for path in paths if path.exists()), given.word)


def read_stack_size(text: str) -> int:
    if not re.fullmatch(r"0[xX][0-9a-fA-F]{1,16}|0[0-7]{0,22}|[1-9][0-9]{0,19}", text):
        raise BuildError(f"-z stack-size needs a number of bytes, not {text!r}")
    size = int(text, 8 if re.match(r"0\d", text) else 0)
    if size > USUAL_MAX_STACK_BYTES and os.environ.get("VCP_BUILD_LARGE_STACK") != "1":
        size = USUAL_MAX_STACK_BYTES
        say(f"warning: the stack is limited to {size // MIB} MiB without VCP_BUILD_LARGE_STACK=1")
    if size > MAX_STACK_BYTES:
        say(f"warning: the stack is limited to {MAX_STACK_BYTES // MIB} MiB")
    return min(max(size + -size % STACK_ALIGNMENT, MIN_STACK_BYTES), MAX_STACK_BYTES)
