# SPDX-License-Identifier: Apache-2.0
"""Compiles the sources that have no object yet, so that an interrupted build continues.

python3 -m libraries.compile DIRECTORY FLAG... -- SOURCE...
"""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from vcp_build import clang, variadic

from .fuse import fuse


def weaken(module: str) -> str:
    """Lets a program define a public name itself, as it can with a shared library."""
    return re.sub(
        r"^(define (?=[^@]*@[^_])|@[^_]\S* = )(?=hidden )", r"\1weak ", module, flags=re.M
    )


def main(directory: Path, flags: list[str], sources: list[str]) -> bool:
    def build(source: Path) -> bool:
        output = directory / f"{source.parent.name or 'top'}-{source.stem}.o"
        rules = [variadic.widen_variadic_arguments, *([weaken] if source.suffix == ".c" else [])]
        rules += [fuse] if "-mrelaxed-simd" in flags else []
        try:
            if not output.exists():
                clang.compile_file([*flags, str(source)], output, rules)
        except subprocess.CalledProcessError:
            return False
        return True

    directory.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return False not in list(pool.map(build, map(Path, sources)))


if __name__ == "__main__":
    divider = sys.argv.index("--")
    sys.exit(not main(Path(sys.argv[1]), sys.argv[2:divider], sys.argv[divider + 1 :]))
