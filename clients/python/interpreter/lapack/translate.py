# SPDX-License-Identifier: Apache-2.0
"""Translates the reference BLAS and LAPACK into C with f2c.

    python3 translate.py LAPACK_SOURCES FOLDER

FOLDER gets routines.h, and files of C in the subfolders small, fast and sums, which are compiled
with different options. The routines have the signatures that SciPy declares: subroutines return
nothing, and no lengths of strings follow the arguments. WebAssembly traps on any other.
"""

import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

import fortran77

SOURCES = "BLAS/SRC/*", "SRC/*", "SRC/DEPRECATED/*"
HELPERS = "INSTALL/?lamch.f", "INSTALL/*_lwork.f", "INSTALL/ilaver.f"
# These need the XBLAS or much more of Fortran 90, or f2c.h has them. SciPy misses none.
LEFT_OUT = r".*(svxx|rfsx)|.?la_.*|.gedmdq?|xerbla|lsame|[sd]isnan"
# The loops in which most time is spent, besides those of the BLAS.
HOT = (
    r".(la(cpy|set|scl|swp|ssq|sr|rtg|nge|hqr|qr5|rfb)|rot|gttr[fs]|gtsv|ptts2)"
    r"|[sd](la(sq[3-6]|ed4|sd4|r1v|neg|ebz)|sterf)"
)
# Sums can use SIMD only if their terms may be reordered, as in every tuned BLAS.
SUMS = r"[sd](dot|asum|gemv|symv|gemm)"
# host.c has a function for each of these.
ON_HOST = r"[sd]gemv|.(gemm|syrk|herk|syr2k|her2k|trsm|trmm)"
# These read the lengths of their strings, and only LAPACK calls them.
TAKE_LENGTHS = r"s_(cat|cmp|copy)|i_len|(ilaenv(2stage)?|iparmq|iparam2stage|lsamen|xerbla)_"

# Each edit has a pattern for the names of routines, one for their text, and the replacement.
EDITS = [
    (r"[sd]laqz2", r"^H =", "H( 1:2, 1:3 ) ="),
    # This array holds a column of one block, and ilaenv's blocks have at most 240 rows.
    (r".trsyl3", r"WNRM\( MAX\( M, N \) \)", "WNRM( 256 )"),
    # A long sum in single precision would lose far more digits than in a tuned BLAS.
    (r"sc?nrm2|sdot|sc?asum", r"^REAL(\(WP\) ::)? (?=ABIG|STEMP$)", "DOUBLE PRECISION "),
    (r"cdot[cu]|cgemv", r"^COMPLEX (?=C?TEMP$)", "COMPLEX*16 "),
    # SciPy expects the character as the result, and not in an argument.
    (r"chla_transtype", r"^CHARACTER\*1", "INTEGER"),
    (r"chla_transtype", r"'.'", r"ICHAR(\g<0>)"),
    # The first NaN counts as largest, or a zero could be the pivot and make the determinant 0.
    (r"i.amax", r"IF \((.*)\.GT\.(.MAX)\) THEN", r"IF (.NOT.(\1.LE.\2) .AND. \2.EQ.\2) THEN"),
    # The loop for the remainder does all the work, because the unrolled one is not vectorised.
    (r"[sd](axpy|copy|scal|swap|dot|asum)", r"^M = MOD\(N,\d\)", "M = N"),
]

F2C = [
    "f2c",
    "-a",  # Local variables are on the stack, which recursion needs.
    "-R",  # Single precision is not widened.
    "-w",
    *("-Nx4000", "-Nn4000", "-NL4000"),  # These are the sizes of its tables.
]


def edited(name: str, statements: list[str]) -> list[str]:
    text = "\n".join(statements)
    for names, pattern, replacement in EDITS:
        if re.fullmatch(names, name):
            text = substitute(name, pattern, replacement, text)
    if re.fullmatch(ON_HOST, name):
        # The routine checks its arguments, and then offers the work to the host.
        header, function = statements[0], f"HOST_{name[1:].upper()}"
        offer = f"IF ({function}('{name[0]}', {header.partition('(')[2]}) RETURN"
        text = substitute(name, r"^CALL XERBLA.*\nRETURN\nEND IF$", rf"\g<0>\n{offer}", text)
        text = text.replace(header, f"{header}\nLOGICAL {function}")
    return text.split("\n")


def substitute(name: str, pattern: str, replacement: str, text: str) -> str:
    text, count = re.subn(pattern, replacement, text, flags=re.MULTILINE)
    if count == 0:
        sys.exit(f"this edit no longer matches {name}: {pattern}")
    return text


def unit_of(path: Path) -> str:
    """Returns the file of C for a routine. Sharing files saves most starts of the compiler."""
    if re.fullmatch(SUMS, path.stem):
        return f"sums/{path.stem[0]}.c"
    if path.parent.parent.name == "BLAS" or re.fullmatch(HOT, path.stem):
        return f"fast/{path.stem[:2]}.c"
    return f"small/{path.stem[: 4 if path.stem[1:3] == 'la' else 3]}.c"


def drop_lengths(code: str) -> str:
    """Removes the lengths of strings from the calls and definitions of most routines."""
    callees: list[str] = []

    def replace(token: re.Match[str]) -> str:
        if token["callee"] is not None:
            callees.append(token["callee"])
        elif token[0] == ")":
            callees.pop()
        elif token["length"] and not re.fullmatch(TAKE_LENGTHS, callees[-1]):
            return ""
        return token[0]

    length = r",\s*(?:\(\s*ftnlen\s*\)\s*\d+|ftnlen\s+\w+)"
    literal = "\"[^\"]*\"|'.'"
    return re.sub(rf"{literal}|(?P<length>{length})|(?P<callee>\b\w+|)\s*\(|\)", replace, code)


def to_c(fortran: str) -> str:
    run = subprocess.run(F2C, input=fortran, capture_output=True, text=True, check=False)
    if run.returncode != 0:
        sys.exit(f"f2c failed:\n{run.stderr}")
    rules = {
        # f2c.h and routines.h declare everything once, so that the compiler checks every call.
        r"/\* Builtin functions \*/.*?\n\n|^    extern [^;]*;": "",
        r"/\* Subroutine \*/ int|\bVOID\b": "void",
        r"/\*.*?\*/ ?": "",
        r"\breturn 0;": "return;",
        r"(?<=[a-z0-9])__(?=\s*\()": "_",  # f2c adds two underscores to names that have one.
        r'#include "f2c.h"': '#include "routines.h"',
    }
    code = run.stdout
    for pattern, replacement in rules.items():
        code = re.sub(pattern, replacement, code, flags=re.MULTILINE | re.DOTALL)
    return drop_lengths(code)


def main(sources: Path, folder: Path) -> None:
    constants = fortran77.read_constants(sources / "SRC/la_constants.f90")
    paths = {path.stem: path for pattern in SOURCES + HELPERS for path in sources.glob(pattern)}
    units: defaultdict[str, str] = defaultdict(str)
    for name, path in sorted(paths.items()):
        if path.suffix in (".f", ".F", ".f90") and not re.fullmatch(LEFT_OUT, name):
            statements = edited(name, fortran77.read_statements(path))
            units[unit_of(path)] += fortran77.rewrite(statements, name[0] in "dz", constants)
    declarations = ['#include "f2c.h"']
    for unit, fortran in units.items():
        code = to_c(fortran)
        declarations += [f"{head};" for head in re.findall(r"(?m)^(\w+ \w+\([^)]*\))\s*\{", code)]
        (folder / unit).parent.mkdir(parents=True, exist_ok=True)
        (folder / unit).write_text(code)
    (folder / "routines.h").write_text("\n".join(declarations) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
