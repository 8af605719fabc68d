# SPDX-License-Identifier: Apache-2.0
"""Packages that tests need, downloaded once into the project's cache."""

import fcntl
import os
import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ambient-vcp"

# The requirements for building and running the Python package, with its federated learning extra.
# Flower accepts no later cryptography.
FOR_THE_PACKAGE = ["pip==26.3.1", "hatchling==1.33.0", "httpx==0.29.0", "cryptography==50.0.2",
                   "tqdm==4.70.2", "numpy==2.6.0", "safetensors==0.8.0"]


def run(*command, cwd=None, timeout=1000, env=None):
    return subprocess.run([str(part) for part in command], cwd=cwd, capture_output=True, text=True,
                          timeout=timeout, env=env, check=False)


def succeed(*command, statuses=(0,), **options):
    """Runs a command and returns its output. Fails the test if it is missing or fails."""
    __tracebackhide__ = True
    if shutil.which(command[0]) is None:
        pytest.fail(f"{command[0]} is missing: run scripts/install-dependencies")
    ran = run(*command, **options)
    if ran.returncode not in statuses:
        pytest.fail(f"{' '.join(map(str, command))} exited with {ran.returncode}:\n"
                    f"{ran.stdout[-4000:]}{ran.stderr[-4000:]}")
    return ran.stdout


@contextmanager
def locked(place):
    """Locks a cache directory against other test processes."""
    place.parent.mkdir(parents=True, exist_ok=True)
    with place.with_name(place.name + ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def installed(place, wanted, *steps):
    """Returns a directory in which the commands `steps` have installed the packages `wanted`."""
    # A virtual environment does not survive an upgrade of Python.
    stamp = " ".join([*wanted, f"python{sys.version_info.major}.{sys.version_info.minor}"])
    done = place / "installed"
    with locked(place):
        if not done.exists() or done.read_text() != stamp:
            shutil.rmtree(place, ignore_errors=True)
            place.mkdir()
            for step in steps:
                succeed(*step, cwd=place)
            done.write_text(stamp)
    return place


def from_conda_forge(name, *packages):
    """Returns the folder of programs of pinned `packages`, which the cache keeps as `name`."""
    if shutil.which("micromamba") is None:
        pytest.skip("no micromamba")
    place = CACHE / name
    create = ["micromamba", "create", "--quiet", "--yes", "--prefix", place / "environment",
              "--override-channels", "--channel", "conda-forge", *packages]
    return installed(place, packages, create) / "environment/bin"


def python314():
    """Returns a Python for onnxruntime and the interpreters' numpy, which do not run on 3.15."""
    return from_conda_forge("python3.14", "python=3.14") / "python"
