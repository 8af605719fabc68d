# SPDX-License-Identifier: Apache-2.0
"""The reader's fit.py: counts the rows of data.csv, and writes a model if it may."""

import os
import sys

with open("data.csv") as table:
    rows = len(table.readlines())
print(f"alpha {sys.argv[2] if len(sys.argv) > 2 else 1}: {rows} rows")
if os.path.isdir("/out"):
    with open("/out/model.json", "w") as model:
        model.write(f'{{"rows": {rows}}}')
