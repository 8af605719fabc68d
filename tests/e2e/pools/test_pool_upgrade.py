# SPDX-License-Identifier: Apache-2.0
"""With `reuse` or in a set, pools, joblib and the executor submit the tasks of release 0.5.0.

The digests come from running this file with the package of that release. Never update one to make
a change pass, because `reuse` would then miss the results that users have.
"""

import json
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import Any

import httpx
import pytest

from ambient_vcp import ApiError, Mesh, Pool
from harness import modules
from harness.calls.joblib_package import import_joblib
from harness.calls.modules import users_folder

pytestmark = pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning")

STUDY = """
import dataclasses, datetime, enum, random, signal, subprocess
from functools import partial
from ambient_vcp import send

SCALE, ROWS, TABLE, DATA = 2, [[1], [2]], list(range(3000)), send("a.csv")
class Unit(enum.Enum): METRE = 1
@dataclasses.dataclass
class Point:
    x: float
    def moved(self, by): return self.x + by * SCALE
MIXED = {"day": datetime.date(2020, 1, 1), "chance": random.Random(1), "unit": Unit.METRE,
         "point": Point(1), "helper": lambda: ROWS, "nan": float("nan")}
def scaled(x, by=1): return x * by * SCALE
def look_up(x): return TABLE[0], ROWS, MIXED
def read(x): return DATA.read_text()
def prepare(rows):
    global SCALE
    SCALE = len(rows)
def guarded(x):
    try: signal.alarm(1); print(subprocess.run(x))
    except Exception as error: return error
"""
IN_A_SET = {"reuse": None, "set_id": "0194f3a2-7c00-7000-8b7c-5e5482f13759"}
CALLS = {
    "pool().apply(scaled, [1], {'by': 2})": "87b7d67ee91c",
    "pool().map(scaled, [1])": "d8127b0f2b09",
    "pool(seed=42).starmap(scaled, [(1, 2), (3, 4)], 2)": "1e8d42e48701",
    "pool().map(partial(scaled, by=[1]), [1, 2], 2)": "5cff4b25a5ba",
    "pool().map(Point(1).moved, [1])": "a84add671804",
    "pool().imap(look_up, [1]).next()": "ae89e93a43e7",
    "pool().imap_unordered(look_up, ROWS, 2).next()": "95671058f8c6",
    "pool().map(look_up, [(scaled, Point(2), [0.5] * 3000)])": "405e2f1f6dfb",
    "pool().map_async(look_up, [(scaled, Point(2), [0.5] * 3000)]).get()": "405e2f1f6dfb",
    "pool(2, prepare, [ROWS]).map(scaled, [1])": "bcab0a017078",
    "pool(out='results').map(read, [1])": "3c71f9f20dbb",
    "pool().map(guarded, ['ls'])": "307711de934d",
    "pool().map(subprocess.run, ['ls'])": "e1ff232166e3",
    "pool(**IN_A_SET).map(guarded, [ROWS])": "c5986adc9e6a",
    "executor(**IN_A_SET).submit(guarded, 1)": "a28dc3278ddf",
    "loop()([delayed(look_up)(1)])": "ae89e93a43e7",
    "loop(1)([delayed(Point(1).moved)(ROWS)])": "862f8dc4abf9",
    "loop(initializer=prepare, initargs=[TABLE])([delayed(guarded)(1)])": "fb9cbfb09592",
    "executor().submit(guarded, 'ls').result()": "7bb0383fe2f3",
    "next(executor(seed=42).map(look_up, [signal.alarm]))": "5d6844ebb5fd",
}


@pytest.fixture(scope="module")
def mesh(server: Any, real_node: Any) -> Iterator[Mesh]:
    # No result matters, so any module serves as the interpreter.
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=modules.echo().encode()) as mesh:
        yield mesh


@pytest.mark.parametrize("call", CALLS)
def test_a_reusable_call_submits_the_task_of_release_0_5_0(
    mesh: Mesh, call: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    bodies, send = [], httpx.AsyncClient.send

    def recording(self: Any, request: httpx.Request, **options: Any) -> Any:
        if request.url.path.endswith("/tasks/batch"):
            bodies.append(json.loads(request.content))
        return send(self, request, **options)

    joblib = import_joblib(monkeypatch)
    names = {
        "pool": partial(Pool, mesh=mesh, reuse=True),
        "executor": partial(mesh.executor, reuse=True),
        "loop": partial(joblib.Parallel, backend="vcp", mesh=mesh, reuse=True),
        "delayed": joblib.delayed,
        "IN_A_SET": IN_A_SET,
    }
    monkeypatch.setattr(httpx.AsyncClient, "send", recording)
    (tmp_path / "a.csv").write_text("1")
    # The echo is no valid result, and the set does not exist.
    with users_folder(tmp_path) as load, suppress(ValueError, ApiError):
        eval(call, vars(load(STUDY)) | names)
    digest = sha256(json.dumps(bodies, sort_keys=True).encode()).hexdigest()[:12]
    assert (len(bodies), digest) == (1, CALLS[call])
