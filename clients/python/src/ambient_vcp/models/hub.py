# SPDX-License-Identifier: Apache-2.0
"""Gets models with Hugging Face's client, so that the user's cache, token and mirror apply."""

from __future__ import annotations

import json
import os
import re
import sys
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
    # Only the newest clients keep a list. For the others, we keep one in the same format.
    record = repository / f".ambient-vcp-{commit}.json"
    for tree in (repository / "trees" / f"{commit}.json", record):
        with suppress(OSError, ValueError, LookupError, TypeError, AttributeError):
            entries = json.loads(tree.read_bytes())["files"]
            return {path: entry.get("size") for path, entry in entries.items()}
    with suppress(OSError, ValueError):  # `vcp` and release 0.4.0 may have noted only the names.
        if paths := record.with_suffix("").read_text("utf-8").splitlines():
            return dict.fromkeys(paths)
    if (files := _ask_for_files(pinned_name(name, folder))) is None:
        return None
    with suppress(OSError):  # If the cache is read-only, the hub is asked again.
        unfinished = record.with_name(f"{record.name}.{os.getpid()}")
        unfinished.write_text(json.dumps({"files": {it: {"size": files[it]} for it in files}}))
        unfinished.replace(record)
    return files


def _ask_for_files(name: str) -> FileSizes | None:
    with suppress(MeshError, AttributeError, TypeError):
        return {each.filename: each.file_size for each in _snapshot(name, dry_run=True)}
    if is_old_client():
        with suppress(Exception):  # The errors of its HTTP client have no common base.
            repository, _, commit = name.partition("@")
            api = sys.modules["huggingface_hub"].HfApi()
            tree = api.list_repo_tree(repository, revision=commit, recursive=True)
            return {each.path: each.size for each in tree if hasattr(each, "size")}
    return None


def is_old_client() -> bool:
    """Returns whether the loaded client is from before version 1.0, and so has no dry run."""
    return getattr(sys.modules.get("huggingface_hub"), "__version__", "").startswith("0.")


def check_download(file: Path, id: str) -> None:
    """Raises ValueError if a file in the client's cache does not have the published hash."""
    # The cache links a large file to a blob that is named by the published SHA-256.
    published = file.readlink().name if file.is_symlink() else ""
    if re.fullmatch("[0-9a-f]{64}", published) and id != f"sha256:{published}":
        raise ValueError(
            f"{file} is damaged: its SHA-256 is not the published one; "
            "fetch it again with `hf download --force-download`"
        )
