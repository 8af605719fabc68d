# SPDX-License-Identifier: Apache-2.0
"""Compiles the extension modules of a configured Meson build, for linking into one program.

    python3 collect.py BUILD OUT JOBS

Meson would link shared libraries, which WASI lacks. This writes three things into OUT instead:
`objects` lists the linker's inputs, `extensions.inc` names the modules for packages.c, and `site/`
has the package's Python files and tests.
"""

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path, PurePath

# This module only tests numpy's wrappers for vector instructions, which it has none of here.
LEFT_OUT = {"_simd"}


def installed_files(build: Path) -> Iterator[tuple[Path, PurePath]]:
    """Yields each file that Meson would install, and its place below site-packages."""
    plan = json.loads((build / "meson-info/intro-install_plan.json").read_text())
    for files in plan.values():
        for source, details in files.items():
            yield Path(source), PurePath(*PurePath(details["destination"]).parts[1:])


def link_inputs(build: Path, library: Path) -> list[str]:
    """Returns the objects and archives from which Ninja would link a library."""
    query = ["ninja", "-C", str(build), "-t", "query", str(library.relative_to(build))]
    lines = subprocess.run(query, capture_output=True, text=True, check=True).stdout.splitlines()
    names = [line.split()[-1] for line in lines[2 : lines.index("  outputs:")]]
    return [name for name in names if name.endswith((".o", ".a"))]


def main(build: Path, out: Path, jobs: str) -> None:
    files = sorted(installed_files(build), key=lambda pair: pair[1])
    modules = {
        (*place.parent.parts, name): source
        for source, place in files
        if place.suffix == ".so" and (name := place.name.partition(".")[0]) not in LEFT_OUT
    }
    # Modules compile some sources again, such as all of LAPACK. One object of each name is enough.
    inputs = {Path(one).name: one for file in modules.values() for one in link_inputs(build, file)}
    inputs.pop("src_common_python_xerbla.c.o", None)  # LAPACK has the same error handler.
    python = [(source, place) for source, place in files if place.suffix not in (".so", ".a")]
    generated = [str(path.relative_to(build)) for path, _ in python if path.is_relative_to(build)]
    ninja = ["ninja", "-C", str(build), "-j", jobs, *inputs.values()]
    subprocess.run(
        [*ninja, *(name for name in generated if not (build / name).exists())], check=True
    )

    shutil.rmtree(out, ignore_errors=True)
    out.mkdir()
    archives_last = sorted(inputs.values(), key=lambda name: name.endswith(".a"))
    (out / "objects").write_text("".join(f"{build / name}\n" for name in archives_last))
    table = [f'EXTENSION("{".".join(parts)}", PyInit_{parts[-1]})\n' for parts in modules]
    (out / "extensions.inc").write_text("".join(table))
    for source, place in python:
        copy = out / "site" / place
        if source.is_dir():
            shutil.copytree(source, copy, dirs_exist_ok=True)
        else:
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, copy)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]), sys.argv[3])
