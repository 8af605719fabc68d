# SPDX-License-Identifier: Apache-2.0
"""The Python package as users install it: from a wheel, a source distribution and Git.

Its dependencies and Flower are downloaded once from PyPI.
"""

import sys
import zipfile
from pathlib import Path

import pytest

from harness import modules
from harness.tools.packages import CACHE, FOR_THE_PACKAGE, installed, locked, run, succeed

ROOT = Path(__file__).parents[3]
SESSION = Path(__file__).parents[1] / "clients" / "installed_package.py"
NEEDED = [*FOR_THE_PACKAGE, "flwr==1.47.0"]


@pytest.fixture(scope="session")
def python():
    """A Python with the package's dependencies, but without the package."""
    place = CACHE / "package"
    installed(place, NEEDED, [sys.executable, "-m", "venv", "."],
              [place / "bin" / "pip", "install", "--quiet", *NEEDED])
    with locked(place):  # The tests install the package there.
        yield place / "bin" / "python"


def pip(python, *arguments):
    ran = run(python, "-m", "pip", *arguments)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def works(python, daemon):
    """Exercises the installed package from outside the source tree."""
    ran = run(python, "-I", SESSION, daemon.url, daemon.admin_token, modules.echo(), cwd="/")
    assert ran.returncode == 0 and ran.stdout.endswith("works\n"), ran.stdout + ran.stderr


def installed_version(python):
    code = "from importlib.metadata import version; print(version('ambient-vcp'))"
    return succeed(python, "-I", "-c", code).strip()


@pytest.fixture
def daemon(start_daemon):
    return start_daemon(args=["--local-slots", 2])


def test_a_wheel_works(python, daemon, tmp_path):
    pip(python, "wheel", "--no-deps", "--no-build-isolation", "-w", tmp_path,
        ROOT / "clients" / "python")
    [wheel] = tmp_path.glob("ambient_vcp-*-py3-none-any.whl")
    with zipfile.ZipFile(wheel) as archive:
        [licence] = (it for it in archive.namelist() if it.endswith("/licenses/LICENSE"))
        assert archive.read(licence) == (ROOT / "LICENSE").read_bytes()
    pip(python, "install", "--no-deps", "--force-reinstall", wheel)
    works(python, daemon)
    assert installed_version(python) == daemon.anonymous.get("health").json()["version"]


@pytest.mark.costly
def test_a_source_distribution_works_away_from_the_checkout(python, daemon, tmp_path):
    succeed(python, "-m", "hatchling", "build", "--target", "sdist", "--directory", tmp_path,
            cwd=ROOT / "clients" / "python")
    [archive] = tmp_path.glob("ambient_vcp-*.tar.gz")
    pip(python, "install", "--no-deps", "--no-build-isolation", "--force-reinstall", archive)
    works(python, daemon)
    assert installed_version(python) == daemon.anonymous.get("health").json()["version"]


@pytest.mark.costly
def test_a_git_repository_works(python, daemon):
    url = f"ambient-vcp @ git+file://{ROOT}#subdirectory=clients/python"
    pip(python, "install", "--no-deps", "--no-build-isolation", "--force-reinstall", url)
    works(python, daemon)
