# SPDX-License-Identifier: Apache-2.0
"""Rewrites the newer Fortran in LAPACK's sources as the Fortran 77 that f2c reads.

It knows only the forms that LAPACK uses, and f2c refuses any other that is left. A routine is a
list of statements in capitals, with single spaces, each of which may begin with a label.
"""

import itertools
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

# The values of the inquiry functions for single and double precision.
INQUIRIES = {
    "RADIX": ("2", "2"),
    "DIGITS": ("24", "53"),
    "MINEXPONENT": ("(-125)", "(-1021)"),
    "MAXEXPONENT": ("128", "1024"),
    "EPSILON": ("1.1920928955078125E-7", "2.220446049250313D-16"),
    "TINY": ("1.1754943508222875E-38", "2.2250738585072014D-308"),
    "HUGE": ("3.4028234663852886E38", "1.7976931348623157D308"),
}
FUNCTIONS = dict(REAL=float, MAX=max, SQRT=math.sqrt, FLOOR=math.floor, CEILING=math.ceil)
RANGE = re.compile(r"([^(),:]+):([^(),:]+)")
SECTION_ASSIGNMENT = re.compile(r"(IF\( \w+ \) )?((?:[AHSZ]|[IR]?WORK)\(([^()]*:[^()]*)\) =.*)")
Constants = dict[str, float | tuple[float, float]]


def read_statements(path: Path) -> list[str]:
    """Returns a file's statements, without comments and without the branches for OpenMP."""
    text = path.read_text(errors="replace")
    if path.suffix == ".f90":
        text = re.sub(r"&\s*\n", "", re.sub(r"!.*", "", text))
    else:
        text = re.sub(r"(?ms)^#if defined\(_OPENMP\).*?^#(else|endif)$|^#endif$", "", text)
        text = re.sub(r"(?m)^[*Cc].*|!.*", "", text)
        text = re.sub(r"\s*\n {5}[^\s0]", " ", text)
    # Quoted text keeps its case and its spaces.
    text = re.sub(r"('[^'\n]*')|[^'\n]+", lambda m: m[1] or re.sub(r"\s+", " ", m[0].upper()), text)
    return [line.strip() for line in text.split("\n") if line.strip()]


def fixed_form(statements: list[str]) -> str:
    lines = []
    for statement in statements:
        body = statement.lstrip("0123456789")
        margin = statement.removesuffix(body).ljust(6)
        for start in range(0, len(body), 66):
            lines.append(margin + body[start : start + 66] + "\n")
            margin = "     $"
    return "".join(lines)


def answer_inquiries(text: str, is_double: bool) -> str:
    call = rf"\b({'|'.join(INQUIRIES)}) ?\( ?(ZERO|0\.[0DE+]*(_[WSD]P)?) ?\)"
    return re.sub(call, lambda m: INQUIRIES[m[1]][is_double], text)


def define_constant(statement: str, is_double: bool, constants: Constants) -> str | None:
    """Adds the value of a floating-point constant, if it is one, and returns its name."""
    found = re.fullmatch(r"(?:REAL|COMPLEX)\(.P\), PARAMETER :: (\w+) ?=(.*)", statement)
    if not found:
        return None
    formula = re.sub(r"_[WSD]P\b|, ?[WSD]P\b", "", answer_inquiries(found[2], is_double))
    formula = re.sub(r"(?<=\d)D", "E", formula)  # Now it is Python too.
    constants[found[1]] = eval(formula, {"__builtins__": FUNCTIONS}, constants)
    return found[1]


def read_constants(path: Path) -> Constants:
    """Returns the constants of the module LA_CONSTANTS."""
    constants: Constants = {}
    for statement in read_statements(path):
        define_constant(statement, "(DP)" in statement, constants)
    return constants


def declare_constant(name: str, value: float | tuple[float, float], is_double: bool) -> list[str]:
    def literal(number: float) -> str:
        return f"{number:.16E}".replace("E", "D" if is_double else "E")

    if isinstance(value, tuple):
        parts = ", ".join(map(literal, value))
        return [f"COMPLEX(WP) {name}", f"PARAMETER ({name} = ({parts}))"]
    return [f"REAL(WP) {name}", f"PARAMETER ({name} = {literal(value)})"]


def expand_constants(statements: list[str], is_double: bool, module: Constants) -> Iterator[str]:
    """Declares the constants that a routine computes or takes from the module by their values."""
    own: Constants = {}
    for statement in statements:
        if statement.startswith("USE LA_CONSTANTS"):
            for alias, name in re.findall(r"(\w+)(?:=>(\w+))?", statement.partition("ONLY:")[2]):
                if alias != "WP":
                    yield from declare_constant(alias, module[name or alias], is_double)
        elif statement == "USE LA_XISNAN":
            yield "LOGICAL LA_ISNAN"
        elif name := define_constant(statement, is_double, own):
            value = own[name]
            if statement.startswith("COMPLEX") and not isinstance(value, tuple):
                value = (value, 0.0)
            yield from declare_constant(name, value, is_double)
        elif not statement.startswith("INTEGER, PARAMETER :: WP"):
            yield statement


def respell(statements: list[str], is_double: bool) -> list[str]:
    """Replaces what has a plain counterpart. f2c.h has the intrinsic functions that are renamed."""
    rules = {
        r"^(IMPLICIT NONE|INTRINSIC\b.*)\n|^RECURSIVE |, ?INTENT ?\(.*?\)": "",
        r"^END (SUBROUTINE|FUNCTION).*": "END",
        r"^(.*), EXTERNAL ::(.*)": r"\1\2\nEXTERNAL\2",
        r" ?:: ?": " ",
        r"^CHARACTER\(1\)": "CHARACTER",
        r"^REAL\(WP\)": "DOUBLE PRECISION" if is_double else "REAL",
        r"^COMPLEX\(WP\)": "COMPLEX*16" if is_double else "COMPLEX",
        r"\bAIMAG\b": "DIMAG" if is_double else "AIMAG",
        r"/=": ".NE.",
        r"\b(CEILING|EXPONENT)\b": r"I\1",  # The first letter makes them integers.
        r"MAXVAL\( (\w+)\( (\S+):(\S+) \) \)": r"\1( \2-1+MAXLOC( \1( \2:\3 ), 1 ) )",
        r"MAXLOC\( (\w+)\( (\S+):(\S+) \), 1 \)": r"MAXLOC( \1( \2 ), \3-(\2)+1 )",
    }
    text = answer_inquiries("\n".join(statements), is_double)
    for pattern, replacement in rules.items():
        text = re.sub(pattern, replacement, text, flags=re.MULTILINE)
    return text.split("\n")


def index_sections(assignment: str, rank: int) -> str:
    """Replaces each range by the element that the loop for its dimension has reached."""
    dimensions = itertools.cycle(range(rank))
    return RANGE.sub(lambda m: f"{m[1]}+INDEX{next(dimensions)}", assignment)


def expand_sections(statements: list[str]) -> Iterator[str]:
    """Turns assignments to sections of arrays into loops. Other names with ranges are strings."""
    for statement in statements:
        found = SECTION_ASSIGNMENT.fullmatch(statement)
        if not found:
            yield statement
            continue
        ranges = RANGE.findall(found[3])
        yield f"{found[1] or 'IF (.TRUE.)'} THEN"
        # Backwards, because some assignments read the section's first element for all the others.
        for i, (first, last) in enumerate(ranges):
            yield f"DO INDEX{i} = {last}-({first}), 0, -1"
        yield index_sections(found[2], len(ranges))
        yield from ["END DO"] * len(ranges)
        yield "END IF"


@dataclass
class Loop:
    last_label: str | None
    jumps: dict[str, int]


def expand_jumps(statements: list[str]) -> Iterator[str]:
    """Turns EXIT and CYCLE into jumps to new labels."""
    loops: list[Loop] = []
    labels = itertools.count(90000)
    for statement in statements:
        label, _, rest = statement.partition(" ") if statement[0].isdigit() else ("", "", statement)
        if start := re.match(r"DO (?:(\d+),? )?(?:WHILE ?\(|\w+ ?=)", rest):
            loops.append(Loop(start[1], {}))
        elif jump := re.search(r"\b(EXIT|CYCLE)$", statement):
            target = loops[-1].jumps.setdefault(jump[1], next(labels))
            statement = f"{statement[: jump.start()]}GO TO {target}"
        elif loops and (rest in ("END DO", "ENDDO") or label == loops[-1].last_label):
            jumps = loops.pop().jumps
            if "CYCLE" in jumps:
                yield f"{jumps['CYCLE']} CONTINUE"
            if "EXIT" in jumps:
                yield statement
                statement = f"{jumps['EXIT']} CONTINUE"
        yield statement


def rewrite(statements: list[str], is_double: bool, module: Constants) -> str:
    """Returns the source of a routine in Fortran 77. `module` has the constants of LA_CONSTANTS."""
    plain = respell(list(expand_constants(statements, is_double, module)), is_double)
    return fixed_form(list(expand_jumps(list(expand_sections(plain)))))
