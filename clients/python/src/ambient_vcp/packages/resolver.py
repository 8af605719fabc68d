# SPDX-License-Identifier: Apache-2.0
"""Finds the files of packages and their dependencies with pip or uv. Only wheels are accepted, so
no code of a package runs on this machine."""

from __future__ import annotations

import csv
import io
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from email.parser import BytesHeaderParser
from importlib.util import find_spec
from pathlib import Path

from ..interpreter import DEFAULT_VERSION, NEWEST_VERSION, RELEASES
from .repairs import placeholders

# The projects on PyPI whose native code is part of an interpreter, and those that need the newest.
LINKED = {"numpy": "2.4.6", "pandas": "3.1.2", "scipy": "1.18.1", "scikit-learn": "1.10.0"}
PROJECTS_WITH_SCIPY = frozenset({"scipy", "scikit-learn"})
# The pure packages that the interpreter with pandas has already imported, by version of Python. The
# newer one is also the interpreter with scikit-learn.
WITH_PANDAS = {DEFAULT_VERSION: {"python-dateutil": "4.0.0"}}
WITH_PANDAS[NEWEST_VERSION] = {
    **WITH_PANDAS[DEFAULT_VERSION],
    "cloudpickle": "3.1.3",
    "joblib": "1.6.0",
    "narwhals": "2.31.0",
    "threadpoolctl": "3.8.0",
}

# Versions are chosen as on a Linux desktop. Among pure wheels alone, a resolver would silently go
# back to a version from before a package, or one of its dependencies, gained native code.
DESKTOP = [
    *(f"manylinux_2_{minor}_x86_64" for minor in range(39, 4, -1)),
    "manylinux2014_x86_64",
    "linux_x86_64",
]

BY_NAME = re.compile(r"[A-Za-z0-9][\w.-]*\s*(\[[\w\s,.-]*\])?\s*([<>=!~(;][^@/]*)?", re.ASCII)
EXTRAS = re.compile(r"\[([\w\s,.-]*)\]")
# A path or a URL, perhaps with a hash or with extras.
WHEEL = re.compile(rf"[^-].*\.whl(#\S*|{EXTRAS.pattern})?")
NOT_A_WHEEL = (".zip", ".gz", ".tgz", ".tar", ".bz2", ".xz", ".txt", ".toml")

# Installers write these files of a dist-info folder, with paths and times of this machine.
OF_INSTALLERS = {"RECORD", "INSTALLER", "REQUESTED", "direct_url.json", "uv_cache.json"}


class PackageError(Exception):
    """The packages cannot be brought to the mesh."""


@dataclass(frozen=True)
class Distribution:
    """One version of a package, as it is installed."""

    name: str
    version: str
    requires: list[str]  # the names of its dependencies, optional ones included
    files: dict[str, bytes]
    is_pure: bool


def check_requirement(requirement: str) -> None:
    """Refuses anything that a resolver would build, or take for one of its options."""
    by_name = BY_NAME.fullmatch(requirement) and not requirement.endswith(NOT_A_WHEEL)
    if not by_name and not WHEEL.fullmatch(requirement):
        raise PackageError(
            f"{requirement!r} is neither a requirement, such as 'sympy==1.14', nor a wheel; "
            "`pip wheel` makes a wheel from source code"
        )


def resolve(requirements: Sequence[str], python: str) -> list[Distribution]:
    """Returns the required packages and their dependencies for a version of Python, sorted by name.
    Those that an interpreter contains have only their metadata. A dependency with native code has
    placeholders, because many packages import theirs only for some purposes."""
    optional = (it for it in _extras_of_linked(requirements, python) if _can_run(it, python))
    bare = (EXTRAS.sub("", it) if _name_in(it) in LINKED else it for it in requirements)
    requirements = [*bare, *optional]
    found = _solve(requirements, LINKED, python)
    names = {each.name for each in found}
    if names & {"pandas", "scikit-learn"} and names & WITH_PANDAS[python].keys():
        found = _solve(requirements, LINKED | WITH_PANDAS[python], python)
    asked = set(map(_project_of, requirements))
    return [
        each if each.is_pure else _pure_variant(each, python) or _left_out(each, found, asked)
        for each in found
    ]


def without_extras(requirement: str) -> str:
    return re.sub(rf"(?<=\.whl){EXTRAS.pattern}$", "", requirement)


def _extras_of_linked(requirements: Sequence[str], python: str) -> Iterator[str]:
    """Yields what requirements such as pandas[excel] add, which their stand-ins do not know."""
    for requirement in requirements:
        name, extras = _name_in(requirement), EXTRAS.search(requirement)
        if name not in LINKED or extras is None:
            continue
        try:
            [real] = _fetch(["--no-deps", f"{name}=={LINKED[name]}"], python, pure=False)
        except subprocess.CalledProcessError as error:
            raise PackageError(_unresolved([requirement], {}, python, error)) from None
        wanted = {_name_in(extra.strip()) for extra in extras[1].split(",")}
        metadata = real.files[f"{name.replace('-', '_')}-{real.version}.dist-info/METADATA"]
        for line in BytesHeaderParser().parsebytes(metadata).get_all("Requires-Dist", []):
            added = re.fullmatch(r"([^;]+);\s*extra == .([\w.-]+).", str(line))
            if added and _name_in(added[2]) in wanted:
                yield added[1].strip()


def _can_run(optional: str, python: str) -> bool:
    """Returns whether a package is pure, and leaves the version of Python as it is. pandas names
    one that it misses when it needs it."""
    try:
        found = resolve([optional], python)
    except PackageError:
        return False
    if not all(each.is_pure for each in found):
        return False
    names = {each.name for each in found}
    return bool(names) and (python == NEWEST_VERSION or not names & PROJECTS_WITH_SCIPY)


def _solve(
    requirements: Sequence[str], given: Mapping[str, str], python: str
) -> list[Distribution]:
    """Fetches the packages, except for those whose versions are given."""
    with tempfile.TemporaryDirectory(prefix="vcp-packages-") as folder:
        constraints = Path(folder, "constraints.txt")
        wheels = {name: _stand_in(name, version, Path(folder)) for name, version in given.items()}
        lines = (f"{name} @ {wheel.as_uri()}\n" for name, wheel in wheels.items())
        constraints.write_text("".join(lines), encoding="utf-8")
        try:
            # The option is a URL, because uv splits a path at its spaces.
            return _fetch(["--constraint", constraints.as_uri(), *requirements], python, pure=False)
        except subprocess.CalledProcessError as error:
            raise PackageError(_unresolved(requirements, given, python, error)) from None


def _unresolved(
    requirements: Sequence[str],
    given: Mapping[str, str],
    python: str,
    error: subprocess.CalledProcessError,
) -> str:
    lines = [f"cannot find wheels of {', '.join(requirements)} for Python {python}"]
    # pip explains a conflict on its standard output.
    _, heading, conflict = error.stdout.partition("The conflict is caused by:")
    lines += [error.stderr.strip(), heading + conflict.partition("To fix this")[0].rstrip()]
    for name, version in given.items():
        if any(name in line.replace("_", "-") for line in lines):
            lines.append(f"The interpreter contains {name} {version}, which cannot be replaced.")
    return "\n".join(filter(None, lines))


def _pure_variant(native: Distribution, python: str) -> Distribution | None:
    """Returns the same version without native code, which some packages offer as well."""
    try:
        [variant] = _fetch(["--no-deps", f"{native.name}=={native.version}"], python, pure=True)
    except subprocess.CalledProcessError:
        return None
    return variant if variant.is_pure else None


def _left_out(
    native: Distribution, others: Sequence[Distribution], asked: Collection[str]
) -> Distribution:
    """Replaces a package's modules by placeholders. Raises PackageError if it was asked for."""
    users = [other.name for other in others if native.name in other.requires]
    message = (
        f"{native.name} {native.version}{f' (needed by {users[0]})' if users else ''} has native "
        "code, which cannot run on the mesh; only pure-Python packages can, and those of the "
        f"interpreters: {', '.join(LINKED)}"
    )
    if native.name in asked:
        raise PackageError(message)
    files = placeholders(native.files, f"{native.name} {native.version}", message)
    taken = {path for other in others if other.is_pure for path in other.files}
    return replace(native, files={path: files[path] for path in files.keys() - taken})


def _stand_in(name: str, version: str, folder: Path) -> Path:
    """Writes an empty wheel for a linked package, so that resolvers take its version as given."""
    release = f"{name.replace('-', '_')}-{version}"
    files = {
        "METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n",
        "WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    files["RECORD"] = "".join(f"{release}.dist-info/{file},,\n" for file in [*files, "RECORD"])
    path = folder / f"{release}-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for file, text in files.items():
            wheel.writestr(f"{release}.dist-info/{file}", text)
    return path


def _fetch(arguments: list[str], python: str, pure: bool) -> list[Distribution]:
    """Runs pip, or else uv. Raises CalledProcessError if that finds no solution."""
    arguments = ["--only-binary=:all:", f"--python-version={python}", *arguments]
    with tempfile.TemporaryDirectory(prefix="vcp-packages-") as folder:
        if find_spec("pip"):
            contents = _with_pip(arguments, python, pure, Path(folder))
        elif shutil.which("uv"):
            contents = _with_uv(arguments, pure, Path(folder))
        else:
            raise PackageError(f"packages need pip in {sys.executable}, or uv on the PATH")
        return sorted(map(_distribution, contents), key=lambda each: each.name)


def _run(*command: str) -> None:
    # Standard input may be meant for the task.
    subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        check=True,
    )


def _with_pip(
    arguments: list[str], python: str, pure: bool, folder: Path
) -> Iterator[dict[str, bytes]]:
    pip = [sys.executable, str(Path(__file__).with_name("run_pip.py")), RELEASES[python]]
    abi = f"--abi=cp{python.replace('.', '')}"
    options = ["--disable-pip-version-check", "--no-input", "--implementation=cp", abi]
    platforms = [f"--platform={platform}" for platform in (["any"] if pure else DESKTOP)]
    _run(*pip, "download", f"--dest={folder}", *options, *platforms, *arguments)
    for path in folder.glob("*.whl"):
        try:
            with zipfile.ZipFile(path) as wheel:
                yield {name: wheel.read(name) for name in wheel.namelist() if name[-1] != "/"}
        except zipfile.BadZipFile as error:
            raise PackageError(f"{path.name} is damaged: {error}") from None


def _with_uv(arguments: list[str], pure: bool, folder: Path) -> Iterator[dict[str, bytes]]:
    # uv cannot download wheels without installing them, and has no platform for pure ones.
    platform = "wasm32-pyodide2024" if pure else "x86_64-manylinux_2_39"
    options = [f"--python={sys.executable}", f"--python-platform={platform}", "--color=never"]
    _run("uv", "pip", "install", f"--target={folder}", *options, *arguments)
    for record in folder.glob("*.dist-info/RECORD"):
        paths = [row[0] for row in csv.reader(record.read_text(encoding="utf-8").splitlines())]
        yield {path: (folder / path).read_bytes() for path in paths if not path.startswith("bin/")}


def _distribution(contents: dict[str, bytes]) -> Distribution:
    """Reads the contents of a wheel, or of its installation."""
    info = next(path for path in contents if re.fullmatch(r"[^/]+\.dist-info/WHEEL", path))[:-6]
    metadata = BytesHeaderParser().parsebytes(contents[f"{info}/METADATA"])
    tags = BytesHeaderParser().parsebytes(contents[f"{info}/WHEEL"]).get_all("Tag", [])
    files = dict(_installed(contents, info))
    is_pure = any(tag.strip().endswith("-none-any") for tag in tags)
    record = io.StringIO()
    rows = [*((path, "", len(files[path])) for path in sorted(files)), (f"{info}/RECORD", "", "")]
    csv.writer(record, lineterminator="\n").writerows(rows)
    return Distribution(
        name=_name_in(metadata["Name"]),
        version=metadata["Version"],
        requires=[_name_in(str(each)) for each in metadata.get_all("Requires-Dist", [])],
        files={**files, f"{info}/RECORD": record.getvalue().encode()},
        is_pure=is_pure and not any(_is_needed_binary(path, files) for path in files),
    )


def _installed(contents: dict[str, bytes], info: str) -> Iterator[tuple[str, bytes]]:
    """Yields the files that belong in site-packages, with their paths there."""
    data = info.removesuffix(".dist-info") + ".data"
    for path, content in contents.items():
        parts = path.split("/")
        if {"", ".."} & set(parts):
            raise PackageError(f"{info.removesuffix('.dist-info')} has a file outside it: {path}")
        if parts[0] == data:
            parts = parts[2:] if parts[1] in ("purelib", "platlib") else []
        if parts and "__pycache__" not in parts:
            if parts[0] != info or parts[-1] not in OF_INSTALLERS:
                yield "/".join(parts), content


def _is_needed_binary(path: str, files: dict[str, bytes]) -> bool:
    """Returns whether a file is a native library with no module beside it to fall back on."""
    found = re.fullmatch(r"((?:.*/)?[^./]+)[^/]*\.(so|pyd)", path)
    return found is not None and f"{found[1]}.py" not in files


def _project_of(requirement: str) -> str:
    """Returns the normalised name of the project in a requirement, or in the name of a wheel."""
    is_wheel = WHEEL.fullmatch(requirement)
    return _name_in(Path(requirement).name.partition("-")[0] if is_wheel else requirement)


def _name_in(requirement: str) -> str:
    """Returns the normalised name (PEP 503) with which a requirement begins."""
    return re.sub(r"[-_.]+", "-", re.split(r"[^\w.-]", requirement)[0]).lower()
