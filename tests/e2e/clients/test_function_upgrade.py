# SPDX-License-Identifier: Apache-2.0
"""Calls submit the same tasks as in release 0.4.0, so `reuse` finds their earlier results.

The digests come from running this file in a checkout of that release. Never update one to make a
change pass: put new code for nodes into a rider of its own, which only the calls that need it get.
"""

import json
from hashlib import sha256

import httpx
import pytest

from ambient_vcp import Mesh
from harness import modules
from harness.calls.modules import users_folder

pytestmark = pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning")

STUDY = """
import dataclasses, functools, glob, math, os, random, tempfile, time
from pathlib import Path
from ambient_vcp import send

RANDOM = random.Random(1)
@dataclasses.dataclass
class Point: x: float
@functools.singledispatch
def generic(x): return x
def same(x, **more): return x
def root(x): return Point(math.sqrt(same(x)))
def read(path): return path.read_text()
def search(x): return glob.glob("*.csv"), os.path.exists(x), os.getenv(x)
def temporary(x): return tempfile.mkdtemp()
def write(x): Path("result").write_text(x)
def parse(x):
    try: return float(x)
    except ValueError: return None
def logged(x): print(time.time(), os.getpid()); os.environ["OMP_NUM_THREADS"] = "1"
def reseeded(x): RANDOM.seed(x); return RANDOM.random()
def guarded(x):
    try: return float(x)
    except Exception: return None
"""
CALLS = {
    "remote(same).submit([1, 2.5, 'a', b'b', {3}])": "253c2d384453",
    "remote(same, exact=True, env={'A': '1'}).submit((1,), large='a' * 5000)": "d5f8820cf189",
    "mesh.executor().submit(root, 2)": "5518495b5d69",
    "remote(same).submit(generic)": "e67414afd712",
    "remote(read).submit(send('a.csv'))": "614b2e071280",
    "remote(read, files=['a.csv']).submit(Path('a.csv'))": "4e833ae65a63",
    "remote(search).submit('a')": "5888fb101be6",
    "remote(temporary).submit(1)": "f0e383b240fd",
    "remote(write, out='results').submit('a')": "1c9f96b37ad9",
    "remote(parse).submit('a')": "e8d603942b41",
    "remote(logged).submit(1)": "9e7d8395582e",
    "remote(reseeded).submit(1)": "ae17c00b7937",
    "remote(guarded).submit(1)": "2644854e8ea3",
}


@pytest.fixture(scope="module")
def mesh(server, real_node):
    # No result is read, so any module serves as the interpreter.
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=modules.echo().encode()) as mesh:
        yield mesh


@pytest.mark.parametrize("call", CALLS)
def test_a_call_submits_the_task_of_the_last_release(mesh, call, tmp_path, monkeypatch):
    bodies, send = [], httpx.AsyncClient.send

    def recording(self, request, **options):
        if request.method == "POST" and "/tasks" in request.url.path:
            bodies.append(request.content)
        return send(self, request, **options)

    def remote(function, **options):
        return mesh.function(reuse=True, **options)(function)

    monkeypatch.setattr(httpx.AsyncClient, "send", recording)
    (tmp_path / "a.csv").write_text("1")
    with users_folder(tmp_path) as load:
        task = eval(call, {**vars(load(STUDY)), "mesh": mesh, "remote": remote})
    assert task.id
    body = json.loads(bodies[-1])
    if not body.get("reuse"):
        del body["tags"]  # They name the function and its job, and are no part of the computation.
    submitted = json.dumps(body, sort_keys=True)
    task.cancel()
    assert sha256(submitted.encode()).hexdigest()[:12] == CALLS[call], submitted
