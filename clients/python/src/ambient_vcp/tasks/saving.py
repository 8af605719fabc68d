# SPDX-License-Identifier: Apache-2.0
"""Downloads the files of a result."""

from __future__ import annotations

from contextlib import aclosing
from hashlib import sha256
from typing import IO, Any
from urllib.parse import quote

from ..net.transport import Api
from .answers import Answer
from .result_folder import ResultFolder, saved_path


def url_of(answer: Answer, file: str) -> str:
    return f"/tasks/{answer.task.id}/files/{quote(file)}"


async def save_files(
    api: Api, answer: Answer, results: ResultFolder, *, keeps_others: bool = False
) -> list[str]:
    """Saves all files of an answer, and returns their paths in the folder. With `keeps_others`, a
    file that is in the way is renamed unless it is an earlier run's result."""
    paths = [saved_path(file["path"]) for file in answer.listed_files]
    for file, path in zip(answer.listed_files, paths, strict=True):
        with results.writing(path, file["sha256"], keeps_others) as out:
            answer._check_file(file, await _download(api, answer, file, out))
    return paths


async def _download(
    api: Api, answer: Answer, file: dict[str, Any], out: IO[bytes]
) -> dict[str, Any]:
    """Downloads a file to `out` and returns its path, hash and size. Stops early if the file
    exceeds its listed size."""
    hashed, size = sha256(), 0
    async with aclosing(await api.open("GET", url_of(answer, file["path"]))) as content:
        async for part in content.aiter_bytes():
            hashed.update(part)
            if (size := size + out.write(part)) > file["size"]:
                break
    return {"path": file["path"], "sha256": f"sha256:{hashed.hexdigest()}", "size": size}
