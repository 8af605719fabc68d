# SPDX-License-Identifier: Apache-2.0
"""Hashing, comparison and error handling shared by all steps of a receipt check."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import Any

from ...base.errors import ReceiptError

Json = dict[str, Any]

# Reading JSON of an unexpected shape raises one of these.
MALFORMED = (AttributeError, LookupError, OverflowError, RecursionError, TypeError, ValueError)


@contextmanager
def step(name: str) -> Iterator[None]:
    """Labels a failure with the name of the step. Malformed data also fails the step."""
    try:
        yield
    except ReceiptError as error:
        error.failed = name
        raise
    except MALFORMED as error:
        raise ReceiptError(f"the receipt cannot be read ({name}): {error!r}", name) from error


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise ReceiptError(otherwise)


def same(one: object, other: object) -> bool:
    """Like `==`, but does not treat booleans as equal to integers."""
    return one == other and isinstance(one, bool) == isinstance(other, bool)


def as_count(value: object) -> object:
    """Returns a whole number as an int, even if it is written as a string, as gas that may pass
    2^53 is. Returns any other value unchanged."""
    if isinstance(value, str) and re.fullmatch("0|[1-9][0-9]{0,18}", value):
        return int(value)
    return int(value) if isinstance(value, float) and value.is_integer() else value


def same_count(one: object, other: object) -> bool:
    return same(as_count(one), as_count(other))


def integer(value: object) -> int:
    if type(value) is not int or value < 0:
        raise ValueError(f"{value!r:.100} is not a non-negative integer")
    return value


def canonical(value: Any) -> bytes:
    """Returns canonical JSON (RFC 8785). Receipts contain only integers."""
    return json.dumps(_sorted(value), ensure_ascii=False, separators=(",", ":")).encode()


def _sorted(value: Any) -> Any:
    if isinstance(value, dict):
        names = sorted(value, key=lambda name: str(name).encode("utf-16-be"))
        return {name: _sorted(value[name]) for name in names}
    return [_sorted(item) for item in value] if isinstance(value, list) else value


def digest(content: bytes) -> str:
    return f"sha256:{sha256(content).hexdigest()}"


def described(content: bytes) -> Json:
    """Returns the hash and size of `content` in receipt format."""
    return {"sha256": digest(content), "size": len(content)}


def entry(file: Json) -> Json:
    """Returns the members of a listed file that receipts cover."""
    return {name: file[name] for name in ("path", "sha256", "size")}


def summary(files: Iterable[Json]) -> Json:
    """Returns the hash and total size of a file list in receipt format."""
    entries = sorted(map(entry, files), key=lambda file: file["path"].encode())
    return {"sha256": digest(canonical(entries)), "size": sum(file["size"] for file in entries)}
