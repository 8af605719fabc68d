# SPDX-License-Identifier: Apache-2.0
"""Reads a column of texts from a table in CSV or TSV, and the values of JSON Lines."""

from __future__ import annotations

import csv
import io
import json
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..tasks.files import LocalPath

SEPARATOR_LINE = re.compile(r"(?:sep|SEP)=(.)(?=[\r\n])")  # Excel allows it above the header.
ENCODING_ADVICE = 'save the table as "CSV UTF-8", or name its encoding: encoding="windows-1252"'
# The module csv refuses a carriage return in a cell without quotes, so it sees this character
# instead, which no decoded text contains.
HIDDEN_RETURN = "\ud800"


def json_lines(path: LocalPath, encoding: str | None = None) -> Iterator[tuple[int, Any]]:
    """Yields the number and the value of each line that is not blank, or a ValueError."""
    data = Path(path).read_bytes()
    if not data.strip():
        raise ValueError(f"{path}: it has no lines")
    if (encoding := _encoding_of(path, data, encoding)) != "utf-8-sig":
        data = data.decode(encoding).encode()

    def members(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        if len(unique := dict(pairs)) < len(pairs):
            warn(f"{path}: a line has duplicate members, of which only the last is used")
        return unique

    decoder = json.JSONDecoder(object_pairs_hook=members)
    for number, line in enumerate(data.split(b"\n"), 1):
        try:
            if line.strip():
                yield number, decoder.decode(line.decode("utf-8-sig"))
        except UnicodeError:
            yield number, ValueError("it is not JSON: it is not UTF-8; see encoding=")
        except (ValueError, RecursionError) as error:
            yield number, ValueError(f"it is not JSON: {error}")


def column_cells(path: Path, column: str | None, encoding: str | None) -> Iterator[tuple[int, Any]]:
    """Yields the line on which each row begins, and its cell or a ValueError."""
    data = path.read_bytes()
    try:
        text = data.decode(_encoding_of(path, data, encoding))
        rows = _rows_of_tsv(text, path) if path.suffix.lower() == ".tsv" else _rows(text)
    except UnicodeError:
        raise ValueError(f"{path} is not {encoding or 'UTF-8'}; {ENCODING_ADVICE}") from None
    except ValueError as error:
        raise ValueError(f"{path}: {error}") from None
    if len(rows) < 2:
        raise ValueError(f"{path}: has no rows below the header")
    names = [name.strip() for name in rows.pop(min(rows))]
    # Spreadsheets save empty columns after the last one that has a name.
    width = 1 + max((at for at, name in enumerate(names) if name or name == column), default=0)
    index = _index_of(column, names[:width], path)
    for line, row in rows.items():
        counts = f"has {len(row)} cells, and the first row has {width}"
        has_surplus = any(row[width:])
        if has_surplus and len(row) == len(names):
            warn(f"{path}: line {line}: {counts}; a cell with a separator needs quotes")
        fits = len(row) == len(names) or (width <= len(row) < len(names) and not has_surplus)
        yield line, row[index] if fits else ValueError(counts)


def _index_of(column: str | None, names: list[str], path: Path) -> int:
    if column is None and len(names) == 1:
        column = names[0]
        if column.lower() not in ("text", "path"):
            warn(f"{path}: the first row, {column!r}, is the header; column= confirms that")
    if column is None or names.count(column) != 1:
        flaw = "needs column=" if column is None else f"has no column '{column}', or several"
        raise ValueError(f"{path} {flaw}; its columns are {', '.join(map(repr, names))}")
    return names.index(column)


def _encoding_of(path: LocalPath, data: bytes, given: str | None) -> str:
    """A byte-order mark overrides the given encoding. UTF-16 without one shows by a zero byte."""
    evident = json.detect_encoding(data)
    if evident != "utf-8":
        return evident
    with suppress(UnicodeError):
        if given and not data.isascii() and data.decode() != data.decode(given):
            warn(f"{path} looks like UTF-8, which {given} garbles; leave out encoding=")
    return given or "utf-8-sig"


def _rows(text: str, separator: str = "", has_quoting: bool = True) -> dict[int, list[str]]:
    """Returns the cells of each row, by the line on which it begins."""
    csv.field_size_limit(max(csv.field_size_limit(), len(text)))
    line_end = "\n" if "\n" in text else "\r"
    if declared := SEPARATOR_LINE.match(text):
        text, separator = text[declared.end() :], declared[1]
    elif not separator:
        header = text.partition(line_end)[0]
        separator = max(",;\t", key="".join(header.split('"')[::2]).count)
    text = text.rstrip("\r\n")
    if line_end == "\n":
        text = re.sub(r"\r+(\n)?", lambda it: it[0] if it[1] else HIDDEN_RETURN * len(it[0]), text)
    lines = io.StringIO(text, newline="\n" if line_end == "\n" else "")
    quote = '"' if has_quoting else None
    reader = csv.reader(lines, delimiter=separator, quotechar=quote, strict=True)
    rows: dict[int, list[str]] = {}
    line = 1
    try:
        for row in reader:
            header_cells = next(iter(rows.values()), None)
            # Above the header, empty rows are skipped. In a single column, they are empty cells.
            if (row or len(header_cells) == 1) if header_cells else "".join(row).strip():
                rows[line] = [cell.replace(HIDDEN_RETURN, "\r") for cell in row] or [""]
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
