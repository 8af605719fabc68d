# SPDX-License-Identifier: Apache-2.0
"""GMP, GSL and bzip2, built by the guide's recipe, with their own tests. `--long` runs this.

The builds stay in the cache until the toolchain changes, and the tests that passed until vcp does,
so an interrupted run continues where it was.
"""

import hashlib
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import locked, run, succeed
from toolchain import real_programs
from toolchain.building import VCP_BUILD

pytestmark = pytest.mark.usefixtures("terminal")

PLACE = real_programs.PLACE / "libraries"
PREFIX = PLACE / "prefix"
MAX_STEP_SECONDS = 4 * 3600
# Debian leaves out the manuals, but the builds still look for them.
WITHOUT_MANUAL = "mkdir -p doc && echo 'all check install:' >doc/Makefile.in"
CONFIGURE = './configure --prefix="$PREFIX"'
RECIPES = {
    "gmp": [WITHOUT_MANUAL, f"{CONFIGURE} --disable-assembly --enable-cxx", "make", "make install"],
    "gsl": [WITHOUT_MANUAL, CONFIGURE, "make", "make install"],
    "bzip2": ['make install PREFIX="$PREFIX"'],
    "flintqs": [
        "touch ChangeLog && autoreconf --install",
        './configure CPPFLAGS="-I$PREFIX/include" LDFLAGS="-L$PREFIX/lib"',
        "make",
    ],
}


@contextmanager
def built(package: str) -> Iterator[Path]:
    """Takes the steps of the recipe that remain, and keeps the folder locked."""
    folder, steps = PLACE / package, RECIPES[package]
    stamp, wanted = folder / "built-with", f"{steps} {real_programs.toolchain_version()}"
    with locked(folder):
        if not stamp.exists() or stamp.read_text() != wanted:
            shutil.rmtree(folder, ignore_errors=True)
            real_programs.unpack(real_programs.Program(package, "", "", ""), folder)
            stamp.write_text(wanted)
        for number, step in enumerate(steps):
            if not (done := folder / f"finished-step-{number}").exists():
                command = ["env", f"PREFIX={PREFIX}", VCP_BUILD, "sh", "-ec", step]
                succeed(*command, cwd=folder, timeout=MAX_STEP_SECONDS)
                done.touch()
        yield folder


def test_bzip2_passes_its_own_tests() -> None:
    with built("bzip2") as folder:
        assert "cmp sample3.tst" in succeed(VCP_BUILD, "make", "test", cwd=folder)
    assert (PREFIX / "lib/libbz2.a").exists()


def test_flintqs_factors_a_number_with_gmp() -> None:
    factors = [2**61 - 1, 2**89 - 1]
    Path("number").write_text(f"{factors[0] * factors[1]}\n")
    with built("gmp"), built("flintqs") as folder:
        module = folder / "src/QuadraticSieve"
        output = succeed("vcp", "run", module, "--input=number", "--scratch-mb=64")
    assert sorted(set(map(int, output.partition("FACTORS:")[2].split()))) == factors


@pytest.mark.parametrize(("package", "count"), [("gmp", 197), ("gsl", 59)])
def test_a_library_passes_its_own_tests(programs: Any, package: str, count: int) -> None:
    sandbox = hashlib.sha256(Path(programs.path("vcp")).read_bytes()).hexdigest()
    with built(package) as folder:
        stamp = folder / f"tested-with-{sandbox}"
        stale = failures_in(folder) if stamp.exists() else verdicts_in(folder)
        for name in stale:
            (folder / f"{name}.log").unlink(missing_ok=True)
            (folder / f"{name}.trs").unlink()
        for earlier in folder.glob("tested-with-*"):
            earlier.unlink()
        stamp.touch()
        # Without RECHECK_LOGS, Automake runs only the tests that have no current log.
        check = ["make", "--keep-going", "check", "RECHECK_LOGS="]
        ran = run(VCP_BUILD, *check, cwd=folder, timeout=MAX_STEP_SECONDS)
        assert failures_in(folder) == set()
        assert len(verdicts_in(folder)) == count, ran.stderr[-4000:]


def verdicts_in(folder: Path) -> dict[str, bool]:
    """Returns for each test that Automake has run whether it passed."""
    return {
        str(one.relative_to(folder).with_suffix("")): ":test-result: PASS" in one.read_text()
        for one in folder.rglob("*.trs")
    }


def failures_in(folder: Path) -> set[str]:
    return {name for name, has_passed in verdicts_in(folder).items() if not has_passed}
