# SPDX-License-Identifier: Apache-2.0
"""Reads a CSV file so that no record has a say in how another is read.

Usual readers let one stray quote swallow the lines after it, and stop at one bad byte. No noise
would hide such a record. So the bytes are split into lines first, and each is read by itself.
"""

from __future__ import annotations

import codecs
import csv
import os
import re
import sys
import unicodedata
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import chain, takewhile
from pathlib import Path

from ..advice import some_of
from ..cells import number_in
from .tally import Bins, are_categories

LONGEST_LINE = 2**20  # in bytes
LONGEST_NAME = 1000  # Longer texts must match a column or a category exactly.
BYTE_ORDER_MARKS = {
    "\ufeff".encode(encoding): encoding
    for encoding in ("utf-8", "utf-32-le", "utf-32-be", "utf-16-le", "utf-16-be")
}
# With these encodings, Python would look for a byte-order mark in every line.
WITHOUT_MARK = {"utf-8-sig": "utf-8", "utf-16": "utf-16-le", "utf-32": "utf-32-le"}
OTHER_FORMATS = ".bz2 .dta .gz .json .jsonl .ods .parquet .sav .xls .xlsx .xz .zip .zst".split()
# The first bytes of gzip, ZIP, old Excel, SPSS and Parquet files. No record can change a header.
OTHER_SIGNATURES = (b"\x1f\x8b", b"PK\x03\x04", b"\xd0\xcf\x11\xe0", b"$FL2@", b"PAR1\x15")
MISSING = {"", ".", "na", "n/a", "#n/a", "#null!", "<na>", "nan", "none", "null", "\\n"}
TRUTH_VALUES = (("False", "FALSE", "false", "0", "0.0"), ("True", "TRUE", "true", "1", "1.0"))
SWAPPED_MARKS = str.maketrans(",.", ".,")
# Spreadsheets write the space and the apostrophe between thousands in several ways.
THOUSANDS_MARKS = {".": ".", ",": ",", " ": " \u00a0\u202f", "'": "'\u2019"}


@dataclass(frozen=True)
class Format:
    separator: str = ","
    decimal: str = "."
    encoding: str = "utf-8"
    thousands: str | None = None  # The empty text states that there is no such mark.

    def __post_init__(self) -> None:
        if len(self.separator) != 1 or self.separator in '"\r\n':
            raise ValueError(f"separator must be one character such as ';', not {self.separator!r}")
        if self.decimal not in (".", ","):
            raise ValueError(f"decimal must be '.' or ',', not {self.decimal!r}")
        if self.thousands not in (None, "", *THOUSANDS_MARKS):
            raise ValueError(
                f"thousands must be one of {['', *THOUSANDS_MARKS]}, not {self.thousands!r}"
            )
        if self.thousands == self.decimal:
            other = self.decimal.translate(SWAPPED_MARKS)
            raise ValueError(f"thousands={self.thousands!r} needs decimal={other!r}")
        try:
            "\n".encode(self.encoding)
        except LookupError:
            raise ValueError(f"there is no encoding {self.encoding!r}") from None


class FileTable(dict[str, list[object]]):
    """The columns of a file, whose cells were matched with categories by their text."""


class CsvFile:
    """The file at `path`. Nothing below its header raises an error."""

    def __init__(self, path: str | os.PathLike[str], format: Format) -> None:
        self.path, self.format = Path(path).expanduser(), format
        if _has_other_format(self.path):
            raise ValueError(f"{self.path} is not a CSV file; save the table as plain CSV")
        self.header: list[str] = []
        self._rows: list[list[str] | None] = []  # None stands for a bad line.
        self._bad_lines: dict[str, list[str]] = {}  # their numbers, by fault
        for number, (line, encoding) in enumerate(lines_of(self.path, format.encoding), 1):
            try:
                self._add(line, encoding)
            except ValueError as fault:
                self._bad_lines.setdefault(str(fault), []).append(str(number))
                self._rows.append(None)

    def texts(self, name: str) -> list[str | None]:
        """Returns the cells of the first column with this name, and None for each bad line."""
        place = self.header.index(name)
        return [row[place] if row else None for row in self._rows]

    def table(self, columns: Mapping[str, Bins]) -> FileTable:
        """Returns all columns, and converts those of a policy."""
        table = FileTable({name: [*self.texts(name)] for name in self.header})
        for name, bins in columns.items():
            if normalised(name) not in self.header:
                continue
            texts = self.texts(normalised(name))
            if bins and are_categories(bins):
                table[name] = [*self._categories_of(texts, list(map(str, bins)))]
            else:
                table[name] = [*map(self._value_of, texts)]
        return table

    def faults(self, columns: Mapping[str, Bins]) -> list[str]:
        """Describes the bad lines, and which of a policy's columns are ambiguous."""
        repeated = (name for name in columns if self.header.count(normalised(name)) > 1)
        return [f"{self.path} has several columns named {name!r}" for name in repeated] + [
            f"{self.path}, line {some_of(numbers)}: {fault}"
            for fault, numbers in self._bad_lines.items()
        ]

    def empty_rows_at_end(self) -> int:
        """Counts the lines of bare separators that a spreadsheet can leave below its table."""
        empty = [""] * len(self.header)
        rows = takewhile(lambda row: row == empty, reversed(self._rows))
        return len([*rows]) if len(self.header) > 1 else 0

    def _add(self, line: bytes, encoding: str) -> None:
        if not self.header:
            # The header is never a bad line, since the first record would then take its place.
            names = names_in(line.decode(encoding, "replace"), self.format.separator)
            self.header = names if any(names) else []
        elif cells := self._cells_of(line, encoding):
            if len(cells) != len(self.header):
                fault = f"the number of cells is not {len(self.header)}, as in the header"
                if not max(cells, self.header, key=len)[-1]:
                    longer = "line" if len(cells) > len(self.header) else "header"
                    fault += f"; the {longer} ends with a separator"
                raise ValueError(fault)
            self._rows.append([sys.intern(normalised(cell)) for cell in cells])

    def _cells_of(self, line: bytes, encoding: str) -> list[str]:
        if len(line) > LONGEST_LINE:
            raise ValueError(f"the line has more than {LONGEST_LINE} bytes")
        try:
            text = line.decode(encoding).strip(" \r\x1a")  # DOS ends a file with Ctrl-Z.
            separator = self.format.separator
            if '" ' not in text:
                return _split(text, separator, is_strict=True)
            # The strict reader refuses spaces after a closing quote, so it checks a copy without.
            _split(re.sub(f'" +(?={re.escape(separator)})', '"', text), separator, is_strict=True)
            return _split(text, separator, is_strict=False)
        except UnicodeError:
            raise ValueError(f"the text is not {encoding}") from None
        except csv.Error:
            raise ValueError(
                "a cell has a stray quote or a line break, or is too long; each record must be "
                "one line"
            ) from None

    def _categories_of(self, texts: list[str | None], categories: list[str]) -> Iterator[object]:
        """Compares texts and not numbers, because 0410 and 410 are different diagnoses."""
        spellings = {
            text: each for each in categories for row in TRUTH_VALUES if each in row for text in row
        }
        # pandas writes all integers of a column in this way if one is missing.
        spellings |= {f"{each}{self.format.decimal}0": each for each in categories}
        spellings |= {normalised(each): each for each in categories}
        missing, unknown = MISSING - {each.lower() for each in categories}, object()
        for text in texts:
            yield None if text is None or text.lower() in missing else spellings.get(text, unknown)

    def _value_of(self, text: str | None) -> float | str | None:
        if text is None or text.lower() in MISSING:
            return None
        text = without_thousands(text, self.format)
        swapped = text.translate(SWAPPED_MARKS) if self.format.decimal == "," else text
        if (number := number_in(swapped.replace("\N{MINUS SIGN}", "-"))) is not None:
            return number
        # Beside decimal commas, 1.234 may mean a thousand, so it must not pass for a number later.
        return text if number_in(text) is None else swapped


def without_thousands(text: str, format: Format) -> str:
    """Removes the marks from a number, but only if all of them separate groups of three digits."""
    if not format.thousands:
        return text
    mark = f"[{THOUSANDS_MARKS[format.thousands]}]"
    grouped = rf"[-+\u2212]?[1-9]\d{{0,2}}(?:{mark}\d{{3}})+(?:[{format.decimal}]\d*)?"
    return re.sub(mark, "", text) if re.fullmatch(grouped, text) else text


def _has_other_format(path: Path) -> bool:
    if path.suffix.lower() in OTHER_FORMATS:
        return True
    if not path.is_file():  # A pipe can be read only once.
        return False
    with path.open("rb") as file:
        return file.read(8).startswith(OTHER_SIGNATURES)


def csv_file(table: object, format: Format) -> CsvFile | None:
    """Reads the file if `table` is a path, and returns None for a table in memory."""
    if isinstance(table, str | os.PathLike):
        return CsvFile(table, format)
    if not hasattr(table, "keys"):
        raise TypeError("the table must be a CSV file's path, a DataFrame or a dict of columns")
    if format != Format():
        raise TypeError("separator, decimal, thousands and encoding apply only to a CSV file")
    return None


def normalised(text: str) -> str:
    """Makes texts equal that look equal. Some systems save an accent apart from its letter."""
    text = text.strip()
    # The time grows with the square of a run of accents, and a long delay would reveal a record.
    return unicodedata.normalize("NFC", text) if len(text) <= LONGEST_NAME else text


def names_in(header: str, separator: str) -> list[str]:
    try:
        return list(map(normalised, _split(header.strip(" \r"), separator, is_strict=False)))
    except csv.Error:
        return [header]


def _split(line: str, separator: str, is_strict: bool) -> list[str]:
    return next(csv.reader([line], delimiter=separator, skipinitialspace=True, strict=is_strict))


def lines_of(path: Path, encoding: str) -> Iterator[tuple[bytes, str]]:
    """Yields each line with its encoding, which a byte-order mark before the header overrides.
    Lines end as the header does, so that a stray carriage return cannot make two records of one."""
    with path.open("rb") as file:
        start, rest = file.read(LONGEST_LINE), b""
        mark = next(filter(start.startswith, BYTE_ORDER_MARKS), b"")
        name = codecs.lookup(encoding).name
        encoding = BYTE_ORDER_MARKS.get(mark) or WITHOUT_MARK.get(name, name)
        is_macintosh = re.match(r"[^\r\n]*\r+(?![\r\n])", start.decode(encoding, "replace"))
        end = ("\r" if is_macintosh else "\n").encode(encoding)
        for chunk in chain([start.removeprefix(mark)], iter(lambda: file.read(LONGEST_LINE), b"")):
            *lines, rest = (rest + chunk).split(end)
            yield from ((line, encoding) for line in lines)
            rest = rest[-2 * LONGEST_LINE :]  # A huge line stays too long, but cannot fill memory.
        yield rest, encoding
