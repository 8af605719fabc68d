# SPDX-License-Identifier: Apache-2.0
"""Builds the libraries of `vcp-build library` into the cache, each from its recipe.

A library's folder has include/, lib/ and licenses/. The archives that it needs are in needed/,
where no build looks for them.
"""

import hashlib
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import HOME, BuildError, cache, clang, debian, packages, recipes, say
from .recipes import Recipe

MAX_COMPILER_SECONDS = 1800


def provide(name: str, sysroot: Path) -> Path:
    """Returns the library's folder, after building it if this toolchain has not done so."""
    recipe = recipes.read(name)
    needed = [provide(one, sysroot) for one in recipe.needs if one != "zlib"]
    inputs = recipe, [one.name for one in needed], toolchain_version(sysroot)
    key = hashlib.sha256(repr(inputs).encode()).hexdigest()[:16]
    return cache.make_once(
        cache.folder() / "libraries" / f"{name}-{key}",
        lambda new: build(recipe, sysroot, needed, new),
    )


def toolchain_version(sysroot: Path) -> str:
    """Returns a hash of all that decides how a file is compiled."""
    released = sysroot / "version"
    version = hashlib.sha256(released.read_bytes() if released.exists() else sysroot.name.encode())
    for path in sorted(HOME.glob("vcp_build/**/*.py")):
        version.update(path.read_bytes())
    return version.hexdigest()


def build(recipe: Recipe, sysroot: Path, needed: list[Path], prefix: Path) -> None:
    say(f"building {recipe.name} from Debian's source; this happens once")
    source = prefix / "source"
    debian.unpack_source(recipe.package, source)
    version = upstream_version(source)
    for name, replacements in recipe.replaced.items():
        [path] = find(source, [name])
        for old, new in replacements.items():
            path.write_bytes(path.read_bytes().replace(old.encode(), new.encode()))
    write(recipe.generated, version, source)
    write(recipe.installed | description(recipe), version, prefix)

    left_out = recipes.expand(" ".join(recipe.without))
    files = [one for one in find(source, recipe.sources) if not any(map(one.match, left_out))]
    objects = compile_all(recipe, sysroot, needed, source, files)
    (prefix / "lib").mkdir(exist_ok=True)
    subprocess.run([clang.AR, "qcsD", prefix / f"lib/lib{recipe.archive}.a", *objects], check=True)

    for folder, patterns in recipe.headers.items():
        copy(find(source, patterns), prefix / "include" / folder)
    copy(find(source, [*recipe.licences, "debian/copyright"]), prefix / "licenses" / recipe.name)
    for other in needed:
        copy(sorted(other.glob("*/*.a")), prefix / "needed")
        shutil.copytree(other / "licenses", prefix / "licenses", dirs_exist_ok=True)
    if "zlib" in recipe.needs:
        copy([sysroot / "lib/libz.a"], prefix / "needed")
    shutil.rmtree(source)


def upstream_version(source: Path) -> str:
    # The first line is like "htslib (1.16+ds-3) unstable; urgency=medium".
    first = (source / "debian/changelog").read_text(errors="replace").partition("\n")[0]
    return str(re.findall(r"\((?:\d+:)?([\d.]+)", first)[0])


def description(recipe: Recipe) -> dict[str, str]:
    """Returns the file for pkg-config. It names no folders, which would precede the project's."""
    text = (
        f"Name: {recipe.pkg_config}\nDescription: {recipe.name}\nVersion: @VERSION@\n"
        f"Libs: -l{recipe.archive}\n"
        "prefix=${pcfiledir}/../..\nincludedir=${prefix}/include\nlibdir=${prefix}/lib\n"
    )
    return {f"lib/pkgconfig/{recipe.pkg_config}.pc": text} if recipe.pkg_config else {}


def compile_all(
    recipe: Recipe, sysroot: Path, needed: list[Path], source: Path, files: list[Path]
) -> list[Path]:
    compiler = [sys.executable, "-IS", str(HOME / "vcp-build"), "--tool", "cc", str(sysroot)]
    compiler += ["-c", "-w", "-O2", *recipes.expand(recipe.options)]
    # The user's variables, such as CPATH, must not change what other builds get from the cache.
    variables = {name: os.environ[name] for name in ("PATH", "TMPDIR") if name in os.environ}
    variables[packages.PREFIXES] = os.pathsep.join(map(str, needed))

    def compile_file(path: Path) -> Path:
        name = str(path.relative_to(source))
        output = source / f"{name.replace('/', '-')}.o"
        ran = subprocess.run(
            [*compiler, name, "-o", output],
            cwd=source,
            env=variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=MAX_COMPILER_SECONDS,
            check=False,
        )
        if ran.returncode != 0:
            raise BuildError(f"cannot compile {name} of {recipe.name}:\n{os.fsdecode(ran.stderr)}")
        return output

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return list(pool.map(compile_file, files))


def find(source: Path, patterns: list[str]) -> list[Path]:
    found: set[Path] = set()
    for pattern in patterns:
        if not (paths := {path for one in recipes.expand(pattern) for path in source.glob(one)}):
            raise BuildError(f"Debian's source no longer fits the recipe, since it lacks {pattern}")
        found |= paths
    return sorted(found)


def write(texts: dict[str, str], version: str, folder: Path) -> None:
    for name, text in texts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text.replace("@VERSION@", version))


def copy(files: list[Path], folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for one in files:
        shutil.copyfile(one, folder / one.name)
