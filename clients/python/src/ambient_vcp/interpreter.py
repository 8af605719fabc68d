# SPDX-License-Identifier: Apache-2.0
"""The interpreters that run functions on nodes: each is CPython in one WebAssembly module."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from hashlib import sha256
from importlib import metadata
from pathlib import Path
from urllib.parse import unquote, urlsplit

from .base.errors import MeshError

PACKAGE = Path(__file__).parent
OTHER_HASH = 3  # The build script's exit status if other tools than Debian 12's built the module.


class Unavailable(MeshError):
    """This installation has no copy of an interpreter, and cannot build one."""


@dataclass(frozen=True)
class Interpreter:
    """One of the modules that `interpreter/build` makes."""

    name: str
    sha256: str
    provides: frozenset[str] = frozenset()  # packages beyond the standard library
    build_options: tuple[str, ...] = ()

    @property
    def file(self) -> Path:
        """Returns where a wheel has the module."""
        return PACKAGE / f"{self.name}.wasm"

    def read(self) -> bytes:
        """Returns the module. If the package comes from a checkout, builds it when necessary,
        which takes minutes."""
        checkouts = list(_checkouts())
        built = [folder / "src" / PACKAGE.name / self.file.name for folder in checkouts]
        for file in [self.file, *built]:
            if file.exists() and sha256(content := file.read_bytes()).hexdigest() == self.sha256:
                return content
        if checkouts:
            self._build(checkouts[0])
            return built[0].read_bytes()
        if self.file.exists():
            raise Unavailable(
                f"{self.file} is not the interpreter that this version of the package expects"
            )
        raise Unavailable(
            f"this installation has no interpreter {self.file.name}: install the package from a "
            "checkout or a wheel that has it, or name an interpreter with Mesh(python=...)"
        )

    def _build(self, checkout: Path) -> None:
        command = [str(checkout / "interpreter" / "build"), *self.build_options]
        notice = f"ambient_vcp: running {' '.join(command)}; the first build takes minutes"
        print(notice, file=sys.stderr, flush=True)
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode not in (0, OTHER_HASH):
            raise Unavailable(f"cannot build the interpreter {self.name}:\n{done.stderr[-3000:]}")


PLAIN = Interpreter("python", "e431c752038381f6751c1211fa7563ef15586d2ec1aa323aa5d41970b6c1c5fc")
NUMPY = Interpreter(
    "python-numpy",
    "4adca4e4da185cc61bf7293720a523939194adfcfae1d58338ffb128505519a2",
    frozenset({"numpy"}),
    ("--numpy",),
)
# The usual wheel lacks this one.
PANDAS = Interpreter(
    "python-pandas",
    "a7f6f67d2cb5ba326246a2a5124efeba7143bef258a866bd9e0974ec629b2a4b",
    frozenset({"numpy", "pandas", "dateutil"}),
    ("--pandas",),
)

# The names from the time when there was one interpreter.
SHA256, FILE, read = PLAIN.sha256, PLAIN.file, PLAIN.read


def choose(imports: Iterable[str]) -> Interpreter:
    """Returns the interpreter for code that imports these top-level modules. The smallest is
    preferred: it compiles sooner, and nodes of release 0.2.0 can run only the plain one."""
    names = set(imports)
    return PANDAS if "pandas" in names else NUMPY if "numpy" in names else PLAIN


def installed(name: str) -> Path | None:
    """Returns the file of the interpreter with this name, if the package has it."""
    files = (it.file for it in (PLAIN, NUMPY, PANDAS) if it.name == name)
    return next(filter(Path.is_file, files), None)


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
