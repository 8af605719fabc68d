# SPDX-License-Identifier: Apache-2.0
"""Appends what a call prints to the task's output, after the result and its marks."""

import io
import sys
from typing import Any


class Printed(io.BytesIO):
    def close(self) -> None:
        """Keeps the content even if the call closes its standard output."""


def install() -> None:
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack, print_traceback, log = guest.pack, guest._print_traceback, sys.stderr
    printed = Printed()
    sys.stdout = io.TextIOWrapper(printed, "utf-8", "surrogateescape", write_through=True)
    vars(sys)["__stdout__"] = sys.stdout

    def pack_with_text(result: Any) -> Any:
        if isinstance(sys.stdout, io.TextIOWrapper) and not sys.stdout.closed:
            sys.stdout.flush()  # The call may have wrapped the buffer again.
        return pack(result) + printed.getvalue()

    def log_text_and_traceback(*args: Any) -> None:
        if text := printed.getvalue().decode(errors="replace"):
            print(text.removesuffix("\n"), file=log)
        print_traceback(*args)

    guest.pack, guest._print_traceback = pack_with_text, log_text_and_traceback
