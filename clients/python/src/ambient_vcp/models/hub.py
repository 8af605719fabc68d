# SPDX-License-Identifier: Apache-2.0
"""Gets models with Hugging Face's client, so that the user's cache, token and mirror apply."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..base.errors import MeshError
from .layout import FileSizes

_PART = r"[A-Za-z0-9][\w.-]*"
HUB_NAME = re.compile(rf"({_PART}/)?{_PART}(@{_PART}(/{_PART})*)?", re.ASCII)


def download(name: str, patterns: Iterable[str]) -> Path:
    """Downloads the files that match the patterns, and returns the folder of their revision. If the
    hub is out of reach, the folder may hold only some of them."""
    return Path(_snapshot(name, allow_patterns=list(patterns)))


def _snapshot(name: str, **options: Any) -> Any:
    downloading = f"'{name}' is not a folder, and downloading it from huggingface.co"
    try:
        from huggingface_hub import snapshot_download  # noqa: PLC0415
    except ImportError as error:
        raise MeshError(f"{downloading} needs `pip install huggingface_hub`") from error
    repository, _, revision = name.partition("@")
    try:
        return snapshot_download(
            repository, **options, **{"revision": revision} if revision else {}
        )
    except Exception as error:  # The errors of its HTTP client have no common base.
        raise MeshError(f"{downloading} did not work: {error}") from error


def cached_commit(folder: Path) -> str:
    """Returns the commit whose files a folder in the client's cache holds, or "" for any other."""
    return folder.name if folder.parent.name == "snapshots" else ""


def pinned_name(name: str, folder: Path) -> str:
    """Returns the name of a model at the revision in `folder`, which cannot move meanwhile."""
    commit = cached_commit(folder)
    return f"{name.partition('@')[0]}@{commit}" if commit else name


def list_revision(name: str, folder: Path) -> FileSizes | None:
    """Returns all files of the revision in a cached folder, or None if they were never listed."""
    repository, commit = folder.parent.parent, cached_commit(folder)
    with suppress(OSError, ValueError, LookupError, TypeError, AttributeError):
        tree = json.loads((repository / "trees" / f"{commit}.json").read_bytes())
        return {path: entry.get("size") for path, entry in tree["files"].items()}
    # Older clients keep no list. Their dry run gives one, but only while the hub answers.
    record = repository / f".ambient-vcp-{commit}"
    with suppress(OSError, ValueError):
        if paths := record.read_text("utf-8").splitlines():
            return dict.fromkeys(paths)
    try:
        listed = _snapshot(pinned_name(name, folder), dry_run=True)
        files: FileSizes = {each.filename: each.file_size for each in listed}
    except (MeshError, AttributeError, TypeError):
        return None
    with suppress(OSError):  # If the cache is read-only, the hub is asked again.
        unfinished = record.with_name(f"{record.name}.{os.getpid()}")
        unfinished.write_text("".join(f"{path}\n" for path in files), "utf-8")
        unfinished.replace(record)
    return files


def check_download(file: Path, id: str) -> None:
    """Raises ValueError if a file in the client's cache does not have the published hash."""
    # The cache links a large file to a blob that is named by the published SHA-256.
    published = file.readlink().name if file.is_symlink() else ""
    if re.fullmatch("[0-9a-f]{64}", published) and id != f"sha256:{published}":
        raise ValueError(
            f"{file} is damaged: its SHA-256 is not the published one; "
            "fetch it again with `hf download --force-download`"
        )
