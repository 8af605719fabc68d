# SPDX-License-Identifier: Apache-2.0
"""Prints receipts.json, with one line for each base and each vector."""

import json
from typing import Any

from alterations import all_vectors
from bases import BASES


def compact(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"))


if __name__ == "__main__":
    bases = ",\n".join(f"{compact(name)}:{compact(case)}" for name, case in BASES.items())
    vectors = ",\n".join(map(compact, all_vectors()))
    print(f'{{"bases":{{\n{bases}\n}},"vectors":[\n{vectors}\n]}}')
