# SPDX-License-Identifier: Apache-2.0
"""Imports the runtime from its file. This is a call's `-c` argument, so keep it short."""

import marshal
import sys

FILE = ".ambient_vcp/runtime"
IN_INPUT = "--files-in-input"


class Loader:
    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        if sys.argv[1] == IN_INPUT:
            del sys.argv[1]
            self.files = marshal.load(sys.stdin.buffer)
            self.files[FILE] = __import__("zlib").decompress(self.files[FILE])
        self.modules = marshal.loads(self.read(FILE))

    def read(self, path: str) -> bytes:
        if self.files:
            return self.files.pop(path)
        with open(path, "rb") as file:
            return file.read()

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
    loader = Loader()
    sys.meta_path.insert(0, loader)  # type: ignore[arg-type]
    __import__("ambient_vcp.guest").guest.main(loader.read)
