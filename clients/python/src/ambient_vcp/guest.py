# SPDX-License-Identifier: Apache-2.0
"""The format of function calls. This file itself is sent with every call, so keep it short.

Values are JSON. A value that JSON lacks is an object with one member, which is named in TAGS.
"""

from __future__ import annotations

import base64
import json
import sys
import types

TYPE_CHECKING = False  # Importing typing would slow down every call.
if TYPE_CHECKING:
    from typing import Any

TAGS = {"__bytes__", "__bytearray__", "__tuple__", "__items__", "__int__", "__first__", "__same__"}
LARGE = 1 << 14_000  # Python refuses to write more than 4,300 decimal digits.
CHANGED = "ambient_vcp: the result contains "


def pack(value: Any, exact: bool = True) -> tuple[bytes, list[str]]:
    """Encodes a value, and lists how it will differ when it is decoded. Unless `exact`, tuples
    become lists and keys become strings, as in JSON."""
    packer = Packer(exact, set())
    tree = packer.encode(value)
    if packer.repeated:
        tree = Packer(exact, packer.repeated).encode(value)
    return json.dumps(tree, separators=(",", ":")).encode(), list(packer.changes)


class Packer:
    """One pass over a value. `shared` has the ids of mutable objects that occur several times."""

    def __init__(self, exact: bool, shared: set[int]) -> None:
        self.exact = exact
        self.shared = shared
        self.changes: dict[str, None] = {}
        self.open: set[int] = set()
        self.seen: dict[int, tuple[int, Any]] = {}  # Holding an object keeps its id unique.
        self.repeated: set[int] = set()

    def encode(self, value: Any) -> Any:
        kind = type(value)
        if kind in (str, float, bool) or value is None or (kind is int and -LARGE < value < LARGE):
            return value
        key = id(value)
        if key in self.open:
            raise TypeError(f"a {kind.__name__} contains itself")
        if key in self.seen:
            self.repeated.add(key)
            return {"__same__": self.seen[key][0]}
        self.open.add(key)
        sent_as, tree = self.content(value)
        self.open.remove(key)
        if sent_as is not kind:
            self.changes[f"a {kind.__name__} that arrives as {sent_as.__name__}"] = None
        if self.exact and sent_as in (list, dict, bytearray):
            self.seen[key] = len(self.seen), value
        return {"__first__": [self.seen[key][0], tree]} if key in self.shared else tree

    def content(self, value: Any) -> tuple[type, Any]:
        if isinstance(value, dict):
            return dict, self.members(value)
        if isinstance(value, (list, tuple)):
            items = value if is_flat(value) else [self.encode(item) for item in value]
            is_tuple = self.exact and isinstance(value, tuple)
            return (tuple, {"__tuple__": items}) if is_tuple else (list, items)
        if isinstance(value, (bytes, bytearray, memoryview)):
            kind = bytearray if self.exact and isinstance(value, bytearray) else bytes
            return kind, {f"__{kind.__name__}__": base64.b64encode(bytes(value)).decode()}
        if isinstance(value, int):
            return int, value if -LARGE < value < LARGE else {"__int__": hex(value)}
        if isinstance(value, (str, float)):
            return str if isinstance(value, str) else float, value
        name = f"{type(value).__module__}.{type(value).__qualname__}"
        raise TypeError(f"{name} is neither JSON nor bytes")

    def members(self, value: dict[Any, Any]) -> Any:
        if not all(type(key) is str for key in value):
            if self.exact:
                return self.items(value)
            value = self.with_text_keys(value)
        if len(value) == 1 and value.keys() <= TAGS:
            return self.items(value)
        return {key: self.encode(item) for key, item in value.items()}

    def items(self, value: dict[Any, Any]) -> Any:
        return {"__items__": [[self.encode(key), self.encode(value[key])] for key in value]}

    def with_text_keys(self, value: dict[Any, Any]) -> dict[str, Any]:
        texts: dict[str, Any] = {}
        for key, item in value.items():
            text = key if isinstance(key, str) else json.dumps(self.encode(key))
            if text in texts or isinstance(key, (tuple, bytes)):
                raise TypeError(f"the key {key!r} needs @mesh.function(exact=True)")
            if type(key) is not str:
                self.changes[f"a key of type {type(key).__name__} that arrives as str"] = None
            texts[text] = item
        return texts


def is_flat(items: Any) -> bool:
    """Whether JSON has all items as they are. This is much quicker than to encode each."""
    kinds = set(map(type, items))
    return kinds <= {str, float} or (kinds == {int} and -LARGE < min(items) <= max(items) < LARGE)


def unpack(content: bytes) -> Any:
    """Decodes the output of `pack`."""
    shared: dict[int, Any] = {}
    readers: dict[str, Any] = {
        "__bytes__": base64.b64decode,
        "__bytearray__": lambda text: bytearray(base64.b64decode(text)),
        "__tuple__": tuple,
        "__items__": dict,
        "__int__": lambda text: int(text, 16),
        "__first__": lambda pair: shared.setdefault(*pair),
        "__same__": shared.__getitem__,
    }

    def read(item: dict[str, Any]) -> Any:
        if len(item) != 1 or not item.keys() <= TAGS:
            return item
        [(tag, value)] = item.items()
        return readers[tag](value)

    return json.loads(content, object_hook=read)


def define(asked: dict[str, Any]) -> Any:
    """Creates the function from its code, so that its decorators and annotations are not run."""
    home = sys.modules[asked["module"]] = types.ModuleType(asked["module"])
    names = vars(home)
    sys.path += asked.get("path", ())
    for installer in asked.get("installers", ()):
        __import__(installer).install()
    for module in asked["submodules"]:
        __import__(module)
    for alias, (module, member) in asked["imports"].items():
        found = __import__(module, fromlist=["*"])
        names[alias] = getattr(found, member) if member else found
    text = in_place(asked["source"], asked["line"])
    whole = compile(text, asked["file"], "exec", asked["flags"], True, asked["optimize"])
    code = next(part for part in whole.co_consts if getattr(part, "co_name", "") == asked["name"])
    function = types.FunctionType(code, names)
    defaults = asked["defaults"]
    defaults.update({name: eval(text, names) for name, text in asked["expressions"].items()})
    positional = code.co_varnames[: code.co_argcount]
    function.__defaults__ = tuple(defaults.pop(name) for name in positional if name in defaults)
    function.__kwdefaults__ = defaults
    names.update(dict.fromkeys(asked["aliases"], function))
    return function


def in_place(source: str, line: int) -> str:
    """Puts source code at its line. Removing its indentation would change multi-line strings."""
    return ("if 1:" if source[0] in " \t" else "") + "\n" * (line - 1) + source


def main() -> None:
    answer, sys.stdout = sys.stdout.buffer, sys.stderr  # What is printed goes to the log.
    asked = unpack(sys.stdin.buffer.read())
    try:
        content, changes = pack(define(asked)(*asked["args"], **asked["options"]), asked["exact"])
    except BaseException as error:  # After sys.exit(0), too, there is no result.
        import linecache
        import traceback

        file, text = asked["file"], in_place(asked["source"], asked["line"])
        linecache.cache[file] = (0, None, [line + "\n" for line in text.split("\n")], file)
        trace = error.__traceback__
        while trace and trace.tb_frame.f_code.co_filename != file:
            trace = trace.tb_next
        traceback.print_exception(type(error), error, trace, file=sys.__stderr__)
        sys.exit(1)
    answer.write(content)
    if changes:
        print(CHANGED + ", and ".join(changes), file=sys.__stderr__)


if __name__ == "__main__":
    main()
