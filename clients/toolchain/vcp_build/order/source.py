# SPDX-License-Identifier: Apache-2.0
"""Finds the place of an instruction in the source, and reads the punctuation there."""

import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache, cached_property
from pathlib import Path
from typing import NamedTuple

from .. import clang
from .ir import Instruction

# The last option overrides -ffile-prefix-map. No location reaches the object file.
LOCATION_OPTIONS = ["-gline-tables-only", "-gno-key-instructions", "-fdebug-prefix-map=/=/"]
NODE = re.compile(r"\n(!\d+) = (?:distinct )?!DI(.*)")
TOKEN = re.compile(
    r"""//.*|/\*(?s:.*?)\*/|(?:u8|[uUL])?R"([^(\s]*)\((?s:.*?)\)\1"|"(?:\\(?s:.)|[^"\\\n])*"
       |'(?:\\.|[^'\\\n])*'|\d[\w.']*|\w+|\S""",
    re.VERBOSE,
)


class HiddenByMacro(Exception):
    """The file must be compiled from its preprocessed text, where each token has its own place."""


class Place(NamedTuple):
    file: str
    line: int
    column: int


class Brackets(NamedTuple):
    """The punctuation of a list of arguments."""

    opening: str
    marks: list[int]  # The offsets of the opening bracket, the commas and the closing bracket.


class Source:
    """A file that is being compiled, with its headers."""

    def __init__(self, options: list[str], language: str, file: str) -> None:
        self._arguments = [*options, "-x", language, file]
        self._can_expand = language in ("c", "c++") and os.path.isfile(file)
        self._is_expanded = False
        self.is_cxx = "++" in language
        standards = ["", *(one for one in options if re.match("--?std=|-ansi$", one))]
        self.is_cxx17 = self.is_cxx and not re.search(r"ansi|\+(98|0.|1[14y])", standards[-1])
        self._nodes: dict[str, str] = {}
        self._paths: dict[str, str] = {}
        self._files: dict[str, tuple[str, dict[int, int]]] = {}  # The text, and each line's offset.

    def read_locations(self, module: str) -> None:
        self._nodes, self._paths = dict(NODE.findall(module)), {}

    def place(self, instruction: Instruction) -> Place | None:
        node = self._nodes.get(instruction.location, "")
        found = re.match(r"Location\(line: (\d+)(?:, column: (\d+))?, scope: (!\d+)", node)
        return Place(self._path(found[3]), int(found[1]), int(found[2] or 0)) if found else None

    def _path(self, scope: str) -> str:
        if scope not in self._paths:
            file = re.search(r"file: (!\d+)", self._nodes[scope])
            name, folder, *_ = re.findall(r'"(.*?)"', self._nodes[file[1]]) if file else ("", "")
            path = os.path.join(folder, name)
            self._paths[scope] = _real_path(
                re.sub(r"\\([0-9A-F]{2})", lambda code: chr(int(code[1], 16)), path)
            )
        return self._paths[scope]

    def describe(self, instruction: Instruction) -> str:
        place = self.place(instruction)
        if not place:
            return self._arguments[-1]
        return f"{place.file.removeprefix(os.getcwd() + os.sep)}:{place.line}"

    def find(self, instruction: Instruction) -> tuple[str, int]:
        """Returns a text and the instruction's offset in it. The text is empty if it is unknown."""
        if not (place := self.place(instruction)) or not place.column:
            return "", 0
        if place.file not in self._files:
            is_readable = os.path.isfile(place.file) and os.access(place.file, os.R_OK)
            text = Path(place.file).read_text("latin-1") if is_readable else ""
            starts = (line.start() for line in re.finditer("^", text, re.M))
            self._files[place.file] = text, dict(enumerate(starts, 1))
        text, lines = self._files[place.file]
        start = lines.get(place.line, -1)
        return (text, start + place.column - 1) if start >= 0 else ("", 0)

    def match(self, pattern: str, instruction: Instruction) -> str:
        """Returns what the pattern matches at the instruction's place."""
        found = re.compile(pattern).match(*self.find(instruction))
        return found[0] if found else ""

    def is_in_earlier_statement(self, one: Instruction, other: Instruction) -> bool:
        (text, start), (same, stop) = self.find(one), self.find(other)
        return text is same and any(token[0] == ";" for token in TOKEN.finditer(text, start, stop))

    def brackets(self, call: Instruction, inside: list[Instruction]) -> Brackets | None:
        """Returns the brackets of a call, given instructions from its arguments."""
        text, start = self.find(call)
        last = max((offset for own, offset in map(self.find, inside) if own is text), default=0)
        brackets, names = _scan(text, start, last)
        is_on_disk = "-remap-file" not in self._arguments
        if self._can_expand and not (is_on_disk and brackets and self._macros.isdisjoint(names)):
            raise HiddenByMacro
        return brackets if self._can_expand or self._is_expanded else None

    def _preprocess(self, *options: str) -> str:
        command = [
            clang.CLANG,
            *clang.TARGET,
            *clang.SYSTEM,
            *self._arguments,
            "-w",
            "-E",
            *options,
        ]
        return subprocess.check_output(command, encoding="latin-1")

    @cached_property
    def _macros(self) -> set[str]:
        """The macros that can hide brackets, unlike those that only rename something."""
        definitions = re.findall(r"\n#define (\w+)(.*)", self._preprocess("-dD"))
        names = {name for name, _ in definitions}
        return {
            name for name, body in definitions if body[1:] in names or not body[1:].isidentifier()
        }

    @contextmanager
    def expanded(self, text: str) -> Iterator[Path]:
        """Provides the preprocessed file, to which places refer from now on."""
        import tempfile  # Few files need it, and it would slow the start for all.

        text = text or self._preprocess()
        self._files = {file: (text, lines) for file, lines in _index_lines(text).items()}
        self._can_expand, self._is_expanded = False, True
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "expanded.ii" if self.is_cxx else "expanded.i")
            path.write_text(text, "latin-1")
            yield path


@cache
def _real_path(name: str) -> str:
    return os.path.realpath(os.fsdecode(name.encode("latin-1")))


def _index_lines(text: str) -> dict[str, dict[int, int]]:
    """Returns the offset of each file's lines in preprocessed text, or -1 if it is ambiguous."""
    files: dict[str, dict[int, int]] = {}
    lines: dict[int, int] = {}
    number = offset = 0
    for line in text.split("\n"):
        number += 1
        if marker := re.match(r'# (\d+) "(.*)"', line):
            name = marker[2].encode("latin-1").decode("unicode_escape")
            number, lines = int(marker[1]) - 1, files.setdefault(_real_path(name), {})
        elif line.strip() and not text.startswith(line, lines.setdefault(number, offset)):
            lines[number] = -1
        offset += len(line) + 1
    return files


def _scan(text: str, start: int, last: int) -> tuple[Brackets | None, list[str]]:
    """Returns the first brackets that close behind `last`, and the tokens that precede them."""
    names: list[str] = []
    marks: list[int] = []
    depth = angles = 0
    for token in TOKEN.finditer(text, start):
        word = token[0]
        if word in ("(", "{", "["):
            marks = marks if depth else [token.start()]
            depth += 1
        elif depth == 0 and (word in ";)}]" or (word == "," and angles <= 0)):
            # A declaration such as `Point p;` has no brackets, but may have default arguments.
            return Brackets("(", [start, start]) if last <= start else None, names
        elif word in (")", "}", "]"):
            depth -= 1
            if depth == 0 and token.start() >= last and text[marks[0]] != "[":
                return Brackets(text[marks[0]], [*marks, token.start()]), names
        elif word == "#" and not text[token.end() + 1 : token.end() + 2].isdigit():
            break  # The brackets may differ between the branches of an #if.
        elif depth == 1 and word == ",":
            marks.append(token.start())
        elif depth == 0:
            names.append(word)
            angles += (word == "<") - (word == ">")
    return None, names


def without_locations(module: str) -> str:
    """Returns the module that clang would have printed without LOCATION_OPTIONS."""
    code, _, metadata = module.rpartition("\n!llvm.dbg.cu = ")
    if not code:
        return module
    data, *functions = re.split(r"(?=\nde(?:fine|clare) )", code, maxsplit=1)
    code = re.sub(r" !dbg !\d+", "", re.sub(r", !dbg !\d+", "", "".join(functions)))
    # OpenMP's runtime is told the place of each directive, and the length of that text.
    nowhere = '[23 x i8] c";unknown;unknown;0;0;;\\00"'
    data = re.sub(r'(\n@\d+ = [a-z_ ]+).*c";.*;;\\00"', lambda found: found[1] + nowhere, data)
    data = re.sub(r"(%struct\.ident_t \{ .* i32 )\d+(?=, ptr @\d)", r"\g<1>22", data)
    removed = dict(NODE.findall(metadata))
    metadata = NODE.sub("", metadata).partition("\n")[2]
    metadata = re.sub(r", (!\d+)", lambda found: "" if found[1] in removed else found[0], metadata)
    return f"{data}{code}\n{metadata}"
