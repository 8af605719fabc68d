# SPDX-License-Identifier: Apache-2.0
"""Downloads packages of Debian 12 without root's rights. apt verifies their signatures."""

import os
import shutil
import subprocess
from pathlib import Path

from . import BuildError, cache

ARCHIVE = "http://deb.debian.org/debian bookworm main"
MAX_SECONDS = 1800


def unpack_source(package: str, folder: Path, is_patched: bool = True) -> None:
    """Unpacks a source package into the new `folder`. It is downloaded only once."""
    if not shutil.which("dpkg-source"):
        raise BuildError("this needs: sudo apt install dpkg-dev")
    downloads = download_source(package)
    [description] = downloads.glob("*.dsc")
    options = ["--no-copy", *([] if is_patched else ["--skip-debianization"])]
    # This also compares the files with the checksums in the description.
    run(
        ["dpkg-source", *options, "--extract", str(description), folder.name],
        folder.parent,
        f"cannot unpack {package}; if its download is damaged, delete {downloads}",
    )


def download_source(package: str) -> Path:
    return download("deb-src", ["source", "--download-only", "--only-source"], package)


def download(kind: str, command: list[str], package: str) -> Path:
    """Returns the folder with the files that an apt-get command fetches, from deb or deb-src."""
    place = cache.folder() / "debian" / kind

    def fetch(new: Path) -> None:
        with cache.locked(place / "apt"):
            for name in "lists", "archives":
                (place / "apt" / name / "partial").mkdir(parents=True, exist_ok=True)
            (place / "apt/sources.list").write_text(f"{kind} {ARCHIVE}\n")
            apt = ["apt-get", "-qq", *(f"-o{one}" for one in settings(place / "apt"))]
            failure = f"cannot download {package} from Debian"
            run([*apt, "update", "--error-on=any"], new, failure)
            run([*apt, *command, package], new, failure)

    return cache.make_once(place / package, fetch)


def settings(folder: Path) -> list[str]:
    return [
        f"Dir::Etc::sourcelist={folder}/sources.list",
        "Dir::Etc::sourceparts=/dev/null",
        f"Dir::State::lists={folder}/lists",
        "Dir::State::status=/dev/null",
        f"Dir::Cache={folder}",
        "Acquire::Languages=none",
    ]


def run(command: list[str], folder: Path, failure: str) -> None:
    try:
        ran = subprocess.run(
            command,
            cwd=folder,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=MAX_SECONDS,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise BuildError(f"{failure}: {command[0]} took over {MAX_SECONDS} seconds") from None
    if ran.returncode != 0:
        raise BuildError(f"{failure}:\n{os.fsdecode(ran.stderr).rstrip()}")
