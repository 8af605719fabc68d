# SPDX-License-Identifier: Apache-2.0
"""Reads the files in ../recipes, which describe the libraries of `vcp-build library`."""

import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

from . import HOME, BuildError

FOLDER = HOME / "recipes"


@dataclass(frozen=True)
class Recipe:
    """Paths are patterns below the source's top. They and the options may have a shell's braces."""

    name: str
    package: str  # This is Debian's source package.
    archive: str  # Programs link with -lARCHIVE.
    licences: list[str]
    sources: list[str]
    headers: dict[str, list[str]]  # The keys are folders below include/.
    without: list[str] = field(default_factory=list)  # These sources are left out.
    options: str = ""
    needs: list[str] = field(default_factory=list)  # These are other recipes, or zlib.
    pkg_config: str = ""  # This is the library's name there, if Debian gives it one.
    # These are texts for the source tree and for the finished library. @VERSION@ is replaced.
    generated: dict[str, str] = field(default_factory=dict)
    installed: dict[str, str] = field(default_factory=dict)
    replaced: dict[str, dict[str, str]] = field(default_factory=dict)  # File, old and new text.
    warning: str = ""  # This says how the results differ from those of Debian's build.

    def has_header(self, header: str) -> bool:
        folder, slash, _ = header.partition("/")
        tops = [Path(one).name for pattern in self.headers.get(".", []) for one in expand(pattern)]
        return folder in self.headers.keys() - {"."} if slash else header in tops

    def is_called(self, word: str) -> bool:
        """Recognises the names for the linker and pkg-config, and those in CMake's variables."""
        names = {one.removeprefix("lib") for one in (self.name, self.archive)}
        return word.lower().removeprefix("lib") in names


def names() -> list[str]:
    return sorted(one.stem for one in FOLDER.glob("*.toml"))


def read(name: str) -> Recipe:
    if name not in names():
        meant = [one.name for one in map(read, names()) if one.is_called(name)]
        advice = f"its name is {meant[0]}" if meant else f"there are {', '.join(names())}"
        if name == "zlib":
            advice = "every build has it already"
        raise BuildError(f"there is no library {name!r} to build; {advice}")
    return Recipe(name, **tomllib.loads((FOLDER / f"{name}.toml").read_text()))


def expand(text: str) -> list[str]:
    """Returns the words of the text, with a{b,c} as ab and ac."""
    words = []
    for word in text.split():
        if not (found := re.fullmatch(r"(.*)\{([^{}]*)\}(.*)", word)):
            words.append(word)
            continue
        for choice in found[2].split(","):
            words += expand(found[1] + choice + found[3])
    return list(dict.fromkeys(words))
