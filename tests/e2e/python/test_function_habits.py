# SPDX-License-Identifier: Apache-2.0
"""Warnings about clocks and settings. They are given before anything is sent."""

import decimal
import runpy
import time
import warnings
from datetime import UTC, datetime

import pytest

from ambient_vcp import MeshWarning
from ambient_vcp.functions.definition import Definition
from ambient_vcp.functions.layer import Terms
from harness.calls.modules import users_folder

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

ROUNDING = """
class Context: digits = 2
context, options, digits = Context(), {}, 2
def third(): return round(1 / 3, digits)
def set_digits(number): pass
def precision(number): pass
def set_label(context, label): pass
"""
USES_ROUNDING = "\ndef f():\n import rounding\n return rounding.third()"


@pytest.fixture
def load(tmp_path, monkeypatch):
    (tmp_path / "site-packages").mkdir()
    (tmp_path / "site-packages/rounding.py").write_text(ROUNDING)
    (tmp_path / "site-packages/mpmath.py").write_text("class Context: prec = 53\nmp = Context()")
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    monkeypatch.setenv("STUDY", "a")
    with users_folder(tmp_path) as load, decimal.localcontext():
        yield load


def define(function, **terms):
    return Definition(function, False, ["rounding"], (), terms=Terms(**terms))


@pytest.mark.parametrize("source", [
    "import random, time\ndef f(): random.seed(time.time_ns())",
    "from time import perf_counter as tick\ndef g(): return tick()\ndef f(): return g()",
    "def f():\n import time as t\n while t.monotonic() < 1: pass",
    "def f():\n from datetime import datetime\n return datetime.now().microsecond",
    "import datetime\nf = lambda: datetime.date.today()",
    "import time\ndef f(clock=time.process_time): return clock()",
    "import time\ndef f(): return time.strftime('%H')",
    "import time\ndef f(name): return getattr(time, name)()",
    "import timeit\ndef f(): return timeit.timeit('pass')",
    "import os\ndef f(): return os.times()",
    "f = lambda: __import__('time').time()",
    "def make():\n import time\n return lambda: time.time()\nf = make()",
    "def f():\n import numpy as np\n return np.datetime64('now')",
    "import time\nclass T:\n def stop(self): return time.time()\ndef f(): return T().stop()",
    "import time\nclass T:\n def __enter__(self): time.time()\ndef f(): return T()",
    "import time\nclass T:\n def run(self): return time.time()\nf = T().run",
    "import dataclasses as d, datetime as t\n@d.dataclass\nclass R:\n"
    " at: int = d.field(default_factory=t.datetime.now)\ndef f(): return R()",
])
def test_reading_the_clock_gets_a_warning(load, source):
    with pytest.warns(MeshWarning, match="reads the clock .* Pass a seed"):
        define(load(source).f)


@pytest.mark.parametrize("category, is_logged", [(Warning, True), (MeshWarning, False)])
def test_ignoring_all_warnings_leaves_a_line_in_the_log(load, caplog, category, is_logged):
    warnings.simplefilter("ignore", category)
    name = f"under_{category.__name__}"
    define(getattr(load(f"import time\ndef {name}(): return time.time()"), name))
    assert ("reads the clock" in caplog.text) == is_logged


def test_local_time_gets_a_warning_outside_utc(load, monkeypatch):
    monkeypatch.setattr(time, "timezone", 3600)
    module = load("from datetime import *\ndef f(): return datetime.fromtimestamp(0)\n"
                  "def g(): return datetime.fromtimestamp(0, tz=timezone.utc)")
    define(module.g)
    with pytest.warns(MeshWarning, match="local time"):
        define(module.f)


@pytest.mark.parametrize("body, argument, warns", [
    ("datetime(2024, 1, 1).timestamp()", None, True),
    ("datetime.fromisoformat(x).timestamp()", "2024-07-01 12:00", True),
    ("x.astimezone(timezone.utc)", datetime(2024, 7, 1), True),
    ("x.astimezone()", datetime(2024, 7, 1, tzinfo=UTC), True),
    ("x.astimezone(timezone.utc).timestamp()", datetime(2024, 7, 1, tzinfo=UTC), False),
    ("datetime(2024, 1, 1, tzinfo=timezone.utc).timestamp()", None, False),
    ("x.replace(tzinfo=timezone.utc).timestamp()", datetime(2024, 7, 1), False),
    ("datetime.strptime(x, '%H%z').timestamp()", "01+0100", False),
    ("x.timestamp - datetime(2024, 1, 1)", None, False),
])
def test_converting_a_naive_time_is_a_use_of_local_time(load, monkeypatch, body, argument, warns):
    monkeypatch.setattr(time, "timezone", 3600)
    function = load(f"from datetime import datetime, timezone\ndef f(x): return {body}").f
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        define(function).call([argument])
    assert ["local time" in str(it.message) for it in warned] == [True] * warns


@pytest.mark.parametrize("body, warns", [
    ("x.strftime('%Y-%m-%d %-H:%M %%b')", False),
    ("f'{x:%d.%m.%Y} {0.5:.1%}', datetime.strptime('1', '%d')", False),
    ("x.strftime('%Y'), x.strftime('%d %B')", True),
    ("datetime.strptime('1', x)", True),
    ("f'{x:%a}'", True),
    ("parse('1', '%b')", True),
])
def test_a_locale_matters_only_to_dates_with_words(load, monkeypatch, body, warns):
    monkeypatch.setattr("locale.setlocale", lambda *_: "de_DE.UTF-8")
    module = load("import locale\nfrom datetime import datetime\nparse = datetime.strptime\n"
                  f"locale.setlocale(locale.LC_ALL, '')\ndef f(x): return {body}")
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        define(module.f)
    assert ["locale.setlocale" in str(it.message) for it in warned] == [True] * warns


def test_a_clock_in_an_argument_gets_a_warning(load):
    definition = define(load("def f(clock): return clock()").f)
    definition.call([abs])
    with pytest.warns(MeshWarning, match="reads the clock with time.time"):
        definition.call([time.time])


@pytest.mark.parametrize("source, why", [
    ("import os\ndef f(): return os.getpid()", "process id"),
    ("from os import getpid\ndef f(): return getpid()", "process id"),
    ("import multiprocessing as m\ndef f(): return m.current_process().pid", "process id"),
    ("import os\ndef f(): return os.environ.get('STUDY')", "variable STUDY, .*env="),
    ("import sys\ndef f(): return sys.maxsize", "sys.maxsize"),
    ("import uuid\ndef f(): return uuid.uuid1().time", "reads the clock"),
    ("class Model: pass\ndef f(): return Model.__subclasses__()", "__subclasses__"),
    ("import mpmath\nmpmath.mp.prec = 170\ndef f(): return mpmath.mp", "mp.dps"),
    ("import decimal\ndecimal.getcontext().traps[decimal.Inexact] = True\n"
     "def f(): return decimal.Decimal(1) / 3", "decimal context"),
    ("import random\nrandom.seed(1)\ndef f(): return random.random()", "setting random.seed"),
])
def test_the_state_of_the_process_gets_a_warning(load, source, why):
    with pytest.warns(MeshWarning, match=why):
        define(load(source).f)


@pytest.mark.parametrize("top", [
    "import rounding\nrounding.digits = 8",
    "import rounding as r\nif True:\n r.digits += 6",
    "from rounding import context\ncontext.digits = 8",
    "from rounding import *\ncontext.digits = 8",
    "import rounding\nmine = rounding.context\nmine.digits = 8",
    "import rounding\nrounding.options['digits'] = 8",
    "import rounding\nrounding.options.update(digits=8)",
    "import rounding\nsetattr(rounding, 'digits', 8)",
    "import rounding\nold = rounding.set_digits(8)",
    "import rounding\nrounding.precision(8)",
    "def prepare():\n import rounding\n rounding.digits = 8\nprepare()",
    "import configured",
    "from helpers import prepare\nprepare()",
    "from helpers import rounding\nrounding.digits = 8",
])
def test_a_setting_at_the_top_of_a_module_gets_a_warning(load, top):
    module = load(top + USES_ROUNDING, configured="import rounding\nrounding.digits = 8",
                  helpers="import rounding\ndef prepare(): rounding.digits = 8")
    with pytest.warns(MeshWarning, match=r"setting rounding\..*\.py, line \d.*inside the function"):
        define(module.f)


def test_a_setting_in_the_package_around_a_module_gets_a_warning(load, tmp_path):
    (tmp_path / "lab").mkdir()
    (tmp_path / "lab/__init__.py").write_text("import rounding\nrounding.digits = 8")
    (tmp_path / "lab/model.py").write_text(USES_ROUNDING)
    with pytest.warns(MeshWarning, match=r"rounding.digits \(__init__.py, line 2"):
        define(load("from lab.model import f").f)


def test_display_options_of_pandas_matter_only_to_a_function_that_formats(load, tmp_path):
    (tmp_path / "site-packages/pandas.py").write_text("def set_option(*_): pass")
    module = load("import pandas\npandas.set_option('display.precision', 2)\n"
                  "def f(frame): return frame.sum()\ndef g(frame): return frame.to_string()")
    define(module.f)
    with pytest.warns(MeshWarning, match="pandas.set_option"):
        define(module.g)


def test_a_script_is_warned_only_of_its_settings_for_packages(load, tmp_path):
    (tmp_path / "script.py").write_text(
        "import random, rounding, warnings\nrandom.seed(1)\nwarnings.simplefilter('error')\n"
        "def f(): return rounding.third() + random.random()\n"
        "rounding.precision(1)\nown = rounding.Context()\nrounding.set_label(own, 'a')\n"
        "if __name__ == '__main__':\n rounding.digits = 8\n check(f)")
    found = []

    def check(function):
        with warnings.catch_warnings(record=True) as warned:
            warnings.simplefilter("always")
            define(function)
        found.extend(str(each.message) for each in warned)

    runpy.run_path("script.py", {"check": check}, "__main__")
    assert len(found) == 1 and "rounding.digits (script.py, line 9)" in found[0]


@pytest.mark.parametrize("source", [
    "import time\ndef f(): time.sleep(1); return time.strftime('%Y', time.gmtime(0))",
    "import datetime\ndef f(): return datetime.datetime(2020, 1, 1).time()",
    "import time\nSTART = time.time()\ndef f(time, event): return time + event.now() - START",
    "import time\nclass M:\n def save(self): time.time()\n def fit(self): pass\n"
    "def f(): M().fit()",
    "import random\nrandom.seed(1)\ndef f(n): random.seed(n); return random.random()",
    "import random\nrandom.seed(1)\ndef f(n): return random.Random(n).random()",
    "import rounding\nrounding.digits = 8\ndef f(): return 1",
    "import rounding\nrounding.digits = 8\ndef f(): rounding.digits = 8; return rounding.third()",
    "import rounding\nTHIRD = rounding.third()\ndef other(): rounding.digits = 8" + USES_ROUNDING,
    "import rounding\nif __name__ == '__main__': rounding.digits = 8" + USES_ROUNDING,
    "import logging, os, sys\nlogging.disable(0)\nsys.path.extend([])\nos.makedirs('a')\n"
    "def f(): logging.info(os.sep, sys.version)",
    "import decimal\ndecimal.getcontext().prec = 50\ndef f(): decimal.getcontext().prec = 50",
])
def test_a_function_that_is_right_gets_no_warning_and_no_watcher(load, source):
    assert b"riders.watch" not in define(load(source).f).files[".ambient_vcp/function"]


def test_a_variable_that_calls_get_needs_no_warning(load):
    assert define(load("import os\ndef f(): return os.getenv('STUDY')").f, env=["STUDY"]).files


def test_the_source_of_a_setting_is_not_sent(load):
    module = load("import rounding\nrounding.key = 'a secret'" + USES_ROUNDING)
    with pytest.warns(MeshWarning, match="rounding.key"):
        assert b"secret" not in define(module.f).files[".ambient_vcp/function"]


def test_the_configuration_of_scikit_learn_gets_a_warning(load, tmp_path):
    (package := tmp_path / "site-packages/sklearn").joinpath("utils").mkdir(parents=True)
    (package / "__init__.py").write_text("def get_config(): return {'transform_output': 'pandas'}")
    (package / "utils/parallel.py").write_text("class _FuncWrapper: pass")
    module = load("import sklearn\nfrom sklearn.utils.parallel import _FuncWrapper\n"
                  "def f(): return sklearn\ndef passes_it_on(): return _FuncWrapper")
    with pytest.warns(MeshWarning, match="transform_output"):
        define(module.f, stores_large_values=True)
    define(module.passes_it_on)


TIMED = """
import contextlib, io, logging, os, random, sys, time
from datetime import datetime
from os import getpid
from time import perf_counter as tick
log, RNG = logging.getLogger("study"), random.Random(1)
def say(text): print(text, flush=True)
def seed_all(seed): random.seed(seed); RNG.seed(seed)
def seed_some(seed):
 if not seed: return
 RNG.seed(seed)
def draw(): return RNG.random()
def f(x):
 """


@pytest.mark.parametrize("body", [
    "print(datetime.now(), os.getpid())",
    "print(f'{datetime.now():%H} {getpid()}', datetime.now().isoformat(), file=sys.stderr)",
    "start = time.time(); y = x * 2; took = time.time() - start; log.info('%f', took); return y",
    "start = tick(); say('{} s'.format(round(tick() - start, 2)))",
    "import time as t; own = logging.getLogger(); own.debug(t.strftime('%H'))",
    "total = 0\n for _ in x: at = tick(); total += tick() - at\n logging.info(total)",
    "os.environ['STUDY'] = '1'; return os.environ['STUDY']",
    "for name in ('STUDY', 'OTHER'): os.environ[name] = '1'",
    "os.environ.update({'STUDY': '1'})",
    "'Draws.'; print(x); y = int(x) + 1; RNG.seed(y); return draw()",
    "seed_all(x); return RNG.random()",
])
def test_a_habit_that_cannot_affect_the_result_gets_no_warning(load, body):
    assert define(load(TIMED + body).f).call([1]).input


@pytest.mark.parametrize("body, why", [
    ("start = tick(); took = tick() - start; print(took); return took", "clock"),
    ("print(tick()); return tick()", "clock"),
    ("print(tick()); return x(tick)", "clock"),
    ("print(tick()); import study; return study.tick()", "clock"),
    ("print(at := time.time()); return at", "clock"),
    ("print(random.seed(time.time()))", "clock"),
    ("print(x.append(time.time()))", "clock"),
    ("print(time.time(), file=x)", "clock"),
    ("print = x; print(time.time())", "clock"),
    ("x.info(time.time())", "clock"),
    ("x += time.time()", "clock"),
    ("x.at = time.time()", "clock"),
    ("at = time.time(); return locals()", "clock"),
    ("at = time.time(); return lambda: at", "clock"),
    ("with contextlib.redirect_stdout(x): say(time.time())", "clock"),
    ("sys.stdout = x; print(time.time())", "clock"),
    ("logging.basicConfig(filename=x); log.error(time.time())", "clock"),
    ("print(getpid()); random.seed(getpid())", "process id"),
    ("os.environ['OTHER'] = os.environ['STUDY']", "variable STUDY"),
    ("first = draw(); RNG.seed(x); return first", "same numbers"),
    ("first = list(map(RNG.randrange, x)); RNG.seed(1); return first", "same numbers"),
    ("if x: RNG.seed(x)\n return draw()", "same numbers"),
    ("seed_some(x); return draw()", "same numbers"),
    ("RNG.seed(RNG.random()); return draw()", "same numbers"),
    ("random.seed(x); return draw()", "same numbers"),
])
def test_a_habit_that_only_looks_harmless_gets_a_warning(load, body, why):
    with pytest.warns(MeshWarning, match=why):
        define(load(TIMED + body).f)
