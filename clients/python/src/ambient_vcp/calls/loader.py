# SPDX-License-Identifier: Apache-2.0
"""Imports the runtime from its file. This is a call's `-c` argument, so keep it short."""

import marshal
import sys

FILE = ".ambient_vcp/runtime"


class Loader:
    def __init__(self) -> None:
        with open(FILE, "rb") as file:
            self.modules = marshal.loads(file.read())

    def find_spec(self, name: str, *_: object) -> object:
        spec: type = type(sys.__spec__)  # Importing importlib would slow down every call.
        found = self.modules.get(name)
        return found and spec(name, self, is_package=not found[0])  # Packages have no source.

    def create_module(self, spec: object) -> None:
        return None

    def exec_module(self, module: object) -> None:
        names = vars(module)
        source, compiled = self.modules[names["__name__"]]
        code = compiled.get(sys.implementation.cache_tag)
        exec(marshal.loads(code) if code else compile(source, names["__name__"], "exec"), names)


if __name__ == "__main__":
    sys.meta_path.insert(0, Loader())  # type: ignore[arg-type]
    __import__("ambient_vcp.guest").guest.main()
