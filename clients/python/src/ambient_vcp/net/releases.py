# SPDX-License-Identifier: Apache-2.0
"""Checks the coordinator's release before a request that an older one would misread."""

from __future__ import annotations

import re
from typing import Any

import httpx

from ..base.errors import ApiError, MeshError
from .transport import Api


async def is_older_than(api: Api, release: str) -> bool:
    version = (await api.request("GET", "/health")).json()["version"]
    return _numbers(version) < _numbers(release)


async def require_release(api: Api, release: str, start: str, end: str = "") -> None:
    """Raises MeshError if the coordinator is older than `release`. `start` and `end` enclose the
    message, which begins with words such as "a summary needs"."""
    if await is_older_than(api, release):
        raise MeshError(f"{start} a coordinator of release {release} or later{end}")


async def request_since(
    api: Api, release: str, feature: str, method: str, path: str, **options: Any
) -> httpx.Response:
    """Calls a route that `release` added, and says so if the coordinator is too old for it."""
    try:
        return await api.request(method, path, **options)
    except ApiError as refused:
        if refused.status == 404:
            await require_release(api, release, f"{feature} needs")
        raise


def _numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)[:3]]
