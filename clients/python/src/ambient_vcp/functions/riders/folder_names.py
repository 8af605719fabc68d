# SPDX-License-Identifier: Apache-2.0
"""Reports in the log where a call gets to see the hash that replaces the name of a folder."""

import json
import pathlib
import re
import sys
from itertools import islice
from typing import Any

HIDDEN = re.compile(r"/?sent/([0-9a-f]{12})(/.*)?")
# These pass the text of a path on to their caller.
CONVERTERS = {"__fspath__", "__repr__", "as_posix", "as_uri"}

sightings: set[tuple[Any, int, int]] = set()  # code, instruction, and names after the hash
names: set[str] = set()  # the hashes that were read on their own, or that decided an order
_text = pathlib.PurePath.__str__


def install(prefix: str) -> None:
    path: Any = pathlib.PurePath
    path.__str__ = _noting_place(_text)
    path.match = _noting_place(path.match)
    if hasattr(path, "full_match"):  # since Python 3.13
        path.full_match = _noting_place(path.full_match)
    path.parts = property(_noting_place(path.parts.fget))
    path.name = property(_noting_name(path.name.fget))
    path.stem = property(_noting_name(path.stem.fget))
    path.__lt__, path.__gt__ = _noting_order(path.__lt__), _noting_order(path.__gt__)
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack = guest.pack

    def report_and_pack(result: Any) -> Any:
        if sightings or names:
            report = {"seen": sorted({_place(*it) for it in sightings}), "named": sorted(names)[:1]}
            print(prefix + json.dumps(report), file=sys.__stderr__)
        return pack(result)

    guest.pack = report_and_pack


def _module(frame: Any) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _noting_name(real: Any) -> Any:
    def noting(path: Any) -> Any:
        found = HIDDEN.fullmatch(_text(path))
        if found and not found[2] and _module(sys._getframe(1)) != "pathlib":
            names.add(found[1])
        return real(path)

    return noting


def _noting_order(real: Any) -> Any:
    def noting(*paths: Any) -> Any:
        hashes = {found[1] for it in paths if (found := HIDDEN.fullmatch(str(it)))}
        if len(hashes) > 1:
            names.update(hashes)
        return real(*paths)

    return noting


def _noting_place(real: Any) -> Any:
    def noting(path: Any, *args: Any, **options: Any) -> Any:
        if found := HIDDEN.fullmatch(_text(path)):
            frame: Any = sys._getframe(1)
            while _module(frame) in ("os", "posixpath", "fnmatch") or (
                _module(frame) == "pathlib" and frame.f_code.co_name in CONVERTERS
            ):
                frame = frame.f_back
            # The modules of the caller have no spec here.
            if frame.f_globals.get("__spec__") is None and _module(frame) != "ambient_vcp":
                sightings.add((frame.f_code, frame.f_lasti, (found[2] or "").count("/")))
        return real(path, *args, **options)

    return noting


def _place(code: Any, instruction: int, depth: int) -> str:
    """Describes where an instruction's expression ends."""
    _, line, _, column = next(islice(code.co_positions(), instruction // 2, None), (0, 0, 0, 0))
    return f"{line or 0} {column or 0} {depth} {code.co_filename.rpartition('/')[2]}"
