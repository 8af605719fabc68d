# SPDX-License-Identifier: Apache-2.0
"""Publishes the Python interpreters and the inference program to a mesh.

Finds the coordinator and the token as `vcp` does. With an administrator's token, the modules are
for all owners, and otherwise only for the token's.
"""

from __future__ import annotations

import argparse
import asyncio
import subprocess
import sys
import zipfile
from collections.abc import Sequence
from hashlib import sha256
from pathlib import Path
from urllib.parse import urlencode

from . import interpreter
from .base.errors import ApiError, MeshError
from .models import PROGRAM
from .net.transport import Api
from .tasks.uploads.content import Content
from .tasks.uploads.uploader import Uploader

INTERPRETERS = {it.name: it for it in interpreter.ALL}
NAMES = (*INTERPRETERS, PROGRAM)
USUAL = (interpreter.PLAIN.name, interpreter.NUMPY.name, PROGRAM)  # Every release has these.
BUILD_INTERPRETER, BUILD_PROGRAM = "clients/python/interpreter/build", "clients/inference/build"


class Release:
    """A folder with built modules, or with a wheel that contains some."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._files: dict[str, Path] = {}
        for wheel in sorted(folder.glob("ambient_vcp-*.whl")):
            with zipfile.ZipFile(wheel) as archive:
                members = archive.namelist()
            self._files |= {it: wheel for it in NAMES if f"ambient_vcp/{it}.wasm" in members}
        self._files |= {it.stem: it for it in folder.glob("*.wasm")}

    def plan(self, names: Sequence[str]) -> Sequence[str]:
        """Returns the modules to publish, which are by default all that are here."""
        names = names or [it for it in NAMES if it in self._files] or USUAL
        if missing := [f"{it}.wasm" for it in names if it not in self._files]:
            raise MeshError(
                f"{self._folder} lacks {', '.join(missing)}; use --from with the folder of a "
                "release, or with a checkout"
            )
        return names

    def read(self, name: str) -> bytes:
        file, sums = self._files[name], self._folder / "SHA256SUMS"
        content = file.read_bytes()
        for line in sums.read_text(errors="replace").splitlines() if sums.exists() else ():
            digest, _, listed = line.partition(" ")
            if listed.lstrip(" *") == file.name and digest != sha256(content).hexdigest():
                raise MeshError(f"{file} does not have its hash in SHA256SUMS; fetch it again")
        if file.suffix == ".wasm":
            return content
        with zipfile.ZipFile(file) as archive:
            return archive.read(f"ambient_vcp/{name}.wasm")


class Checkout:
    """The source code from which the modules are built."""

    def __init__(self, root: Path) -> None:
        self._root = root.absolute()

    def plan(self, names: Sequence[str]) -> Sequence[str]:
        """Returns the modules to publish, and says how long their builds take."""
        names = names or [it for it in NAMES if it in USUAL or self._is_current(it)]
        for name in names:
            if not self._is_current(name):
                time = "about 20 minutes" if name == PROGRAM else INTERPRETERS[name].build_time
                _say(f"{name} will be built; the first build takes {time} of processor time")
        return names

    def read(self, name: str) -> bytes:
        if not self._is_current(name):
            known = INTERPRETERS.get(name)
            script = self._root / (BUILD_INTERPRETER if known else BUILD_PROGRAM)
            command = [str(script), *(known.build_options if known else ())]
            _say(f"running {' '.join(command)}")
            status = subprocess.call(command, stdin=subprocess.DEVNULL, stdout=sys.stderr)
            if status != 0 and not (known and status == interpreter.OTHER_HASH):
                raise MeshError(f"its build ended with status {status}")
        return self._file(name).read_bytes()

    def _file(self, name: str) -> Path:
        folder = "build/inference" if name == PROGRAM else "clients/python/src/ambient_vcp"
        return self._root / folder / f"{name}.wasm"

    def _is_current(self, name: str) -> bool:
        """Without a pinned hash, only the build can tell whether a file is up to date."""
        file = self._file(name)
        return file.is_file() and _is_pinned(name, Content.of(file.read_bytes()))


def _is_pinned(name: str, module: Content) -> bool:
    known = interpreter.named(module.id)
    return known is not None and known.name == name


def _say(text: str) -> None:
    print(f"ambient_vcp: {text}", file=sys.stderr, flush=True)


async def _upload(api: Api, name: str, module: Content, flags: dict[str, bool]) -> None:
    if name in INTERPRETERS and not _is_pinned(name, module):
        _say(f"warning: {name} does not have the hash that this version of the package pins")
    query = urlencode({"name": name} | {flag: "true" for flag, is_set in flags.items() if is_set})
    try:
        stored = await Uploader(api).post(f"/modules?{query}", module, "application/wasm")
    except ApiError as error:
        advice = {
            409: "; to give the name to this module, use --replace",
            413: f"; the coordinator needs a max_module_mb of at least {(module.size >> 20) + 1}",
        }
        raise MeshError(f"{error}{advice.get(error.status, '')}") from None
    if stored["module_id"] != module.id:
        raise module.mismatch(stored["module_id"])
    print(name, module.id, flush=True)


async def _publish(options: argparse.Namespace) -> int:
    """Returns the exit status. A module that fails does not hold back the others."""
    folder = options.folder or interpreter.checkout_root() or interpreter.PACKAGE
    source = Checkout(folder) if (folder / BUILD_INTERPRETER).exists() else Release(folder)
    names, status = source.plan(options.names), 0
    api = Api(options.server, None, None, None)
    try:
        # A wrong address or token must not come to light only after a build.
        role = (await api.request("GET", "/whoami")).json()["role"]
        flags = {"published": role == "admin", "replace": options.replace}
        if not flags["published"]:
            _say("this is not an administrator's token, so only its owner gets the modules")
        for name in names:
            try:
                module = Content.of(await asyncio.to_thread(source.read, name))
                await _upload(api, name, module, flags)
            except MeshError as error:
                _say(f"{name} was not published: {error}")
                status = 1
    finally:
        await api.close()
    return status


def main() -> int:
    parser = argparse.ArgumentParser(prog=interpreter.PUBLISH, description=__doc__)
    parser.add_argument(
        "names",
        nargs="*",
        metavar="NAME",
        help=f"any of {', '.join(NAMES)} (default: all that are built, and in a checkout also "
        f"{', '.join(USUAL)})",
    )
    parser.add_argument(
        "--from",
        dest="folder",
        type=Path,
        help="the folder of a release, or a checkout (default: the checkout that this package "
        "comes from, or else the package itself)",
    )
    parser.add_argument("--replace", action="store_true", help="take names from other modules")
    parser.add_argument("--server", help="the coordinator's address")
    options = parser.parse_intermixed_args()
    if unknown := [it for it in options.names if it not in NAMES]:
        parser.error(f"{unknown[0]!r} is not one of {', '.join(NAMES)}; a folder needs --from")
    if options.folder is not None and not options.folder.is_dir():
        _say(f"{options.folder} is not a folder; give --from the folder of a release or a checkout")
        return 1
    try:
        return asyncio.run(_publish(options))
    except (MeshError, OSError, ValueError, zipfile.BadZipFile) as error:
        _say(str(error))
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
