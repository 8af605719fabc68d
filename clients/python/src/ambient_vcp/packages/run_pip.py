# SPDX-License-Identifier: Apache-2.0
"""Runs pip so that it evaluates conditions on dependencies for the sandbox. The first argument is
the release of Python there, with all three numbers.

pip's options --python-version and --platform select wheels, but it still evaluates a marker such as
`python_version < "3.12"` for the Python that runs it. It has no option to change that.
"""

import runpy
import sys
from importlib import import_module


def sandbox(release: str) -> dict[str, str]:
    """Returns the values of the markers in the interpreters with this release of Python."""
    return {
        "implementation_name": "cpython",
        "implementation_version": release,
        "os_name": "posix",
        "platform_machine": "wasm32",
        "platform_python_implementation": "CPython",
        "platform_release": "0.0.0",
        "platform_system": "wasi",
        "platform_version": "0.0.0",
        "python_full_version": release,
        "python_version": release.rpartition(".")[0],
        "sys_platform": "wasi",
    }


if __name__ == "__main__":
    del sys.path[0]  # The modules beside this file must not hide those that pip imports.
    markers = sandbox(sys.argv.pop(1))
    vars(import_module("pip._vendor.packaging.markers"))["default_environment"] = markers.copy
    runpy.run_module("pip", run_name="__main__", alter_sys=True)
