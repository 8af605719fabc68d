# SPDX-License-Identifier: Apache-2.0
"""Checks a table at its site, before an answer spends privacy on it.

A file's format is guessed only here. In an answer, one record could tip the guess, and so change
how all others are read.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sized
from dataclasses import replace
from itertools import chain, islice

import numpy

from ..advice import some_of
from ..tensors import Array
from .csv_files import CsvFile, Format, csv_file, lines_of, names_in, normalised, without_thousands
from .tables import MANY_MISSING, Table, cells_of, describe_absence, values_of
from .tally import LARGEST_VALUE, Bins, are_categories

SEPARATORS = ",;\t|"
TITLE_LINES = 20  # The header is looked for in this many lines.
FRACTION = re.compile(r"[-+]?\d*([.,])\d+(?:[eE][-+]?\d+)?")
THOUSANDS = re.compile(r"[-+]?[1-9]\d{0,2}[.,]\d{3}")  # This could be a fraction or an integer.
DOTTED_NUMBER = re.compile(r"[-+\u2212]?\d*(?:\.\d+)+(?:,\d*|[eE][-+]?\d+)?")


def check_table(table: Table, columns: Mapping[str, Bins], format: Format) -> Iterator[str]:
    """Yields a sentence for each problem with a policy's `columns`."""
    if file := csv_file(table, format):
        yield from _check_file(file, columns)
        return
    for name, bins in columns.items():
        yield from _check_column(table, name, bins)
    present = (table[name] for name in columns if name in table)
    if len({len(column) for column in present if isinstance(column, Sized)}) > 1:
        yield "the columns differ in length; leave missing values in place"


def _check_file(file: CsvFile, columns: Mapping[str, Bins]) -> Iterator[str]:
    given, encoding = file.format, _likely_encoding(file)
    titles, separator = _likely_header(file, encoding, columns)
    if (likely := replace(given, separator=separator, encoding=encoding)) != given:
        file = CsvFile(file.path, likely)
    file.format = likely = replace(likely, decimal=_likely_decimal(file, columns))
    if changes := sorted(vars(likely).items() - vars(given).items()):
        arguments = ", ".join(f"{name}={value!r}" for name, value in changes)
        yield f"{file.path} seems to need {arguments}"
    if _starts_with_open_quote(file):
        yield f"{file.path}, line 1: a quote is not closed; the header must be a single line"
        return
    if titles:
        yield f"the header of {file.path} seems to be line {titles + 1}; remove the lines above it"
        return
    yield from file.faults(columns)
    if empty := file.empty_rows_at_end():
        yield f"{file.path} ends with rows of bare separators, which add {empty} to its records"
    yield from _check_dots(file, columns)
    table = file.table(columns)
    for name, bins in columns.items():
        texts = file.texts(normalised(name)) if normalised(name) in file.header else None
        yield from _check_column(table, name, bins, texts)


def _check_dots(file: CsvFile, columns: Mapping[str, Bins]) -> Iterator[str]:
    """Spreadsheets write semicolons where the decimal mark is a comma, and 1.721 is then 1721."""
    if file.format.separator != ";" or file.format.thousands is not None:
        return
    grouping, doubtful = Format(decimal=",", thousands="."), []
    for name, bins in columns.items():
        if are_categories(bins) or normalised(name) not in file.header:
            continue
        texts = file.texts(normalised(name))
        dotted = [text for text in texts if text and DOTTED_NUMBER.fullmatch(text)]
        if dotted and all(without_thousands(text, grouping) != text for text in dotted):
            doubtful.append(f"{name!r} ({dotted[0]:.40})")
    if doubtful:
        yield (
            f"the dots in {', '.join(doubtful)} could all separate thousands. If they do, pass "
            "decimal=',', thousands='.'; if they are decimal points, pass thousands=''"
        )


def _starts_with_open_quote(file: CsvFile) -> bool:
    """Finds a heading that was wrapped in a spreadsheet. Its quote swallows a further separator."""
    line, encoding = next(lines_of(file.path, file.format.encoding))
    text, separator = line.decode(encoding, "replace").strip(), file.format.separator
    return '"' in text and names_in(f"{text}{separator}end", separator)[-1] != "end"


def _likely_encoding(file: CsvFile) -> str:
    given, lines = file.format.encoding, lines_of(file.path, file.format.encoding)
    header, used = next(lines)
    # Only UTF-16 and UTF-32 put zero bytes into a header.
    if used.startswith(("utf-16", "utf-32")):
        return given if b"\0" in header or not header else "utf-8"
    if b"\0" in header:
        return json.detect_encoding(header)
    votes = sum(
        1 if line.decode(errors="ignore").encode() == line else -1
        for line, _ in chain([(header, used)], lines)
        if not line.isascii()
    )
    if used == "utf-8":
        return "windows-1252" if votes < 0 else given
    return "utf-8" if votes > 0 else given


def _likely_header(file: CsvFile, encoding: str, columns: Mapping[str, Bins]) -> tuple[int, str]:
    """Finds the line and the separator that give most of the policy's columns. Returns the number
    of lines above it, or 0 if these are blank, and that separator."""
    first = islice(lines_of(file.path, encoding), TITLE_LINES)
    lines = [line.decode(used, "replace") for line, used in first]
    wanted = {normalised(name).casefold() for name in columns}
    separators = file.format.separator + SEPARATORS  # The first one wins a tie.
    place, separator = max(
        ((place, each) for each in separators for place in range(len(lines))),
        key=lambda choice: len(wanted & {*names_in(lines[choice[0]].casefold(), choice[1])}),
    )
    has_title = any(any(names_in(line, separator)) for line in lines[:place])
    return place if has_title else 0, separator


def _likely_decimal(file: CsvFile, columns: Mapping[str, Bins]) -> str:
    numeric = {name.casefold() for name, bins in columns.items() if not are_categories(bins)}
    marks = [
        found[1]
        for name in file.header
        if name.casefold() in numeric
        for text in file.texts(name)
        if text and (found := FRACTION.fullmatch(text)) and not THOUSANDS.fullmatch(text)
    ]
    choices = (file.format.decimal + ".,").replace(file.format.thousands or "", "")
    return max(choices, key=marks.count)


def _check_column(
    table: Table, name: str, bins: Bins, texts: list[str | None] | None = None
) -> Iterator[str]:
    """`texts` are the column's cells as a file spells them."""
    if name not in table:
        yield f"the column {name!r} cannot be read: {describe_absence(table, name)}"
    elif not isinstance(table[name], Sized):  # Reading a generator would leave nothing to answer.
        yield f"the column {name!r} cannot be checked; make it a list"
    elif not (values := values_of(table[name], name, bins)).size:
        yield f"the column {name!r} has no values"
    else:
        cells, whole = texts or cells_of(table[name]), f"of {values.size} values of {name!r}"
        if (missing := numpy.isnan(values).sum()) > MANY_MISSING * values.size:
            yield f"{missing} {whole} are missing"
        for fault, has_it in _faults_of(values, bins):
            if has_it.any():
                examples = dict.fromkeys(f"{cells[at]!r:.40}" for at in numpy.flatnonzero(has_it))
                yield f"{has_it.sum()} {whole} {fault}: {some_of(list(examples))}"


def _faults_of(values: Array, bins: Bins) -> Iterator[tuple[str, Array]]:
    is_unusable = numpy.abs(values) >= LARGEST_VALUE
    yield "cannot be read as numbers", is_unusable
    if bins and are_categories(bins):
        yield f"match none of the categories {bins}", values == len(bins)
    elif bins:
        low, high = float(bins[0]), float(bins[-1])
        is_outside = ((values < low) | (values > high)) & ~is_unusable
        yield f"lie outside the edges {low:g} and {high:g}", is_outside
