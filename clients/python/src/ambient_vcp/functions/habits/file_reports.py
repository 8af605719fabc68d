# SPDX-License-Identifier: Apache-2.0
"""Turns the reports of the riders that watched a call into warnings. They are untrusted: they can
make this machine look whether a few paths exist, and the node never learns the answer."""

from __future__ import annotations

import glob
import json
import os
import posixpath
import re
from collections.abc import Callable, Iterator
from itertools import islice

from ...base.errors import warn_of_difference
from ..riders.watch import REPORT, REPORTED
from .hidden_folders import HiddenFolders
from .references import lost_variables

MAX_REPORTS = 3  # one from each rider
MAX_WILDCARDS = 3  # A pattern with more could search the whole disk.
MAX_FOLDERS = 2000  # that ** stands for
MAX_PATTERNS = 20  # that are searched for all the calls together
LISTING = re.compile(r"([0-9]{1,9}) (.+)")
SHOWN = 3
# Libraries look for these and do without them. Looking at a share of Windows would log in to it.
IGNORED = re.compile(r"/(etc|proc|sys|dev)(/|$)|/(tmp|out)?/?$|.*\bzoneinfo\b|[/\\]{2}|[/\\]\?")


class FileReports:
    """The reports on the calls of one `submit` or `map`. Each kind of warning is given once."""

    def __init__(self, name: str, hidden: HiddenFolders | None = None) -> None:
        self._name = name
        self._hidden = hidden or HiddenFolders()
        self._has_missed = self._has_lost = self._has_read_hash = False
        self._searched: set[str] = set()
        self._warned: set[str] = set()

    def read(self, log: str, output: bytes = b"") -> set[str]:
        """Gives the warnings for a call. Returns the paths of the files that it may have continued,
        because it changed them or looked for them."""
        report: dict[str, list[str]] = {}
        for text in log.rsplit(REPORT, MAX_REPORTS)[1:]:
            for kind, entries in _parsed(text.partition("\n")[0]).items():
                report.setdefault(kind, []).extend(entries)
        if not self._has_read_hash and self._hidden.were_read(report, output):
            self._has_read_hash = True
            warn_of_difference(
                f"{self._name} uses the name of a sent file's folder, or its whole path as text, "
                "but on nodes a folder outside the working directory is named sent/HASH. Pass the "
                "name as another argument, or work in a folder above the files"
            )
        if report:
            self._warn(report)
        paths = (*report.get("missing", ()), *report.get("changed", ()))
        return {posixpath.normpath(it).lstrip("/").removeprefix("out/") for it in paths}

    def _warn(self, report: dict[str, list[str]]) -> None:
        messages = {*lost_variables(self._name, report.get("unset", ()))}
        for message in messages - self._warned:
            self._warned.add(message)
            warn_of_difference(message)
        if not self._has_missed and (missed := list(self._missed(report))):
            self._has_missed = True
            warn_of_difference(
                f"{self._name} looked for {_shown(missed)}, which this machine has but nodes do "
                "not: a path travels without its file. Pass ambient_vcp.send(path) in its place, "
                "or use the option files=[...]"
            )
        if not self._has_lost and (lost := list(_lost(report))):
            self._has_lost = True
            warn_of_difference(
                f"{self._name} wrote {_shown(lost)} on the node, where files are discarded. To get "
                "them back, write them in the working directory and use "
                "the option out=FOLDER; make temporary files with tempfile"
            )

    def _missed(self, report: dict[str, list[str]]) -> Iterator[str]:
        for path in report.get("missing", ()):
            if any(map(os.path.exists, self._meanings(path, str))):
                yield path
        for listing in filter(None, map(LISTING.fullmatch, report.get("listed", ()))):
            if listing[0] not in self._searched and len(self._searched) < MAX_PATTERNS:
                self._searched.add(listing[0])
                if _has_more(listing[2], self._meanings(listing[2], glob.escape), int(listing[1])):
                    yield listing[2]

    def _meanings(self, path: str, escape: Callable[[str], str]) -> set[str]:
        """Returns what a path may stand for here. A node's working directory is its root."""
        if IGNORED.match(path):
            return set()
        beside_sent = self._hidden.local_paths(path, escape)
        return {os.path.expanduser(path), path.removeprefix("/"), *beside_sent}


def _parsed(text: str) -> dict[str, list[str]]:
    try:
        return {
            kind: [path for path in paths[:REPORTED] if path.isprintable() and len(path) < 1024]
            for kind, paths in json.loads(text).items()
        }
    except (AttributeError, LookupError, RecursionError, TypeError, ValueError):
        return {}


def _has_more(pattern: str, meanings: set[str], found: int) -> bool:
    """Returns whether a pattern matches more here than the `found` paths of the node."""
    wildcards = [part for part in re.split(r"[/\\]", pattern) if glob.escape(part) != part]
    if len(wildcards) > MAX_WILDCARDS or ".." in pattern.lstrip("./"):
        return False
    for matches in map(_matches, meanings):
        # Empty folders do not travel, so only files are compared once something was found.
        counted = filter(os.path.isfile, matches) if found else matches
        if next(islice(counted, found, None), None):
            return True
    return False


def _matches(pattern: str) -> Iterator[str]:
    top, is_recursive, rest = pattern.partition("**/")
    if not is_recursive:
        yield from glob.iglob(pattern)
        return
    for folder in islice(_folders(top or "."), MAX_FOLDERS):
        yield from glob.iglob(os.path.join(glob.escape(folder), rest.lstrip("/\\")))


def _folders(pattern: str) -> Iterator[str]:
    for top in glob.iglob(pattern):
        for folder, below, _ in os.walk(top):
            below[:] = [name for name in below if not name.startswith(".")]
            yield folder


def _lost(report: dict[str, list[str]]) -> Iterator[str]:
    for path in (*report.get("lost", ()), *report.get("unwritable", ())):
        if not re.search(r"(^|/)(\.\w|~/|__pycache__)|^/dev/", path):  # Packages keep caches.
            yield path.removeprefix("/") if path.count("/") == 1 else path
    for path in report.get("temporary", ()):
        # The folder is no temporary one of the call if this machine has it too.
        # On a node, a relative tmp/ is the same folder as /tmp.
        if path.startswith("/tmp/"):
            folder = "/".join(path.split("/")[:3])
            if os.path.isdir(folder):
                yield path
            elif os.path.isdir(folder[1:]):
                yield path[1:]


def _shown(paths: list[str]) -> str:
    return ", ".join(map(repr, paths[:SHOWN])) + (" and more" if len(paths) > SHOWN else "")
