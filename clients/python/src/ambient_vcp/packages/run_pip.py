# SPDX-License-Identifier: Apache-2.0
"""Runs pip so that it evaluates conditions on dependencies for the sandbox.

pip's options --python-version and --platform select wheels, but it still evaluates a marker such as
`python_version < "3.12"` for the Python that runs it. It has no option to change that.
"""

import runpy
import sys
from importlib import import_module

SANDBOX = {
    "implementation_name": "cpython",
    "implementation_version": "3.11.2",
    "os_name": "posix",
    "platform_machine": "wasm32",
    "platform_python_implementation": "CPython",
    "platform_release": "0.0.0",
    "platform_system": "wasi",
    "platform_version": "0.0.0",
    "python_full_version": "3.11.2",
    "python_version": "3.11",
    "sys_platform": "wasi",
}

if __name__ == "__main__":
    del sys.path[0]  # The modules beside this file must not hide those that pip imports.
    vars(import_module("pip._vendor.packaging.markers"))["default_environment"] = SANDBOX.copy
    runpy.run_module("pip", run_name="__main__", alter_sys=True)
