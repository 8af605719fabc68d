# SPDX-License-Identifier: Apache-2.0
"""The interpreters that run functions on nodes: each is CPython in one WebAssembly module.

`vcp` embeds this module with the two that it imports, so they may import no other of ours.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from hashlib import sha256
from importlib import metadata
from pathlib import Path
from urllib.parse import unquote, urlsplit

from .base.errors import MeshError, warn
from .base.shared_lists import INTERPRETERS

PACKAGE = Path(__file__).parent
OTHER_HASH = 3  # The build script's exit status if other tools than Debian 12's built the module.
RELEASES = {"3.11": "3.11.2", "3.13": "3.13.5"}  # of the interpreters, by version of Python
DEFAULT_VERSION, NEWEST_VERSION = RELEASES
PUBLISH = "python3 -m ambient_vcp.publish"

# The top-level modules with native code. They select an interpreter, and are never sent.
LINKED_MODULES = frozenset({"numpy", "pandas", "scipy", "sklearn"})


class Unavailable(MeshError):
    """This installation has no copy of an interpreter, and does not build one."""


@dataclass(frozen=True)
class Interpreter:
    """One of the modules that `interpreter/build` makes."""

    name: str
    sha256: str
    provides: frozenset[str] = frozenset()  # packages beyond the standard library
    build_options: tuple[str, ...] = ()
    version: str = DEFAULT_VERSION  # of Python
    memory_mb: int | None = None  # for its tasks, if the coordinator's default is too little
    earlier: tuple[str, ...] = ()  # the hashes that earlier releases pinned for the same sources

    @property
    def id(self) -> str:
        return f"sha256:{self.sha256}"

    @property
    def accepted_ids(self) -> tuple[str, ...]:
        """Returns all pinned ids. The oldest is first, so that calls on a mesh that has it keep
        their tasks, and `reuse` finds their results."""
        return tuple(f"sha256:{it}" for it in (*self.earlier, self.sha256))

    @property
    def file(self) -> Path:
        """Returns where a wheel has the module."""
        return PACKAGE / f"{self.name}.wasm"

    @property
    def advice(self) -> str:
        """Says how to get the module."""
        return publishing_advice(self.name)

    @property
    def build_time(self) -> str:
        """Says how much processor time the first build takes."""
        if "scipy" in self.provides:
            return "hours"
        return "over half an hour" if self.provides else "eight minutes or more"

    def copies(self) -> list[Path]:
        """Returns the files that have the module's name, in the package and in its checkout."""
        built = (self._built_in(checkout) for checkout in _checkouts())
        return [file for file in dict.fromkeys([self.file, *built]) if file.is_file()]

    def pinned_copy(self) -> bytes | None:
        """Returns the module, if this machine has it with a pinned hash."""
        contents, pins = map(Path.read_bytes, self.copies()), (*self.earlier, self.sha256)
        return next((it for it in contents if sha256(it).hexdigest() in pins), None)

    def read(self) -> bytes:
        """Returns the module. If the package comes from a checkout, builds an interpreter of the
        default version when necessary, which is slow. The others can take hours."""
        if (content := self.pinned_copy()) is not None:
            return content
        if checkout := next(_checkouts(), None):
            built = self._built_in(checkout)
            if self.version == DEFAULT_VERSION:
                self._build(checkout)
            elif built.exists():
                warn(
                    f"{built} does not have the hash that this package pins; build it again if the "
                    "checkout has changed since, or ignore this if the tools are not Debian 12's"
                )
            else:
                raise Unavailable(f"{self.name} has not been built, which takes long")
            return built.read_bytes()
        if self.file.exists():
            raise Unavailable(
                f"{self.file} is not the interpreter that this version of the package expects"
            )
        raise Unavailable(
            f"this installation has no interpreter {self.file.name}: install the package from a "
            "checkout or a wheel that has it, or name an interpreter with Mesh(python=...)"
        )

    def _built_in(self, checkout: Path) -> Path:
        return checkout / "src" / PACKAGE.name / self.file.name

    def _build(self, checkout: Path) -> None:
        command = [str(checkout / "interpreter" / "build"), *self.build_options]
        duration = f"takes {self.build_time}"
        notice = f"ambient_vcp: running {' '.join(command)}; the first build {duration}"
        print(notice, file=sys.stderr, flush=True)
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode not in (0, OTHER_HASH):
            raise Unavailable(f"cannot build the interpreter {self.name}:\n{done.stderr[-3000:]}")


def _pinned(name: str, digest: str, *earlier: str) -> Interpreter:
    row = INTERPRETERS[name]
    provides, options = frozenset(row.get("provides", ())), row.get("build_option", "").split()
    version, memory_mb = row["version"], row.get("memory_mb")
    return Interpreter(name, digest, provides, tuple(options), version, memory_mb, earlier)


# `interpreter/build` looks for the hashes in this file. The usual wheel has only the first two.
PLAIN = _pinned("python", "e431c752038381f6751c1211fa7563ef15586d2ec1aa323aa5d41970b6c1c5fc")
NUMPY = _pinned("python-numpy", "4adca4e4da185cc61bf7293720a523939194adfcfae1d58338ffb128505519a2")
PANDAS = _pinned(
    "python-pandas", "a7f6f67d2cb5ba326246a2a5124efeba7143bef258a866bd9e0974ec629b2a4b"
)
PLAIN_313 = _pinned("python313", "f309b4d4b889d255000437aaa5ccb79490092ddb24a7e19e2c279e30e541ef50")
NUMPY_313 = _pinned(
    "python313-numpy", "c0af2a72ebb41994098ee19ac28d98395533e851f3a81538362e0c2dfef66b7e"
)
SCIPY = _pinned(
    "python-scipy",
    "3d95584a058ee4c8e70a13ebfd1795084337e1e41a865c9f79b63cb3814432c5",
    "f248d6aa40df935eb6577f605b54c6f77167a95ead5e0da5d92ef0e4342e0ef9",
)
SKLEARN = _pinned(
    "python-sklearn",
    "c2902cb01a516005524db8aa900f331cb4a841629939f1d3f771a7f98c51d6ba",
    "83993332ed92bed9d5fb678c8854d4567178c8f3509bc418150f6592e4d974c8",
)
ALL = (PLAIN, NUMPY, PANDAS, PLAIN_313, NUMPY_313, SCIPY, SKLEARN)  # in the order of preference
MODULES_WITH_SCIPY = LINKED_MODULES - PANDAS.provides  # The default version has none of these.

# The names from the time when there was one interpreter.
SHA256, FILE, read = PLAIN.sha256, PLAIN.file, PLAIN.read


def choose(imports: Iterable[str], version: str | None = None) -> Interpreter:
    """Returns the interpreter for code that imports these top-level modules. It has this version of
    Python unless the modules need another. The smallest is preferred: it compiles sooner, and nodes
    of release 0.2.0 can run only the plain one."""
    needed = LINKED_MODULES.intersection(imports)
    able = [it for it in ALL if needed <= it.provides]
    return next((it for it in able if it.version == version), able[0])


def named(program: str | os.PathLike[str]) -> Interpreter | None:
    """Returns the interpreter that has this id, name or file name, if there is one."""
    name = os.path.basename(program).removesuffix(".wasm")
    return next((it for it in ALL if name in (it.name, *it.accepted_ids)), None)


def installed(name: str) -> Path | None:
    """Returns the file of the interpreter with this name, if the package has it."""
    return next((file for it in ALL if it.name == name for file in it.copies()), None)


def checked_version(given: object) -> str | None:
    """Returns the value of the option `python_version`. Raises ValueError if nodes lack it."""
    if given is not None and str(given) not in RELEASES:
        raise ValueError(f"python_version is {' or '.join(RELEASES)}, not {given!r}")
    return None if given is None else str(given)


def publishing_advice(name: str) -> str:
    """Says how a mesh gets an interpreter or the inference program."""
    return (
        f"To publish it, run `{PUBLISH} {name} --from FOLDER` with the folder of a release, or "
        "with a checkout to build it in"
    )


def checkout_root() -> Path | None:
    """Returns the checkout that this package is in or was installed from, if there is one."""
    return next((folder.parent.parent for folder in _checkouts()), None)


def _checkouts() -> Iterator[Path]:
    """Yields `clients/python` of the checkout that this package is in or was installed from."""
    for folder in (PACKAGE.parent.parent, _installed_from()):
        # A source distribution has the build script, but not the scripts that it needs.
        if folder and (folder / "interpreter/../../../scripts/wasi.sh").exists():
            yield folder


def _installed_from() -> Path | None:
    """Returns the local folder from which pip installed this package (PEP 610)."""
    for found in metadata.distributions(name="ambient-vcp", path=[str(PACKAGE.parent)]):
        origin = json.loads(found.read_text("direct_url.json") or "{}")
        if "dir_info" in origin:
            return Path(unquote(urlsplit(origin["url"]).path))
    return None
