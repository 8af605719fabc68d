# SPDX-License-Identifier: Apache-2.0
"""Reads the unoptimised IR that clang prints, and writes a function in another order."""

import re
import subprocess
from functools import cached_property

SYMBOL = r'(?:[-\w.$]+|"[^"\n]*")'
DEFINITION = re.compile(
    rf"^define [^@\n]*(?P<name>@{SYMBOL}).*\n(?P<body>(?:[^}}\n].*\n|\n)*)\}}", re.M
)
HEADER = re.compile(rf"\n(?:define|declare) [^@\n]*(@{SYMBOL})(.*)")
ALIAS = re.compile(rf"\n(@{SYMBOL}) = [a-z_ ]*alias .*(@{SYMBOL})")
# An invoke and a switch continue on further lines.
INSTRUCTION = re.compile(r".+(?:\n(?:   |  \]).*)*")
START = re.compile(rf"  (?:(%{SYMBOL}) = )?(?:\w*tail )?(\w+)|({SYMBOL}):")
CALLEE = re.compile(rf"([@%]{SYMBOL})\(")
VALUE = re.compile(rf"%{SYMBOL}")
ADDRESS = re.compile(rf"[@%]{SYMBOL}")
TARGET = re.compile(rf"label(?<!unwind label) (%{SYMBOL})")
LIBRARY = re.compile(r"@_ZZ?N?K?[RO]?(?:S[tabsiod]|9__gnu_cxx)")
HANDLER = re.compile(r"%(catch|catch\.fallthrough|rethrow|try\.cont)\d*")
JUMPS = {"br", "switch", "invoke", "indirectbr", "catchret"}


class Module:
    """Information about the functions that a module defines or calls."""

    def __init__(self, text: str) -> None:
        self.headers: dict[str, str] = dict(HEADER.findall(text))
        self.bodies: dict[str, str] = dict(DEFINITION.findall(text))
        self.aliases: dict[str, str] = dict(ALIAS.findall(text))
        self.additions: list[str] = []
        self._attributes = dict(re.findall(r"\nattributes (#\d+) = (.*)", text))

    def attributes(self, line: str) -> str:
        """Returns the attributes of a call or of a function's header."""
        group = re.search(r" (#\d+)", line)
        return self._attributes.get(group[1], "") if group else ""

    def is_constructor(self, name: str) -> bool:
        return self._returns_this(name) and not self.is_destructor(name)

    def is_destructor(self, name: str) -> bool:
        return self._returns_this(name) and bool(re.search(r'D[12](B\d\w+)?Ev"?$', name))

    def _returns_this(self, name: str) -> bool:
        # WebAssembly's ABI marks them, while a name such as getD1() would deceive a pattern.
        return " returned " in self.headers.get(self.aliases.get(name, name), "")

    def operator(self, name: str) -> str:
        """Returns the symbol of the operator that a function overloads, or an empty string."""
        if "_Z" not in name or "operator" not in (plain := self._demangled.get(name, "")):
            return ""
        symbol = re.compile(r"\boperator(\(\)|\[\]|[-+*/%^&|<>=!,]+)(?:\[abi:\w+\])*$")
        found = symbol.search(plain) or symbol.search(_without_template_arguments(plain))
        return found[1] if found else ""

    @cached_property
    def _demangled(self) -> dict[str, str]:
        names = list(self.headers)
        listed = "\n".join(name.strip('@"') for name in names)
        command = ["llvm-cxxfilt-22", "--no-params"]
        plain = subprocess.check_output(command, input=listed, encoding="latin-1")
        return dict(zip(names, plain.split("\n"), strict=False))


def _without_template_arguments(name: str) -> str:
    angles = parentheses = 0
    # Only the operators in an expression have a space on both sides.
    name = re.sub(r" [<>=]+ ", " ", name)
    for index in reversed(range(len(name))):
        parentheses += (name[index] == ")") - (name[index] == "(")
        if not parentheses:
            angles += (name[index] == ">") - (name[index] == "<")
        if not angles:
            return name[:index] if name[index] == "<" else name
    return name


class Instruction:
    """An instruction, or a block's label, whose opcode is "label"."""

    before = after = ""  # Added code, which moves with the instruction.

    def __init__(self, text: str) -> None:
        self.text, _, rest = text.partition(", !dbg ")
        self.location, comma, rest = rest.partition(",")
        self.text += comma + rest
        start = START.match(text)
        assert start, text
        self.opcode: str = start[2] or "label"
        self.result: str = f"%{start[3]}" if start[3] else start[1] or ""
        self.values: list[str] = [] if start[3] else VALUE.findall(text, start.end())
        call = self.opcode in ("call", "invoke") and " asm " not in text and CALLEE.search(text)
        self.callee: str = call[1] if call else ""
        # These are the labels at which execution continues if there is no exception.
        self.targets: list[str] = TARGET.findall(text) if self.opcode in JUMPS else []
        self.address = ""
        if self.opcode in ("load", "store", "getelementptr"):
            if pointer := ADDRESS.search(text, text.rfind(", ptr ")):
                self.address = pointer[0]

    @property
    def is_dead(self) -> bool:
        return self.text.endswith("; No predecessors!")

    @property
    def arguments(self) -> list[str]:
        """The arguments of a call, with their types and attributes."""
        start = self.text.index(f"{self.callee}(") + len(self.callee) + 1
        parts, depth = [], 0
        for mark in re.compile(r'"[^"]*"|[][(){}<>,]').finditer(self.text, start):
            depth += (mark[0] in "([{<") - (mark[0] in ")]}>")
            if depth < 0 or (depth == 0 and mark[0] == ","):
                parts.append(self.text[start : mark.start()])
                start = mark.end() + 1
            if depth < 0:
                break
        return [part for part in parts if part]


def value_of(argument: str) -> str:
    return argument.rpartition(" ")[2]


class Function:
    """A function's code, in which an instruction keeps its index when it moves."""

    def __init__(self, module: Module, text: str) -> None:
        self.module = module
        self.header, *lines, _ = INSTRUCTION.findall(text)
        blocks: dict[str, list[Instruction]] = {}
        for instruction in map(Instruction, lines):
            if instruction.opcode == "label":
                block = blocks[instruction.result] = []
            block.append(instruction)
        self._last = {label: block[-1] for label, block in blocks.items()}
        # clang may print the handlers of exceptions in the middle of an unrelated expression.
        self.code: list[Instruction] = []
        self.path: list[int] = []  # For each instruction: 0, or the number of its handler.
        paths = self._find_paths(blocks)
        for label in sorted(blocks, key=paths.__getitem__):
            self.code += blocks[label]
            self.path += [paths[label]] * len(blocks[label])
        self.defined = {one.result: index for index, one in enumerate(self.code) if one.result}
        self.order = list(range(len(self.code)))

    def _find_paths(self, blocks: dict[str, list[Instruction]]) -> dict[str, int]:
        paths: dict[str, int] = {}
        for number, root in enumerate(self._last):
            pending, reached = [root], set()
            while pending:
                if (label := pending.pop()) in paths:
                    # Code after `throw` or abort() in a ?: belongs to the path that it rejoins.
                    number = paths[label] if blocks[root][0].is_dead else number
                elif label not in reached and (label == root or not HANDLER.fullmatch(label)):
                    reached.add(label)
                    pending += self._last[label].targets
            paths |= dict.fromkeys(reached, number)
        return paths

    def definition(self, value: str) -> Instruction | None:
        return self.code[self.defined[value]] if value in self.defined else None

    def base(self, pointer: str) -> str:
        """Returns the object of which `pointer` addresses a member or an element."""
        while (one := self.definition(pointer)) and one.opcode == "getelementptr":
            pointer = one.address
        return pointer

    def permute(self, spans: list[range]) -> None:
        """Puts adjoining spans in the given order. Inner expressions must be permuted first."""
        moved: list[int] = []
        for span in spans:
            moved += self.order[span.start : span.stop]
        start = min(span.start for span in spans)
        self.order[start : start + len(moved)] = moved

    def text(self) -> str:
        code = [self.code[index] for index in self.order]
        # A phi names the block of a branch, which may now follow another label.
        block_of, label = {}, ""
        for one in code:
            label = one.result if one.opcode == "label" else label
            block_of[one] = label
            if one.after and (added := re.search(r"\n(\S+):", one.after)):
                label = f"%{added[1]}"
        for one in code:
            if one.opcode == "phi":
                one.text = re.sub(
                    rf"%{SYMBOL}(?= \])", lambda found: block_of[self._last[found[0]]], one.text
                )
        # Handlers return to the places that clang gave them.
        places = (one.result for one in self.code if one.opcode == "label")
        blocks: dict[str, list[str]] = {label: [] for label in self._last}
        for one in code:
            if one.opcode == "label":
                block = blocks[next(places)]
            block.append(one.before + one.text + one.after)
        lines = [line for block in blocks.values() for line in block]
        text = "\n".join([self.header, *lines, "}"])
        # Values that have only a number would have to appear in ascending order.
        return re.sub(r"([%\n])(?=\d)", r"\1v.", text)
