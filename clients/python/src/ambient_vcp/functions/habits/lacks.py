# SPDX-License-Identifier: Apache-2.0
"""Explains what a call lacked in the sandbox, from the untrusted lines of the rider `refusals`."""

from __future__ import annotations

import os
import re
import struct
import sys
from collections.abc import Iterator

from ..riders import refusals
from .settings import is_plain_locale

LINE = re.compile(re.escape(refusals.LACKED) + r"(\w+) ([ -~]{0,80})\n")
MAX_DETAILS = 10
NARROW = "the interpreter has 32 bits"
WIDEN = "or write `import numpy` in the function to get 64 bits"


def lacks_in(log: str) -> Iterator[str]:
    """Yields the rest of a sentence about the function for each lack that this machine has not."""
    found: dict[str, list[str]] = {}
    for kind, detail in sorted(set(LINE.findall(log))):
        found.setdefault(kind, []).append(detail)
    if codes := [it for it in "lLnNP" if it in found.get("size", ()) and struct.calcsize(it) > 4]:
        yield (
            f"used the native type {_listed(codes)} in binary data, which has 8 bytes here but "
            f"4 on nodes, because {NARROW}; use 'q' or 'Q', {WIDEN}"
        )
    if "hash" in found and sys.maxsize > refusals.HASH_MODULUS:
        yield (
            "took the hash of a float, a large integer or a tuple, which differs on nodes because "
            f"{NARROW}; use hashlib or zlib.crc32, {WIDEN}"
        )
    if "seed" in found and sys.maxsize > refusals.HASH_MODULUS:
        yield (
            "seeded a generator with a float, which gives other numbers on nodes because "
            f"{NARROW}; use an integer or a string as the seed, {WIDEN}"
        )
    if "pattern" in found:
        yield (
            "gave Path.glob a pattern that ends with '**', which finds only folders in the nodes' "
            "Python 3.11; end it with '**/*' to find files too, or with '**/' for only folders"
        )
    if codes := found.get("format", []):
        yield (
            f"used the date format {_listed(codes)}, which nodes lack, so the text is empty or "
            "lacks its padding; use the codes in Python's manual, and %% for a percent sign"
        )
    names = [it or _default_locale() for it in found.get("locale", ())]
    if names := [it for it in names if not is_plain_locale(it)]:
        yield (
            f"set the locale {_listed(names)}, but nodes keep the locale 'C' for numbers, dates "
            "and sorting; do that work in the caller"
        )


def _listed(details: list[str]) -> str:
    return ", ".join(map(repr, details[:MAX_DETAILS]))


def _default_locale() -> str:
    """Returns a locale that the name "" selects on this machine, preferring one other than "C"."""
    variables = "LC_COLLATE", "LC_MONETARY", "LC_NUMERIC", "LC_TIME"
    names = (os.getenv("LC_ALL") or os.getenv(it) or os.getenv("LANG") or "C" for it in variables)
    return min(names, key=is_plain_locale)
