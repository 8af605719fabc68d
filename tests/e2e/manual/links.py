# SPDX-License-Identifier: Apache-2.0
"""Finds relative links in Markdown files that lead to a missing file or heading."""

import os
import re
from collections import Counter
from pathlib import Path
from urllib.parse import unquote

from .pages import FENCE

CODE = re.compile(r"`[^`\n]*`")
# An inline link or picture, or the definition of a reference link.
LINK = re.compile(r"\]\(([^\s)]+)(?: \"[^\"]*\")?\)|^\[[^\]]+\]: +(\S+)")
SCHEME = re.compile(r"[a-z][a-z0-9+.-]*:")
HEADING = re.compile(r"^#{1,6} +(.*?) *$", re.MULTILINE)


def markdown_files(root):
    """Yields the Markdown files below `root`, except those in builds and installed packages."""
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = sorted(name for name in subfolders if not _is_generated(Path(folder, name)))
        yield from (Path(folder, name) for name in sorted(names) if name.endswith(".md"))


def broken(file):
    """Yields the line number and the target of each relative link that does not resolve."""
    for number, line in enumerate(_prose(file).splitlines(), 1):
        for link in LINK.finditer(CODE.sub("", line)):
            target = link[1] or link[2]
            if not SCHEME.match(target) and not _resolves(file, target):
                yield number, target


def _resolves(file, target):
    path, _, anchor = unquote(target).partition("#")
    linked = file.parent / path if path else file
    if not linked.exists():
        return False
    return not anchor or linked.suffix != ".md" or anchor in _anchors(linked)


def _anchors(file):
    """Yields the anchors that GitHub gives a file's headings. It numbers repeated ones."""
    seen = Counter()
    for heading in HEADING.findall(_prose(file)):
        text = re.sub(r"\]\([^)]*\)", "", heading)
        anchor = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
        yield f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor
        seen[anchor] += 1


def _prose(file):
    """Returns the text of a file, with empty lines in place of its fenced blocks."""
    return FENCE.sub(lambda fence: "\n" * fence[0].count("\n"), file.read_text(encoding="utf-8"))


def _is_generated(folder):
    return (folder.name.startswith(".") or folder.name in ("build", "node_modules")
            or any((folder / name).exists() for name in ("CMakeCache.txt", "pyvenv.cfg")))
