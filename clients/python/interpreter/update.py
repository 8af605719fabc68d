# SPDX-License-Identifier: Apache-2.0
"""Replaces a folder by another, but leaves the files alone whose contents are the same.

    python3 update.py FROM TO [KEPT...]

Ninja goes by dates, so it then builds only what has changed. FROM is removed. KEPT names what stays
in TO although FROM lacks it.
"""

import filecmp
import shutil
import sys
from collections.abc import Collection
from pathlib import Path


def is_folder(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def remove(path: Path) -> None:
    if is_folder(path):
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def update(source: Path, target: Path, kept: Collection[str] = ()) -> None:
    if is_folder(source):
        if not is_folder(target):
            remove(target)
            target.mkdir(parents=True)
        names = {path.name for path in source.iterdir()}
        for path in list(target.iterdir()):
            if path.name not in names and path.name not in kept:
                remove(path)
        for name in names:
            update(source / name, target / name)
    elif not (source.is_file() and target.is_file() and filecmp.cmp(source, target, shallow=False)):
        remove(target)
        shutil.copy(source, target, follow_symlinks=False)


if __name__ == "__main__":
    update(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:])
    shutil.rmtree(sys.argv[1])
