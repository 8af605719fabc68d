# SPDX-License-Identifier: Apache-2.0
"""Reports in the log that a call has looked for the script's arguments, which nodes do not get."""

import sys
from typing import Any

REPORT = "ambient_vcp: looked for arguments in sys.argv\n"


def install() -> None:
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack, was_read = guest.pack, False

    def noting(name: str) -> Any:
        def method(self: list[str], *args: Any) -> Any:
            nonlocal was_read
            was_read = was_read or args != (0,)  # Every parser reads the program's name.
            return getattr(list, name)(self, *args)

        return method

    def report_and_pack(result: Any) -> Any:
        if was_read:
            print(REPORT, end="", file=sys.__stderr__)
        return pack(result)

    names = "__contains__", "__getitem__", "__iter__", "__len__", "copy", "count", "index"
    sys.argv = type("list", (list,), {name: noting(name) for name in names})(sys.argv)
    guest.pack = report_and_pack
