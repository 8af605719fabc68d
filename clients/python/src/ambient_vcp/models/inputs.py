# SPDX-License-Identifier: Apache-2.0
"""The items that a model is run on."""

from __future__ import annotations

import csv
import errno
import io
import json
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..tasks.arguments import names_a_file
from ..tasks.files import LocalPath
from ..tasks.submission import Input, read_input

Items = LocalPath | Iterable[Input]
SEPARATOR_LINE = re.compile(r"(?:sep|SEP)=(.)(?=[\r\n])")  # Excel allows it above the header.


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
        return self.source.stat().st_size if isinstance(self.source, Path) else len(self.source)

    def label(self, index: int) -> str:
        return f"item {index}: {self.name}" if self.name else f"item {index}"


def read_items(given: Items, column: str | None, takes_objects: bool = False) -> list[Item]:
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
        return [_item_of(each) for each in given]
    path = Path(given)
    if not is_file:
        return _items_of_folder(given)
    if path.suffix.lower() in (".jsonl", ".ndjson"):
        return _items_of_lines(path, column, takes_objects)
    if path.suffix.lower() in (".csv", ".tsv") or column is not None:
        return _items_of_table(path, column)
    return [_item_of(path)]


def convert(items: list[Item], change: Callable[[Item], Any], keeps_errors: bool) -> None:
    """Replaces the source of each item. Raises the first error, unless the items keep theirs."""
    for item in items:
        try:
            item.source = None if item.error else change(item)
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


def json_lines(path: LocalPath) -> Iterator[tuple[int, Any]]:
    """Yields the number and the value of each line that is not blank, or a ValueError."""
    data = Path(path).read_bytes()
    if not data.strip():
        raise ValueError(f"{path}: it has no lines")
    if _encoding_of(data) == "utf-16":
        data = data.decode("utf-16").encode()
    for number, line in enumerate(data.split(b"\n"), 1):
        try:
            if line.strip():
                yield number, json.loads(line.decode("utf-8-sig"))
        except (ValueError, RecursionError) as error:
            yield number, ValueError(f"it is not JSON: {error}")


def _encoding_of(data: bytes) -> str:
    return "utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig"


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


def _items_of_lines(path: Path, column: str | None, takes_objects: bool) -> list[Item]:
    member = column or (None if takes_objects else "text")

    def text_of(line: Any) -> str:
        if isinstance(line, ValueError):
            raise line
        if member and (column or not isinstance(line, str)):
            if not isinstance(line, dict) or member not in line:
                raise ValueError(f"it has no member '{member}'; see column=")
            line = line[member]
        if not takes_objects and not isinstance(line, str):
            raise ValueError(f"its member '{member}' is not a string")
        return json.dumps(line) if takes_objects else str(line)

    items = []
    for number, line in json_lines(path):
        items.append(Item(None, f"line {number}", path))
        try:
            items[-1].source = text_of(line)
        except ValueError as error:
            items[-1].error = ValueError(f"{path}: line {number}: {error}")
    return items


def _separator_of(text: str) -> str:
    outside_quotes = "".join(text.partition("\n")[0].split('"')[::2])
    return max(",;\t", key=outside_quotes.count)


def _rows(text: str, separator: str, has_quoting: bool = True) -> dict[int, list[str]]:
    """Returns the cells of each row, by the line on which it begins."""
    csv.field_size_limit(max(csv.field_size_limit(), len(text)))
    if declared := SEPARATOR_LINE.match(text):
        text, separator = text[declared.end() :], declared[1]
    lines = io.StringIO(text.rstrip("\r\n"), newline="\n" if "\n" in text else "")
    quote = '"' if has_quoting else None
    reader = csv.reader(lines, delimiter=separator, quotechar=quote, strict=True)
    rows: dict[int, list[str]] = {}
    line = 1
    try:
        for row in reader:
            # In a single column, a blank line is an empty cell.
            if row or len(next(iter(rows.values()), ())) == 1:
                rows[line] = row or [""]
            line = reader.line_num + 1
    except csv.Error as error:
        advice = "put a cell with quotes or line breaks in quotes, and double those inside it"
        raise ValueError(f"line {line}: {error}; {advice}") from None
    return rows


def _rows_of_tsv(text: str, path: Path) -> dict[int, list[str]]:
    """Some programs that write TSV quote cells as in CSV, and others never do."""
    try:
        rows = _rows(text, "\t")
    except ValueError:
        rows = _rows(text, "\t", has_quoting=False)
        warn(f"{path}: its quotes do not enclose cells, so they are kept as text")
    for line, row in rows.items():
        if any("\n" in cell and ("\t" in cell or len(row) == 1) for cell in row):
            warn(
                f"{path}: line {line}: quotes join several lines into one cell; if these are "
                "rows of their own, save the table as CSV or JSON Lines"
            )
            break
    return rows


def _items_of_table(path: Path, column: str | None) -> list[Item]:
    data = path.read_bytes()
    try:
        text = data.decode(_encoding_of(data))
        is_tsv = path.suffix.lower() == ".tsv"
        rows = _rows_of_tsv(text, path) if is_tsv else _rows(text, _separator_of(text))
    except UnicodeError:
        raise ValueError(f'{path} is not UTF-8; save the table as "CSV UTF-8"') from None
    except ValueError as error:
        raise ValueError(f"{path}: {error}") from None
    if len(rows) < 2:
        raise ValueError(f"{path}: has no rows below the header")
    names = [name.strip() for name in rows.pop(min(rows))]
    if column is None and len(names) == 1:
        column = names[0]
        if column.lower() not in ("text", "path"):
            warn(f"{path}: the first row, {column!r}, is the header; column= confirms that")
    if column is None or names.count(column) != 1:
        flaw = "needs column=" if column is None else f"has no column '{column}', or several"
        raise ValueError(f"{path} {flaw}; its columns are {', '.join(map(repr, names))}")

    def item_of(line: int, row: list[str]) -> Item:
        if len(row) == len(names):
            return Item(row[names.index(column)], f"line {line}", path)
        counts = f"has {len(row)} cells, and the first row has {len(names)}"
        return Item(None, f"line {line}", path, error=ValueError(f"{path}: line {line}: {counts}"))

    return [item_of(line, row) for line, row in rows.items()]
