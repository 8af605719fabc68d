# SPDX-License-Identifier: Apache-2.0
"""Checks the commands that a page mentions in its text and tables against `--help`."""

import re

from .pages import FENCE, ROOT

PROGRAM = re.compile(r"(?:^|[ (])((?:vcp|vcpd|vcp-node) .*)")
FLAG = re.compile(r"(?<![\w-])--?[a-z][a-z-]*")
SUBCOMMAND = re.compile(r"^  ([a-z][a-z-]*)(?:,[ a-z,]*?)?(?:  |$)", re.MULTILINE)


def mentioned(page):
    """Yields the line number and the words of each command in the inline code of a page.

    A row of a table may continue a command, as in "`vcp nodes show ID`, `drain ID`".
    """
    source = (ROOT / page).read_text(encoding="utf-8")
    source = FENCE.sub(lambda fence: "\n" * fence[0].count("\n"), source)
    for number, line in enumerate(source.splitlines(), 1):
        first_cell = line.split(" | ")[0] if line.startswith("| `vcp ") else ""
        group = []
        for span in re.finditer(r"`([^`]+)`", line):
            command = PROGRAM.search(span[1])
            if command:
                words = re.split(r" -- | \\?\||\)", command[1])[0].split()
                group = words[:2]
                yield number, words
            elif span.end() <= len(first_cell):
                words = span[1].split()
                yield number, (group[:1] if words[0] == group[1] else group) + words


class Help:
    """The help texts of the programs."""

    def __init__(self, programs):
        self._programs = programs
        self._texts = {}

    def unknown_in(self, words):
        """Returns the subcommands and flags of a command that its help does not list."""
        path = words[:1]
        for word in words[1:]:
            subcommands = SUBCOMMAND.findall(self._text(path).partition("\nSubcommands:\n")[2])
            if not subcommands or not re.fullmatch(r"[a-z][a-z-]*", word):
                break
            if word not in subcommands:
                return [word]
            path.append(word)
        # A group without a subcommand, such as `vcp tasks`, takes the flags of its `list`.
        text = self._text(path) + self._text(words[:1])
        if re.search(r"^  list\b", self._text(path), re.MULTILINE):
            text += self._text([*path, "list"])
        return sorted(set(FLAG.findall(" ".join(words[1:]))) - set(FLAG.findall(text)))

    def _text(self, path):
        key = tuple(path)
        if key not in self._texts:
            ran = self._programs.run(*path, "--help")
            assert ran.returncode == 0, ran
            self._texts[key] = ran.stdout.decode()
        return self._texts[key]
