# SPDX-License-Identifier: Apache-2.0
"""Compiles the extension modules of a configured Meson build, for linking into one program.

    python3 collect.py BUILD OUT JOBS [LINKER]

Meson would link shared libraries, which WASI lacks. This writes three things into OUT instead:
`objects` lists the linker's inputs, `extensions.inc` names the modules for packages.c, and `site/`
has the package's Python files and tests. With a linker, each module becomes one object whose
symbols are its own. Without one, the modules share all symbols.
"""

import json
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePath

from isolate import isolated

# This module only tests numpy's wrappers for vector instructions, which it has none of here.
LEFT_OUT = {"_simd"}

# The inputs of each module's link, by the parts of the module's name.
Modules = dict[tuple[str, ...], list[str]]
# The linker's inputs, and the name of each module's initialisation function.
Objects = tuple[list[Path], list[str]]


def installed_files(build: Path) -> Iterator[tuple[Path, PurePath]]:
    """Yields each file that Meson would install in site-packages, and its place below that."""
    plan = json.loads((build / "meson-info/intro-install_plan.json").read_text())
    for files in plan.values():
        for source, details in files.items():
            folder, *place = PurePath(details["destination"]).parts
            if folder.startswith("{py_"):
                yield Path(source), PurePath(*place)


def ask_ninja(build: Path, *question: str) -> str:
    return subprocess.check_output(["ninja", "-C", str(build), "-t", *question], text=True)


def link_inputs(build: Path, libraries: Iterable[Path]) -> Iterator[list[str]]:
    """Yields the objects and archives from which Ninja would link each library."""
    answers = ask_ninja(build, "query", *(str(one.relative_to(build)) for one in libraries))
    for answer in answers.split("\n  input: ")[1:]:
        lines = answer.partition("\n  outputs:")[0].splitlines()[1:]
        names = [line.split()[-1] for line in lines]
        yield [name for name in names if name.endswith((".o", ".a"))]


def shared_inputs(modules: Modules) -> list[str]:
    # Modules compile some sources again, such as all of LAPACK. One object of each name is enough.
    inputs = {Path(one).name: one for names in modules.values() for one in names}
    inputs.pop("src_common_python_xerbla.c.o", None)  # LAPACK has the same error handler.
    return sorted(inputs.values(), key=lambda name: name.endswith(".a"))


def isolate_modules(build: Path, modules: Modules, linker: str) -> Objects:
    """Joins each module's inputs into one object, unless they are older than that."""
    (build / "isolated").mkdir(exist_ok=True)
    objects, functions = [], []
    for parts, names in modules.items():
        result, entry = build / "isolated" / f"{'.'.join(parts)}.o", f"PyInit_{parts[-1]}"
        objects.append(result)
        functions.append(f"PyInit_{'__'.join(parts)}")
        files = [*(build / name for name in names), Path(__file__).with_name("isolate.py")]
        state = json.dumps([(file.name, file.stat().st_mtime_ns) for file in files])
        record = result.with_suffix(".json")
        if not record.exists() or record.read_text() != state:
            record.unlink(missing_ok=True)
            # The export makes the linker look for the function in archives too.
            options = ["-mwasm64", "--relocatable", "--fatal-warnings", f"--export={entry}"]
            subprocess.run([linker, *options, *names, "-o", result], cwd=build, check=True)
            result.write_bytes(isolated(result.read_bytes(), entry, functions[-1]))
            record.write_text(state)
    return objects, functions


def copy_files(files: list[tuple[Path, PurePath]], site: Path) -> None:
    for source, place in files:
        if source.is_dir():
            shutil.copytree(source, site / place, dirs_exist_ok=True)
        else:
            (site / place).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, site / place)


def main(build: Path, out: Path, jobs: str, linker: str = "") -> None:
    files = sorted(installed_files(build), key=lambda pair: pair[1])
    libraries = {
        (*place.parent.parts, name): source
        for source, place in files
        if place.suffix == ".so" and (name := place.name.partition(".")[0]) not in LEFT_OUT
    }
    modules = dict(zip(libraries, link_inputs(build, libraries.values()), strict=True))
    inputs = [one for names in modules.values() for one in names]
    if not linker:
        inputs = shared_inputs(modules)
    python = [(source, place) for source, place in files if place.suffix not in (".so", ".a")]
    targets = {line.rpartition(": ")[0] for line in ask_ninja(build, "targets", "all").splitlines()}
    generated = {str(path.relative_to(build)) for path, _ in python if path.is_relative_to(build)}
    wanted = [*inputs, *sorted(generated & targets)]
    subprocess.run(["ninja", "-C", str(build), "-k", "0", "-j", jobs, *wanted], check=True)

    if linker:
        objects, functions = isolate_modules(build, modules, linker)
    else:
        objects = [build / name for name in inputs]
        functions = [f"PyInit_{parts[-1]}" for parts in modules]
    shutil.rmtree(out, ignore_errors=True)
    out.mkdir()
    (out / "objects").write_text("".join(f"{path}\n" for path in objects))
    table = zip(map(".".join, modules), functions, strict=True)
    (out / "extensions.inc").write_text("".join(f'EXTENSION("{a}", {b})\n' for a, b in table))
    copy_files(python, out / "site")


if __name__ == "__main__":
    try:
        main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]), *sys.argv[3:])
    except subprocess.CalledProcessError as error:  # Its own message has thousands of arguments.
        sys.exit(f"{error.cmd[0]} failed; its output is above")
