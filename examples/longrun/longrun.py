# SPDX-License-Identifier: Apache-2.0
"""The same in Python: estimates pi in segments, each of which may run on another machine.

    vcp submit python.wasm --file longrun.py --segments 40 -- longrun.py 200
"""

import json
import random
import sys
from pathlib import Path

NEXT_SEGMENT = 75
ROUNDS_IN_SEGMENT = 10
POINTS_IN_ROUND = 100_000

rounds = int(sys.argv[1])
saved = Path("/state/run.json")
state = json.loads(saved.read_text()) if saved.exists() else {"rounds": 0, "hits": 0}
chance = random.Random(state["rounds"])  # Every replica of a segment draws the same numbers.

for _ in range(min(ROUNDS_IN_SEGMENT, rounds - state["rounds"])):
    state["hits"] += sum(chance.random() ** 2 + chance.random() ** 2 < 1
                         for _ in range(POINTS_IN_ROUND))
    state["rounds"] += 1

if state["rounds"] < rounds:
    saved.write_text(json.dumps(state))
    Path("/state/progress").write_text(f"{state['rounds']} of {rounds} rounds\n")
    sys.exit(NEXT_SEGMENT)
print(4 * state["hits"] / (rounds * POINTS_IN_ROUND))
