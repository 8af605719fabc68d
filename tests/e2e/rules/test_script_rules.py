# SPDX-License-Identifier: Apache-2.0
"""The search of a sweep's script for its modules and for readings of the clock."""

import json
from pathlib import Path

import pytest
from both_clients import Client, write

from ambient_vcp import Mesh
from harness import modules

BESIDE = {"helper.py": "ONE = 1", "lab/__init__.py": "#", "lab/units.py": "from .three import X",
          "lab/three.py": "X = 3"}
LAB = ["lab/__init__.py", "lab/units.py", "lab/three.py"]

# a script, the files of BESIDE that are sent with it
IMPORTS = [
    ("import os, helper as h", ["helper.py"]),
    ("\ufefffrom helper import *\r\n", ["helper.py"]),
    ("from lab import (\n  units as u,\n)", LAB),
    ("import lab.units", LAB),
    ("import lab", ["lab/__init__.py"]),
    ("x = 1; import helper", ["helper.py"]),
    ("import helper\ndef first[T](all: list[T]):\n  print(f'{all['a']}')", ["helper.py"]),
    ("\"\"\"\nimport helper\n\"\"\"  # import helper", []),
    ("try: x = 1; import helper\nexcept ImportError: pass", []),
    ("def unused():\n  import helper", []),
    ("from . import helper", []),
]

# a module that the script imports, whether it reads the clock or the process id
CLOCKS = [
    ("import random, time\nrandom.seed(time.time())", True),
    ("from time import time\ndef elapsed(): return time()", True),
    ("from datetime import datetime as dt\nDAY = dt.now().day", True),
    ("import os\nSEED = f'run-{1}-{os.getpid()}'", True),
    ("def timeit(clock): return f'{clock.now} is not time.time'", False),
    ("from time import *\nSEED = time()", True),
    ("from time import *\nfrom os import getpid\nsleep(0)", False),
    ("import os.path\nif True:\n    SEED = os.getpid()", True),
    ("def run():\n    import time as t\n    clock = t.perf_counter_ns", True),
    ("import time\nDAY = time.strftime('%d, %m'.format(1, 2))", True),
    ("import time\nDAY = time.strftime('%d', time.gmtime((0)))", False),
    ("def day():\n    import numpy as np\n    return np.datetime64('today')", True),
    ("import datetime\ndef step(simulation): return simulation.now", False),
    ("import time\nDAY = time.gmtime ()", True),
    ("def me():\n    import multiprocessing.process as p\n    return p.current_process()", True),
    ("from os import getpid as pid\nSEED = pid()", True),
    ("import time\nlifetime = time  # time.time()\nlifetime.time_ = 'os.getpid()'", False),
    ("import _thread\nSEED = _thread.get_ident()", True),
    ("import time\ntype Seed = int\nSEED = time.time()", True),
    ("import time\nSEED = Rf'{time.time()}'", True),
    ("from time import time\nROW = dict(time=3)", False),
    ("import pandas as pd\nDAY = pd.Timestamp.now()", True),
    ("import pandas as pd\nDAY = pd.Timestamp('2020')", False),
]

# the program, its first argument, the files that the user gives, the file that reads the clock
SCRIPTS = [
    ("python", "study/fit", {}, "helper.py"),
    ("python", "main.py", {"main.py": "study/fit.py"}, "helper.py"),
    ("python.wat", "study/fit.py", {"study/fit.py": "study/fit.py"}, "helper.py"),
    ("python", "study/fit.py", {"study/helper.py": "other.py"}, "late.py"),
]


@pytest.fixture(scope="module", autouse=True)
def interpreter(mesh: Mesh) -> None:
    mesh.request("POST", "/modules", params={"name": "python"}, content=modules.echo(),
                 headers={"Content-Type": "text/wat"})


def sweep(either: Client, program: str, script: str, files: dict[str, str]) -> None:
    given = json.dumps([f"{name}={path}" for name, path in files.items()])
    write({"s.toml": f'program = "{program}"\nargv = ["{script}"]\ncount = 2\n'
                     + f"file = {given}" * bool(files)})
    rows = either.run(["sets", "submit", "s.toml"], lambda: either.mesh.sets.sweep(
        program, script, parameters=[{}, {}], files={it: Path(files[it]) for it in files}))
    assert len(rows) == 2, either.said


@pytest.mark.parametrize("script, sent", IMPORTS)
def test_imports(either: Client, mesh: Mesh, script: str, sent: list[str]) -> None:
    write({"fit.py": script, **BESIDE}, "study")
    sweep(either, "python", "study/fit.py", {})
    found = mesh.receipt(mesh.tasks(1)[0].id).record["files"]
    expected = mesh.run("python", files=[f"study/{name}" for name in ("fit.py", *sent)])
    assert found == expected.receipt.record["files"]


@pytest.mark.parametrize("code, warns", CLOCKS)
def test_clocks(either: Client, code: str, warns: bool) -> None:
    write({"fit.py": "import helper", "helper.py": code})
    sweep(either, "python", "fit.py", {})
    assert either.said.count("helper.py uses") == int(warns), either.said


@pytest.mark.parametrize("program, script, files, reader", SCRIPTS)
def test_scripts(either: Client, program: str, script: str, files: dict[str, str],
                 reader: str) -> None:
    write(dict.fromkeys(["fit", "fit.py"], "import helper"), "study")
    write(dict.fromkeys(["helper.py", "late.py"], "import time\ntime.time()"), "study")
    write({"other.py": "import late", "python.wat": modules.echo()})
    sweep(either, program, script, files)
    assert f"{reader} uses time.time" in either.said and either.said.count(" uses ") == 1
