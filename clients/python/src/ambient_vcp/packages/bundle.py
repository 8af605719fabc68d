# SPDX-License-Identifier: Apache-2.0
"""Turns requirements into the files that a task needs, and keeps them in the user's cache."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from urllib.request import url2pathname

from ..interpreter import DEFAULT_VERSION
from . import archive
from .repairs import PATCHED, patched
from .resolver import (
    LINKED,
    WITH_PANDAS,
    Distribution,
    PackageError,
    check_requirement,
    resolve,
    without_extras,
)

# The names under which a task finds the files.
FOLDER = ".packages"
INSTALLER = "vcp_packages"
LOADER = f"{FOLDER}/{INSTALLER}.py"
SOURCES = f"{FOLDER}/sources"
BYTECODE = f"{FOLDER}/bytecode"
COMPILER = f"{FOLDER}/archive.py"

# A task that compiles packages.
COMPILATION_OUTPUT = "bytecode"
COMPILATION_ARGV = (COMPILER, SOURCES, f"/out/{COMPILATION_OUTPUT}")
COMPILATION_SECONDS = 3600

# The programs that run in the sandbox. A bundle has copies, because `vcp` removes this folder.
SCRIPTS = {name: Path(__file__).with_name(name) for name in ("loader.py", "archive.py")}


@dataclass(frozen=True)
class Bundle:
    """Resolved packages in the cache."""

    folder: Path
    python: str  # the version that they are for
    versions: dict[str, str]
    modules: frozenset[str]  # the top-level modules that they provide
    unpacked_mb: int  # a bound on the space that they take in a task
    is_compiled: bool

    @property
    def linked(self) -> frozenset[str]:
        """The top-level modules that the interpreter must contain."""
        names = self.versions.keys() & LINKED.keys()
        return frozenset("sklearn" if name == "scikit-learn" else name for name in names)

    def files(self) -> dict[str, Path]:
        """Returns the files of a task that imports the packages. BYTECODE is missing unless they
        are compiled."""
        files = {LOADER: self.folder / "loader.py", SOURCES: self.folder / "sources"}
        return {**files, BYTECODE: self.folder / "bytecode"} if self.is_compiled else files

    def compilation_files(self) -> dict[str, Path]:
        """Returns the files of a task that compiles the packages."""
        return {COMPILER: self.folder / "archive.py", SOURCES: self.folder / "sources"}


def prepare(requirements: Sequence[str], python: str = DEFAULT_VERSION) -> Bundle:
    """Returns the bundle for the requirements and a version of Python, and makes it if the cache
    has no intact one. The same requirements therefore keep their versions. Raises PackageError."""
    for requirement in requirements:
        check_requirement(requirement)
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "ambient-vcp/packages")
    try:
        folder = cache / _key(requirements, python)
        if (bundle := _load(folder)) is None:
            _store(resolve(requirements, python), python, folder)
            bundle = _load(folder)
    except OSError as error:
        raise PackageError(f"cannot prepare the packages: {error}") from error
    if bundle is None:
        raise PackageError(f"{folder} is damaged; delete it")
    return bundle


def _compiles_locally() -> bool:
    where = os.environ.get("VCP_COMPILE_PACKAGES") or "locally"
    if where not in ("locally", "mesh"):
        raise PackageError(f"VCP_COMPILE_PACKAGES is locally or mesh, not {where!r}")
    return where == "locally"


def _key(requirements: Sequence[str], python: str) -> str:
    """Hashes what a bundle depends on, other than the state of remote indexes."""
    settings = {name: text for name, text in os.environ.items() if name.startswith(("PIP_", "UV_"))}
    links = settings.get("PIP_FIND_LINKS", "").split()
    links += settings.get("UV_FIND_LINKS", "").split(",")
    offered = [wheel for link in links if link for wheel in sorted(_local(link).glob("*.whl"))]
    places = (_local(without_extras(each)) for each in requirements)
    named = [place for place in places if place.suffix == ".whl"]
    inputs = [
        sorted(set(requirements)),
        settings,
        [(wheel.name, wheel.stat().st_size, wheel.stat().st_mtime_ns) for wheel in offered],
        sorted(_hash(file) for file in [*named, *SCRIPTS.values()] if file.is_file()),
        python,
        LINKED | WITH_PANDAS[python],
        _compiles_locally(),
    ]
    return sha256(json.dumps(inputs, sort_keys=True).encode()).hexdigest()[:32]


def _local(location: str) -> Path:
    """Returns the path that a requirement or a link stands for, if it is a local one."""
    _, is_url, path = location.partition("file://")
    return Path(url2pathname(path.partition("#")[0]) if is_url else location)


def _hash(file: Path) -> str:
    return sha256(file.read_bytes()).hexdigest()


def _load(folder: Path) -> Bundle | None:
    """Returns the bundle in a folder, unless it is missing, outdated or differs from its hashes."""
    try:
        lock = json.loads((folder / "lock.json").read_bytes())
        if any(_hash(folder / name) != pinned for name, pinned in lock["sha256"].items()):
            return None
        modules, is_compiled = frozenset(lock["modules"]), "bytecode" in lock["sha256"]
        python, versions = lock["python"], lock["versions"]
        if PATCHED.intersection(versions).difference(lock.get("patched", ())):
            return None  # An earlier release made it.
        return Bundle(folder, python, versions, modules, lock["unpacked_mb"], is_compiled)
    except (OSError, ValueError, KeyError):
        return None


def _store(distributions: Sequence[Distribution], python: str, folder: Path) -> None:
    """Writes a bundle. Its folder appears as a whole, because processes share the cache."""
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="unfinished-", dir=folder.parent) as temporary:
        draft = Path(temporary, "bundle")
        draft.mkdir()
        _write(distributions, python, draft)
        if folder.exists() and _load(folder) is None:
            shutil.rmtree(folder, ignore_errors=True)
        try:
            draft.rename(folder)
        except OSError:
            if not folder.exists():  # Otherwise another process was faster.
                raise


def _write(distributions: Sequence[Distribution], python: str, folder: Path) -> None:
    files = patched({path: it for each in distributions for path, it in each.files.items()})
    size = (folder / "sources").write_bytes(archive.pack(files))
    for name, script in SCRIPTS.items():
        shutil.copyfile(script, folder / name)
    if not any(path.endswith(".py") for path in files):  # They are all part of the interpreter.
        (folder / "bytecode").write_bytes(archive.pack({}))
    elif _compiles_locally():
        _compile(python, folder)
    lock = {
        "python": python,
        "versions": {each.name: each.version for each in distributions},
        "modules": _top_level_modules(files),
        "patched": sorted(PATCHED),
        "unpacked_mb": 16 + (8 * size >> 20),  # Bytecode can be several times its source.
        "sha256": {file.name: _hash(file) for file in sorted(folder.iterdir())},
    }
    (folder / "lock.json").write_text(json.dumps(lock, indent=2) + "\n", encoding="utf-8")


def _top_level_modules(paths: Iterable[str]) -> list[str]:
    names = {path.partition("/")[0].removesuffix(".py") for path in paths}
    return sorted(filter(str.isidentifier, names))


def _compile(version: str, folder: Path) -> None:
    """Compiles the sources if this machine has a working Python of this version."""
    is_running = sys.version.startswith(f"{version}.")
    python = sys.executable if is_running else shutil.which(f"python{version}")
    if not python:
        return
    # The bytes that marshal writes depend on the state of the process, so start a fresh one.
    environment = {name: text for name, text in os.environ.items() if not name.startswith("PYTHON")}
    arguments = [str(folder / name) for name in ("archive.py", "sources", "bytecode")]
    ran = subprocess.run(
        [python, "-S", *arguments],
        env={**environment, "PYTHONHASHSEED": "0"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
    )
    if ran.returncode != 0:  # It may be the shim of a version manager, for example.
        (folder / "bytecode").unlink(missing_ok=True)
