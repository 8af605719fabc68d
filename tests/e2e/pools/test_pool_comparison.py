# SPDX-License-Identifier: Apache-2.0
"""Generated scripts print the same on the mesh as with multiprocessing, concurrent.futures and
joblib. A failure shows the seed, and its script stays in the test's folder."""

import random
from pathlib import Path
from typing import Any

import pytest

from harness.calls.scripts import run_script

START = """
import concurrent.futures, dataclasses, multiprocessing, sys
from functools import partial
import ambient_vcp, joblib

if sys.argv[1] == "mesh":
    Pool = partial(ambient_vcp.Pool, stdout=True)
    Executor = partial(ambient_vcp.Mesh().executor, stdout=True, exact=True)
    Parallel = partial(joblib.Parallel, 2, backend="vcp", stdout=True)
    REUSE = {"reuse": True, "seed": 0}
else:
    forking = multiprocessing.get_context("fork")
    Pool, REUSE = forking.Pool, {}
    Executor = partial(concurrent.futures.ProcessPoolExecutor, mp_context=forking)
    Parallel = partial(joblib.Parallel, 2, backend=forking)

scale, offset, settings, table = 1, 0, {"steps": [1]}, list(range(2100))
class Odd(ValueError): pass
@dataclasses.dataclass
class Model:
    weight: int
    bias = 0
    def predict(self, x): return Model(x * self.weight * scale + self.bias)
def make_counter():
    total = 0
    def add(n):
        nonlocal total
        total += n
    return add, lambda: total
add, read_total = make_counter()
model = Model(2)

def prepare(n):
    global offset
    offset = n
def scaled(x, by=1): return x * by * scale + offset
def everything(x): return model.predict(x), settings, (table[0], read_total())
def compose(function, given): return function(given.predict(1).weight)
def printing(x): sys.stdout.write(f"row,{x},{scale},é\\t\\x07\\n"); sys.stdout.flush()
def failing(x):
    if x == 3: raise Odd(x, scale)
    return x
def catching(x):
    try: return [failing(x), {}[x] if x % 2 else 1 / x]
    except Exception as error: return {"error": error}

def outcome(read):
    try: return read()
    except Odd as error: return "raised", error
later, pools = [], []
"""
END = """
found = [outcome(read) for read in later]
for pool in pools:
    pool.close()
    pool.join()
for each in enumerate(found): print(each)
"""
CHANGES = ["scale = {}", "settings['steps'].append({})", "table[0] = {}", "model.weight = {}",
           "Model.bias = {}", "add({})"]
FUNCTIONS = ["scaled", "everything", "everything", "printing", "partial(scaled, by=3)",
             "Model(5).predict"]
# Each starts calls, and gives a function that reads their results.
POOL_USES = [
    "pool.map_async({f}, {items}, {size}).get",
    "pool.map_async({f}, {items}).get",
    "pool.starmap_async({f}, zip({items})).get",
    "partial(list, pool.imap({f}, {items}, {size}))",
    "partial(sorted, pool.imap_unordered({f}, {items}, {size}), key=repr)",
    "pool.starmap_async(compose, [(everything, Model(n)) for n in {items}]).get",
    "pool.apply_async({f}, [{size}]).get",
]
EXECUTOR_USES = ["partial(list, executor.map({f}, {items}))", "executor.submit({f}, {size}).result"]
LOOP_USE = "[outcome(lambda: Parallel(batch_size={size})(map(joblib.delayed({f}), {items})))].pop"


def generate_use(chance: random.Random, kind: str) -> str:
    # The executor has its own class for failures.
    functions = FUNCTIONS if kind == "executor" else [*FUNCTIONS, "failing", "catching"]
    items = chance.choice(["{}", "iter({})"]).format(chance.sample(range(7), chance.randrange(7)))
    if kind == "pool":
        options = chance.choice(["", ", prepare, [7]"]) + chance.choice(["", ", **REUSE"])
        start, use = f"pools.append(pool := Pool(2{options}))", chance.choice(POOL_USES)
    elif kind == "executor":
        start, use = "executor = Executor(max_workers=2)", chance.choice(EXECUTOR_USES)
    else:
        start, use = "", LOOP_USE
    use = use.format(f=chance.choice(functions), items=items, size=chance.randint(1, 3))
    changes = [it.format(chance.randrange(100)) for it in chance.sample(CHANGES, 3)]
    return "\n".join([start, f"later.append({use})", *changes, ""])


@pytest.mark.parametrize("kind, seed", [("pool", 1), ("pool", 2), ("executor", 3), ("joblib", 4)])
def test_a_generated_script_prints_what_it_prints_with_local_workers(
    server: Any, real_node: Any, tmp_path: Path, kind: str, seed: int
) -> None:
    chance = random.Random(seed)
    script = START + "".join(generate_use(chance, kind) for _ in range(16)) + END
    local, remote = (run_script(server, tmp_path, script, it) for it in ("local", "mesh"))
    assert len(local.stdout.splitlines()) >= 16
    assert sorted(remote.stdout.splitlines()) == sorted(local.stdout.splitlines())
    assert "MeshWarning" not in remote.stderr and "never read" not in remote.stderr
