# SPDX-License-Identifier: Apache-2.0
"""Puts marks around the result, because a call can write to the same standard output."""

import sys

MARK = b"\t\r \t\t\r  \t\n"  # JSON ignores it, and no result contains it.


def install() -> None:
    guest = sys.modules["ambient_vcp.guest"]
    pack = guest.pack
    # The real stream must stay alive, or it would close the output.
    vars(guest).update(pack=lambda result: MARK + pack(result) + MARK, _stdout=sys.__stdout__)
    vars(sys)["__stdout__"] = sys.stdout
