# SPDX-License-Identifier: Apache-2.0
"""Stands in for `huggingface_hub` and, as a program, for `hf`. The folder HUB_STAND_IN has a folder
for each revision of one model, and the cache. It is out of reach if it has a file `offline`, and
acts like an old client, which keeps no lists of files, if it has a file `old`, which may hold a
version before 1.0. With a file `strict`, it refuses an incomplete cache, as the newest clients
do."""

import json
import os
import sys
from fnmatch import fnmatchcase
from pathlib import Path
from types import SimpleNamespace
from typing import Any


def version() -> str:
    old = Path(os.environ["HUB_STAND_IN"], "old")
    return (old.read_text() or "1.0.0") if old.exists() else "2.0.0"


def __getattr__(name: str) -> str:
    if name != "__version__" or "HUB_STAND_IN" not in os.environ:
        raise AttributeError(name)
    return version()


class HfApi:
    def list_repo_tree(self, name: str, revision: str, recursive: bool) -> list[SimpleNamespace]:
        source = Path(os.environ["HUB_STAND_IN"], revision)
        if source.with_name("offline").exists():
            raise OSError("offline")
        return [
            SimpleNamespace(path=str(path.relative_to(source)), size=path.stat().st_size)
            for path in source.rglob("*") if path.is_file()]


def snapshot_download(
    name: str, allow_patterns: Any = (), revision: str = "main", dry_run: bool = False
) -> Any:
    if dry_run and version() < "1":
        raise TypeError("unexpected keyword argument")
    hub = Path(os.environ["HUB_STAND_IN"])
    source, snapshot = hub / revision, hub / "cache/snapshots" / revision
    files = {str(path.relative_to(source)): path for path in source.rglob("*") if path.is_file()}
    wanted = [name for name in files if any(fnmatchcase(name, it) for it in allow_patterns)]
    if (hub / "offline").exists():
        is_whole = all((snapshot / name).exists() for name in wanted)
        if dry_run or not snapshot.exists() or ((hub / "strict").exists() and not is_whole):
            raise OSError("offline")
        return str(snapshot)
    if dry_run:
        return [SimpleNamespace(filename=name, file_size=None) for name in files]
    if not (hub / "old").exists():
        tree = {name: {"size": path.stat().st_size} for name, path in files.items()}
        (hub / "cache/trees").mkdir(parents=True, exist_ok=True)
        (hub / f"cache/trees/{revision}.json").write_text(json.dumps({"files": tree}))
    for name in wanted:
        (snapshot / name).parent.mkdir(parents=True, exist_ok=True)
        (snapshot / name).write_bytes(files[name].read_bytes())
    return str(snapshot)


if __name__ == "__main__" and sys.argv[1] == "version":
    print("huggingface_hub version:", version())
elif __name__ == "__main__":
    flags = [word.partition("=")[::2] for word in sys.argv[3:]]
    patterns = [value for flag, value in flags if flag == "--include"]
    if version() < "1":  # Only the last --include counts, but it takes several patterns.
        patterns = patterns[-1:] + [word for word in sys.argv[3:] if not word.startswith("-")]
    named = dict(flags)
    got = snapshot_download(
        sys.argv[2], patterns, named.get("--revision", "main"), "--dry-run" in named
    )
    print(got if isinstance(got, str) else "\n".join(f"{each.filename}  1K" for each in got))
