# SPDX-License-Identifier: Apache-2.0
"""Small tables for notebooks. Users' text is escaped."""

from __future__ import annotations

import html
from abc import ABC, abstractmethod
from collections.abc import Iterable

SHOWN = 50  # rows


class Row(ABC):
    """An object that notebooks show as a row with a header."""

    @abstractmethod
    def cells(self) -> dict[str, object]:
        """Returns the row's values by column."""

    def _repr_html_(self) -> str:
        return _table([self])


class Table[R: Row](list[R]):
    """A list that a notebook shows as a table."""

    def _repr_html_(self) -> str:
        more = f"<p>and {len(self) - SHOWN} more</p>" if len(self) > SHOWN else ""
        return _table(self[:SHOWN]) + more if self else "<p>none</p>"


def _table(rows: Iterable[Row]) -> str:
    cells = [row.cells() for row in rows]
    heads = "".join(f"<th>{html.escape(name)}</th>" for name in cells[0])
    lines = "".join(
        "<tr>" + "".join(f"<td>{_text(value)}</td>" for value in row.values()) + "</tr>"
        for row in cells
    )
    return f"<table><tr>{heads}</tr>{lines}</table>"


def _text(value: object) -> str:
    return "" if value is None else html.escape(str(value)).replace("\n", "<br>")
