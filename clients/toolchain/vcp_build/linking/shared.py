# SPDX-License-Identifier: Apache-2.0
"""Shared libraries, and GNU ld's rules for the libraries and members that a link uses.

A shared library is an archive with one object, whose last section has what ELF's dynamic section
would have.
"""

import os
import re
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from .. import clang, say
from . import binary, objects
from .objects import Object
from .options import END_OF_GROUP, Input, LinkOptions

NAME = re.compile(r"\.so(\.[^/]*)?(?<!\.o)$")
DYNAMIC_SECTION = b"vcp.dynamic"
MAIN = b"__vcp_main"


class Library:
    def __init__(self, path: Path, content: Object) -> None:
        self.path, self.content = path, content
        dynamic = objects.custom_section(content.sections, DYNAMIC_SECTION)
        if dynamic:
            content.sections.pop()  # Its paths must not reach the module.
        self._entries = [one.partition("=") for one in os.fsdecode(dynamic).split("\0")]
        self.name = "".join(self.entries("name")) or path.name
        self.needed = self.entries("needed")
        # A library from release 0.5.0 has no such section, and all its symbols are hidden.
        self.exported = {
            name
            for name, one in content.defined.items()
            if not one.hidden or name == MAIN or not dynamic
        }

    def entries(self, key: str) -> list[str]:
        return [value for name, _, value in self._entries if name == key]


def open_library(path: Path) -> Library | None:
    """Returns None for anything else, including a static library with a shared one's name."""
    if not NAME.search(path.name) or not path.is_file():
        return None
    members = objects.read_objects(path)
    return Library(path, members[0]) if len(members) == 1 else None


class Resolution:
    """Goes through a command line as GNU ld does.

    wasm-ld would take an archive's members in another order, and drop the constructors of some.
    """

    def __init__(self, options: LinkOptions, required: Sequence[bytes] = ()) -> None:
        self.libraries = {
            one.word: found for one in options.inputs if (found := open_library(Path(one.word)))
        }
        self.needed: dict[str, Library] = {}
        self.objects: list[Object] = []
        # The command line, with the chosen members and shared libraries in their places.
        self.arguments: list[str | Object] = []
        self.archives: dict[str, list[Object]] = {}
        self._defined: set[bytes] = set()
        self._required_by_objects = set(required)
        self._required = set(required)
        # wasm-ld accepts archives in any order, as if they were all in a group.
        for one in [*options.inputs, Input(END_OF_GROUP)]:
            self._add(one)

    def _add(self, given: Input) -> None:
        word, is_file = given.word, os.path.isfile(given.word)
        if library := self.libraries.get(word):
            if library.name not in self.needed and (not given.as_needed or self._needs(library)):
                self.needed[library.name] = library
                self.arguments.append(library.content)
                self._defined |= library.exported
                self._required |= library.content.required
        elif word == END_OF_GROUP:
            while sum(map(self._extract, self.archives.values())):
                continue
        elif word.startswith("-l") or word.endswith(("/libc.a", "/libstdc++.a")):
            self.archives[word] = []  # The system's libraries are left to wasm-ld.
        elif is_file and not given.whole and objects.is_archive(Path(word)):
            self.archives[word] = self.archives.get(word) or objects.read_objects(Path(word))
            self._extract(self.archives[word])
        else:
            self.arguments.append(word)
            for one in objects.read_objects(Path(word)) if is_file else []:
                self._take(one)

    def _needs(self, library: Library) -> bool:
        arrives_anyway = any(library.name in one.needed for one in self.needed.values())
        wanted = self._required_by_objects if arrives_anyway else self._required
        return bool(library.exported & wanted - self._defined)

    def _extract(self, members: list[Object]) -> int:
        """Passes over an archive until it has nothing more to give, and counts what it gave."""
        before, count = len(self.objects), None
        while count != len(self.objects):
            count = len(self.objects)
            for one in members:
                if self._required.intersection(one.defined) - self._defined:
                    self._take(one)
                    self.arguments.append(one)
        return len(self.objects) - before

    def _take(self, content: Object) -> None:
        self.objects.append(content)
        self._defined.update(content.defined)
        self._required_by_objects |= content.required
        self._required |= content.required


def write_objects(arguments: Sequence[str | Object], folder: Path) -> Iterator[str]:
    """Yields the arguments, with a file in `folder` for each object."""
    for index, one in enumerate(arguments):
        if isinstance(one, Object):
            path = folder / f"{index}-{one.name}"
            path.write_bytes(one.encode())
            yield str(path)
        else:
            yield one


def write_library(joined: Path, options: LinkOptions, needed: list[Library], output: Path) -> None:
    """Adds the dynamic section to an object, and archives it."""
    folders = [*options.run_paths, *(one.path.parent.resolve() for one in needed)]
    entries = [
        f"name={options.soname}",
        *(f"needed={one.name}" for one in needed),
        *(f"folder={one}" for one in folders),
        *(f"system={one.word[2:]}" for one in options.inputs if one.word.startswith("-l")),
        *(f"binding={one}" for one in options.bindings),
    ]
    section = binary.sized(DYNAMIC_SECTION) + os.fsencode("\0".join(entries))
    with joined.open("ab") as file:
        file.write(binary.number(binary.CUSTOM) + binary.sized(section))
    if output.is_file():
        output.unlink()
    subprocess.run([clang.AR, "rcsD", output, joined], check=True)


def warn_about_libtool(resolution: Resolution) -> None:
    """Names static libraries that a native build would have made shared, if that can matter."""
    for path, members in resolution.archives.items():
        description = Path(path).with_suffix(".la")
        if (
            description.is_file()
            and re.search(rb"^dlname=''$.*^libdir='/", description.read_bytes(), re.M | re.S)
            and any(one.initialisers for one in members)
        ):
            say(
                f"warning: {path} is static, so its global constructors run after the program's, "
                "and only in the files that the program uses. If it is shared in your native "
                "build, configure it with --enable-shared."
            )
