# SPDX-License-Identifier: Apache-2.0
"""Progress bars for many tasks."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Sized

from tqdm.auto import tqdm


class Progress:
    """A progress bar. By default, shown only on terminals and in notebooks."""

    def __init__(self, total: int | None, wanted: bool | None) -> None:
        if wanted is None:
            wanted = sys.stderr.isatty() or "ipykernel" in sys.modules
        # Even a disabled bar makes a semaphore, for which Python 3.14 starts a further process.
        self._bar = tqdm(total=total, unit=" tasks") if wanted else None

    def count(self, task: object) -> None:
        """Counts another finished task."""
        if self._bar is not None:
            self._bar.update()

    def annotate(self, text: str) -> None:
        """Shows a text after the bar."""
        if self._bar is not None:
            self._bar.set_postfix_str(text, refresh=False)

    def close(self) -> None:
        if self._bar is not None:
            self._bar.close()


def length(together: Iterable[object]) -> int | None:
    """Returns the length of the shortest sized iterable, or None if none has a length."""
    return min((len(each) for each in together if isinstance(each, Sized)), default=None)
