# SPDX-License-Identifier: Apache-2.0
"""Debian 12 builds the interpreters whose hashes the package pins.

All other tests accept any build, so that they can try a change before its hash is pinned.
"""

import hashlib
import platform
from collections.abc import Callable
from pathlib import Path

import pytest

from ambient_vcp import interpreter
from harness.tools import interpreters as builds


@pytest.mark.parametrize(("build", "pinned"), [
    (builds.python_interpreter, interpreter.PLAIN),
    (builds.numpy_interpreter, interpreter.NUMPY),
    (builds.pandas_interpreter, interpreter.PANDAS),
    (builds.python313_interpreter, interpreter.PLAIN_313),
    (builds.numpy313_interpreter, interpreter.NUMPY_313),
    (builds.scipy_interpreter, interpreter.SCIPY),
    (builds.sklearn_interpreter, interpreter.SKLEARN),
])
def test_a_build_has_the_pinned_hash(
    build: Callable[[], Path], pinned: interpreter.Interpreter
) -> None:
    if platform.freedesktop_os_release().get("VERSION_CODENAME") != "bookworm":
        pytest.skip("other tools than those of Debian 12 build other bytes")
    assert hashlib.sha256(build().read_bytes()).hexdigest() == pinned.sha256
