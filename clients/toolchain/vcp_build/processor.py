# SPDX-License-Identifier: Apache-2.0
"""Rewrites a program's questions about the processor as C, which linux/processor.c answers.

clang rejects x86's registers before there is any IR, so this works on preprocessed source.
Programs surround cpuid with instructions that save registers. Those are translated too, and a
statement with any other instruction stays as it is, so that clang reports it.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from .order.source import TOKEN

DECLARATIONS = 'void __vcp_cpuid(unsigned long*) __asm__("__vcp_cpuid");\n'
ASM = ("asm", "__asm", "__asm__")
QUALIFIERS = re.compile(r"_*(volatile|inline)_*")
LINE_MARKER = re.compile(r'(?<=\n)# \d+ ".*')
# The answers of __builtin_cpu_supports are GCC's bits. They must agree with linux/processor.c.
FIRST_FEATURES = ("cmov", "mmx", "popcnt", "sse", "sse2", "sse3", "ssse3", "sse4.1", "sse4.2")
BUILTINS = {
    "__builtin_cpu_init": {},
    "__builtin_cpu_is": dict.fromkeys(["intel", "corei7", "haswell"], 1),
    "__builtin_cpu_supports": {name: 1 << bit for bit, name in enumerate(FIRST_FEATURES)}
    | {"avx": 1 << 9, "avx2": 1 << 10, "fma": 1 << 14, "bmi": 1 << 16, "bmi2": 1 << 17}
    | dict.fromkeys(["movbe", "lzcnt", "f16c", "xsave", "x86-64", "x86-64-v2", "x86-64-v3"], 1),
}
# The constraints and the names of the registers, in the order of their slots.
REGISTER_LETTERS = "abcdSD"
REGISTERS = ["ax", "bx", "cx", "dx", "si", "di", *map(str, range(8, 16))]
FLAGS, SPARE, FIRST_FREE = range(len(REGISTERS), len(REGISTERS) + 3)
ENCODINGS = {(0x0F, 0xA2): "cpuid", (0x0F, 0x01, 0xD0): "xgetbv"}
OPERATORS = {"mov": "", "xor": "^", "and": "&", "or": "|"}


class Untranslatable(Exception):
    """The statement does more than ask about the processor."""


class Operand(NamedTuple):
    name: str
    constraint: str
    expression: str


class Place(NamedTuple):
    """An instruction's operand, as C."""

    value: str
    is_narrow: str = "0"  # A condition, since only clang knows the sizes of expressions.
    is_memory: bool = False


def answer_questions(source: str) -> str:
    """Returns the preprocessed source with its questions replaced. All lines keep their numbers."""
    # Line markers can stand in the middle of a statement.
    blanked = LINE_MARKER.sub(lambda marker: " " * len(marker[0]), source)
    tokens, parts, done = TOKEN.finditer(blanked), [], 0
    for token in tokens:
        if token[0] not in ASM and token[0] not in BUILTINS:
            continue
        try:
            words, end = read_brackets(tokens)
            if token[0] in ASM:
                code = Statement(words).translate()
            else:
                code = str(BUILTINS[token[0]].get(joined_strings(words), 0))
        except Untranslatable:
            continue
        breaks = re.findall(f"\n|{LINE_MARKER.pattern}", source[token.start() : end])
        parts += [source[done : token.start()], code, *breaks]
        done = end
    if not parts:
        return source
    # The second line begins clang's own definitions, so no line of the program moves.
    *markers, rest = "".join([*parts, source[done:]]).split("\n", 2)
    return "\n".join([*markers, DECLARATIONS + rest])


def read_brackets(tokens: Iterator[re.Match[str]]) -> tuple[list[str], int]:
    """Returns the words inside the next round brackets, and the offset behind those."""
    if next((one[0] for one in tokens if not QUALIFIERS.fullmatch(one[0])), "") != "(":
        raise Untranslatable
    words: list[str] = []
    depth, last = 1, -1
    for token in tokens:
        depth += (token[0] == "(") - (token[0] == ")")
        if depth == 0:
            return words, token.end()
        # The space before a word is kept, because an operator such as -> consists of two tokens.
        words.append(" " * (token.start() != last) + token[0])
        last = token.end()
    raise Untranslatable


def split(words: list[str], separator: str) -> list[list[str]]:
    groups: list[list[str]] = [[]]
    depth = 0
    for word in words:
        depth += (word.strip() == "(") - (word.strip() == ")")
        if depth == 0 and word.strip() == separator:
            groups.append([])
        else:
            groups[-1].append(word)
    return groups


def joined_strings(words: list[str]) -> str:
    if not all(word.strip().startswith('"') for word in words):
        raise Untranslatable
    text = "".join(word.strip()[1:-1] for word in words)
    return re.sub(r"\\t|\t", " ", re.sub(r"\\[nr]", "\n", text))


def read_operands(words: list[str]) -> list[Operand]:
    operands = []
    for group in filter(None, split(words, ",")):
        found = re.fullmatch(r' ?(?:\[ ?(\w+) ?\])?((?: ?"[^"]*")+) ?(\(.*\))', "".join(group))
        if not found:
            raise Untranslatable
        operands.append(Operand(found[1] or "", re.sub('[" &%]', "", found[2]), found[3]))
    return operands


def read_instructions(template: str) -> list[str]:
    """Returns the instructions in AT&T's syntax, including those that are written as bytes."""
    text = re.sub(r"\{([^|}]*)[^}]*\}", r"\1", template)
    lines = [line.strip() for line in re.split("[\n;]", re.sub(r"#.*|/\*.*?\*/", "", text))]
    instructions: list[str] = []
    pending: tuple[int, ...] = ()
    for line in filter(None, lines):
        if line.lower().startswith(".byte"):
            pending += tuple(map(read_number, line[5:].split(",")))
            if pending in ENCODINGS:
                instructions.append(ENCODINGS[pending])
                pending = ()
        elif pending:
            break
        else:
            instructions.append(line)
    if pending:
        raise Untranslatable
    return instructions


def read_number(text: str) -> int:
    try:
        return int(text, 8 if re.fullmatch(r"\s*0\d+\s*", text) else 0)
    except ValueError:
        raise Untranslatable from None


def slot(index: int) -> str:
    return f"__vcp_slots[{index}]"


def assign(target: Place, value: str, is_narrow: str) -> str:
    if target.is_memory:
        return (
            f"if ({is_narrow}) *(unsigned*)&{target.value} = {value}; "
            f"else {target.value} = {value};"
        )
    return f"{target.value} = {is_narrow} ? (unsigned)({value}) : {value};"


class Statement:
    """An asm statement. Its registers, operands and stack become the slots of one array."""

    def __init__(self, words: list[str]) -> None:
        template, outputs, inputs = [*split(words, ":"), [], []][:3]
        self.instructions = read_instructions(joined_strings(template))
        self.outputs = read_operands(outputs)
        self.operands = self.outputs + read_operands(inputs)
        self.top = FIRST_FREE + len(self.operands)  # The next slot of the stack.

    def translate(self) -> str:
        # Code for i386, which runs without __x86_64__, first flips a flag to see if cpuid exists.
        if not re.search("cpuid|xgetbv|popf", " ".join(self.instructions), re.I):
            raise Untranslatable
        size = self.top + len(self.instructions)
        code = [f"unsigned long __vcp_slots[{size}] = {{0}};"]
        for index, (_, constraint, expression) in enumerate(self.operands):
            if constraint.startswith("+") and re.search(r"\+\+|--|\w ?\(", expression):
                raise Untranslatable  # It would be evaluated twice.
            if not constraint.startswith("="):
                code.append(f"{self.slot_of(index)} = (unsigned long){expression};")
        is_skipping = False
        for line in self.instructions:
            name, _, rest = line.partition(" ")
            places = [self.place(one.strip()) for one in rest.split(",") if rest]
            if name in (".ifnc", ".endif"):
                is_skipping = len(places) == 2 and places[0].value == places[1].value
            elif not is_skipping:
                code.append(self.translate_instruction(name.lower(), places))
        for index, (_, _, expression) in enumerate(self.outputs):
            code.append(f"{expression} = (__typeof__(+{expression})){self.slot_of(index)};")
        return f"do {{ {' '.join(code)} }} while (0)"

    def translate_instruction(self, name: str, places: list[Place]) -> str:
        found = re.fullmatch(r"(cpuid|xgetbv|xchg|mov|xor|and|or|pushf?|popf?)([lq]?)", name)
        if not found:
            raise Untranslatable
        conditions = [str(int(found[2] == "l")), *(one.is_narrow for one in places)]
        is_narrow = f"({' || '.join(conditions)})"
        match found[1], places:
            case "cpuid", []:
                return "__vcp_cpuid(__vcp_slots);"
            case "xgetbv", []:
                return f"{slot(0)} = 7; {slot(3)} = 0;"  # The system saves x87, SSE and AVX.
            case "pushf" | "popf", []:
                return self.translate_instruction(found[1][:-1], [Place(slot(FLAGS))])
            case "push", [source]:
                self.top += 1
                return f"{slot(self.top - 1)} = {source.value};"
            case "pop", [target] if self.top > FIRST_FREE + len(self.operands):
                self.top -= 1
                return assign(target, slot(self.top), is_narrow)
            case "xchg", [one, other]:
                moves = (Place(slot(SPARE)), one.value), (one, other.value), (other, slot(SPARE))
                return " ".join(assign(target, value, is_narrow) for target, value in moves)
            case operation, [source, target] if operation in OPERATORS:
                left = f"{target.value} {OPERATORS[operation]} " if operation != "mov" else ""
                return assign(target, left + source.value, is_narrow)
        raise Untranslatable

    def place(self, text: str) -> Place:
        if text.startswith("$"):
            return Place(f"(unsigned long){read_number(text[1:])}")
        if found := re.fullmatch(r"(\w*)\(([^()]*)\)", text):
            address = f"{self.place(found[2]).value} + {read_number(found[1] or '0')}"
            return Place(f"(*(unsigned long*)({address}))", is_memory=True)
        found = re.fullmatch(r"%%?([er])([a-d]x|[sd]i|\d+)(d?)", text.lower())
        if found and found[2] in REGISTERS:
            is_narrow = found[1] == "e" or found[3] == "d"
            return Place(slot(REGISTERS.index(found[2])), str(int(is_narrow)))
        if found := re.fullmatch(r"%([kq]?)(\d+|\[\w+\])", text):
            index = self.index_of(found[2])
            by_type = f"sizeof {self.operands[index].expression} < 8"
            is_constant = self.operands[index].constraint in ("i", "n")
            widths = {"k": "1", "q": "0", "": "0" if is_constant else by_type}
            return Place(self.slot_of(index), widths[found[1]])
        raise Untranslatable

    def index_of(self, reference: str) -> int:
        for index, operand in enumerate(self.operands):
            if reference in (str(index), f"[{operand.name}]"):
                return index
        raise Untranslatable

    def slot_of(self, index: int) -> str:
        constraint = self.operands[index].constraint.lstrip("=+")
        constraint = constraint.replace("A", "a")  # On x86-64, this is one register and no pair.
        if len(constraint) == 1 and constraint in REGISTER_LETTERS:
            return slot(REGISTER_LETTERS.index(constraint))
        if re.fullmatch("[rRqgmin]+", constraint):
            return slot(FIRST_FREE + index)
        if index < len(self.outputs) or self.index_of(constraint) >= len(self.outputs):
            raise Untranslatable
        return self.slot_of(self.index_of(constraint))
