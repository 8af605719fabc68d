# SPDX-License-Identifier: Apache-2.0
"""The items that a model is run on."""

from __future__ import annotations

import errno
import json
import os
import shutil
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..tasks.arguments import is_missing, names_a_file
from ..tasks.files import LocalPath
from ..tasks.result_folder import kept_name
from ..tasks.submission import Input, read_input
from .tables import column_cells, json_lines

Items = LocalPath | Iterable[Input]


@dataclass
class Item:
    """One input. A string may be a text or a path, until a plan says what the model takes."""

    source: Any
    name: str | None = None
    table: Path | None = None  # the file whose line this is
    options: dict[str, Any] = field(default_factory=dict)
    error: Exception | None = None  # why it cannot be read, if it cannot

    @property
    def size(self) -> int:
        if self.error:
            return 0
        return self.source.stat().st_size if isinstance(self.source, Path) else len(self.source)

    def label(self, index: int) -> str:
        return f"item {index}: {self.name}" if self.name else f"item {index}"


def read_items(
    given: Items, column: str | None, encoding: str | None, takes_objects: bool
) -> list[Item]:
    """Returns the given items, a folder's files, a CSV column, the values of JSON Lines, or one
    file. From a line with an object, it takes the member `column`; by default that is "text", or
    with `takes_objects` the whole object."""
    if isinstance(given, bytes):
        raise TypeError("the items are a path or a list; put a single item into a list")
    if isinstance(given, Mapping) or hasattr(given, "columns"):  # These would give their keys.
        raise TypeError("the items are a path or a list; pass one column, or a dictionary's values")
    is_file = isinstance(given, (str, os.PathLike)) and os.path.isfile(given)
    if column is not None and not is_file:
        raise ValueError("column= needs the path of a table in CSV or JSON Lines")
    if not isinstance(given, (str, os.PathLike)):
        items = [_item_of(each) for each in given]
    elif not is_file:
        items = _items_of_folder(given)
    elif (path := Path(given)).suffix.lower() in (".jsonl", ".ndjson"):
        lines = json_lines(path, encoding)
        return [_item_of_line(path, at, _text_of(it, column, takes_objects)) for at, it in lines]
    elif path.suffix.lower() in (".csv", ".tsv") or column is not None:
        return [_item_of_line(path, *cell) for cell in column_cells(path, column, encoding)]
    else:
        items = [_item_of(path)]
    if encoding is not None:
        raise ValueError("encoding= needs the path of a table in CSV or JSON Lines")
    return items


def prepare_output(output: LocalPath, inputs: Iterable[object]) -> None:
    """Checks before the work that results can be written, and copies an input that they replace."""
    path = Path(output)
    if not path.parent.is_dir():
        raise FileNotFoundError(f"{output} cannot be written: there is no such folder")
    if path.is_dir():
        raise IsADirectoryError(f"{output} cannot be written: it is a folder")
    files = {it for it in inputs if isinstance(it, Path)} if path.is_file() else ()
    if any(file.exists() and file.samefile(path) for file in files):
        kept = shutil.copy2(path, kept_name(path))
        warn(f"the results overwrite {output}, which is also an input; its copy is {kept}")


def convert(items: list[Item], change: Callable[[Item], Any], keeps_errors: bool) -> None:
    """Replaces the source of each item. Raises the first error, unless the items keep theirs."""
    for index, item in enumerate(items):
        try:
            if not item.error and item.source is None and keeps_errors:
                raise TypeError("it is None")
            item.source = None if item.error else change(item)
        except TypeError as error:
            cause = f"its value is missing ({item.source})" if is_missing(item.source) else error
            item.error = TypeError(f"{item.label(index)}: {cause}")
        except (OSError, ValueError) as error:
            item.error = error
        if item.error and not keeps_errors:
            raise item.error


def as_text(item: Item) -> str:
    if item.source is None:
        raise TypeError("a text is None")
    if item.table is None and names_a_file(item.source):
        warn(f"the text {item.source!r} is used; write Path({item.source!r}) for that file")
    try:
        return read_input(item.source).decode()
    except UnicodeError:
        raise ValueError(f"{item.name or 'an item of texts'} is not UTF-8 text") from None


def as_content(item: Item, takes_files: bool) -> bytes | Path:
    """Returns an item's bytes, or the path of a regular file that is read later."""
    if isinstance(item.source, str) and not takes_files:
        return as_text(item).encode()
    if item.source is None:
        warn("an item is None, and runs as an empty input")
    if isinstance(item.source, str):
        item.source = item.table.parent / item.source if item.table else Path(item.source)
        item.name = item.name or item.source.name
        if not os.path.exists(item.source):
            advice = "the model takes images or recordings; for texts, choose another with model="
            raise FileNotFoundError(errno.ENOENT, f"No such file ({advice})", str(item.source))
    if isinstance(item.source, Path) and item.source.is_file():
        item.source.open("rb").close()  # An error now belongs to this item alone.
        return item.source
    return read_input(item.source)


def _item_of(given: Any) -> Item:
    return Item(Path(given), Path(given).name) if isinstance(given, os.PathLike) else Item(given)


def _items_of_folder(folder: LocalPath) -> list[Item]:
    """Returns a folder's files except the hidden ones, sorted by name."""
    if not os.path.isdir(folder):
        raise NotADirectoryError(
            f"there is no folder '{folder}', and no such file; put a single item into a list"
        )
    paths = sorted(path for path in Path(folder).iterdir() if not path.name.startswith("."))
    if others := [path.name for path in paths if not path.is_file()]:
        warn(f"{folder}: folders and broken links are left out: {', '.join(others)}")
    if len(others) == len(paths):
        raise ValueError(f"{folder}: there are no files in it")
    return [_item_of(path) for path in paths if path.is_file()]


def _item_of_line(table: Path, line: int, text: str | ValueError) -> Item:
    if isinstance(text, ValueError):
        return Item(None, f"line {line}", table, error=ValueError(f"{table}: line {line}: {text}"))
    return Item(text, f"line {line}", table)


def _text_of(line: Any, column: str | None, takes_objects: bool) -> str | ValueError:
    if isinstance(line, ValueError):
        return line
    member = column or (None if takes_objects else "text")
    if member and (column or not isinstance(line, str)):
        if not isinstance(line, dict) or member not in line:
            return ValueError(f"it has no member '{member}'; see column=")
        line = line[member]
    if takes_objects:
        return json.dumps(line)
    return line if isinstance(line, str) else ValueError(f"its member '{member}' is not a string")
