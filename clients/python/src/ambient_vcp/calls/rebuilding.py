# SPDX-License-Identifier: Apache-2.0
"""Recreates the caller's modules, functions and objects on a node.

The tags that this module adds can run any code, so it must never see a result.
"""

from __future__ import annotations

import sys

from .decoding import Decoder
from .encoding import extension

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# A layer's steps. Each stage runs for all layers before the next begins: code is created empty,
# then gets the code and simple values that it refers to, and finally all other values.
STAGES = ("create", "link", "fill")
IS_FUNCTION = 1  # inspect.CO_OPTIMIZED

Module: Any = type(sys)
Function: Any = type(lambda: None)
Cell: Any = type((lambda value: lambda: value)(0).__closure__[0])  # type: ignore[index]


class Rebuilder:
    """The code of one call."""

    def __init__(self) -> None:
        self.sent: dict[str, Any] = {}
        self.sources: dict[str, dict[int, str]] = {}  # by file and first line, for tracebacks

    def load(self, layers: list[dict[str, Any]]) -> list[Any]:
        """Runs the steps of all layers, and returns the value of each."""
        read = [(layer, _TrustingDecoder(self.sent, layer.get("shared", []))) for layer in layers]
        for stage in STAGES:
            for layer, decoder in read:
                for step, *arguments in layer.get(stage, ()):
                    getattr(self, f"_{step}")(*decoder.items(arguments))
        return [decoder.decode(layer["value"]) for layer, decoder in read]

    def returnable(self) -> dict[int, str]:
        """Returns the keys of the classes and sentinels, by their ids."""
        sent = self.sent.items()
        return {id(it): key for key, it in sent if isinstance(it, type) or type(it) is object}

    def _module(self, key: str, name: str, is_importable: bool, attributes: dict[str, Any]) -> None:
        module = self.sent[key] = Module(name)
        # C code that imports a module looks for the built-ins among its caller's globals.
        vars(module).update(attributes, __builtins__=sys.modules["builtins"])
        if is_importable:
            sys.modules[name] = module

    def _function(self, key: str, module: Any, cells: dict[str, str], source: Any) -> None:
        file, line, head = source["file"], source["line"], source["head"]
        self.sources.setdefault(file, {})[line] = source["text"]
        shift = line - 1 - head.count("\n")
        try:
            text = head + source["text"] + source["tail"]
            code = compile(text, file, "exec", source["flags"], True, source["optimize"])
        except SyntaxError as error:
            where = f"{file}, line {(error.lineno or 1) + shift}"
            version = sys.version.split()[0]
            raise SyntaxError(f"{where}: {error.msg} (nodes run Python {version})") from None
        for _ in range(source["depth"]):
            code = [part for part in code.co_consts if type(part) is type(code)][-1]
        closure = tuple(self.sent.setdefault(cells[name], Cell()) for name in code.co_freevars)
        code = _moved(code, shift, source["qualname"])
        self.sent[key] = Function(code, vars(module), None, None, closure)

    def _class(self, key: str, description: dict[str, Any]) -> None:
        self.sent[key] = extension("rebuilding_classes").create(**description)

    def _annotate(self, owner: Any, annotations: dict[str, Any]) -> None:
        self._set(owner, "__annotations__", annotations)
        for name, field in vars(owner).get("__dataclass_fields__", {}).items():
            field.type = annotations.get(name, field.type)

    def _register(self, abstract: Any, kind: type) -> None:
        abstract.register(kind)

    def _sentinel(self, key: str) -> None:
        self.sent[key] = object()

    def _import(self, module: str) -> None:
        __import__(module)

    def _set(self, target: Any, name: str, value: Any) -> None:
        owner: Any = type if isinstance(target, type) else object
        owner.__setattr__(target, name, value)


def _moved(code: Any, lines: int, qualname: str) -> Any:
    """Gives code the lines and qualified names that it has in the caller's file."""
    old = getattr(code, "co_qualname", None)  # Python 3.10 lacks it.
    parts = list(code.co_consts)
    for i, part in enumerate(parts):
        if type(part) is type(code):
            inner = getattr(part, "co_qualname", "")
            parts[i] = _moved(part, lines, inner.replace(old or "", qualname, 1))
    if not code.co_flags & IS_FUNCTION and parts[0] == old:  # A class body begins with its name.
        parts[0] = qualname
    names = {"co_qualname": qualname} if old else {}
    return code.replace(co_firstlineno=code.co_firstlineno + lines, co_consts=tuple(parts), **names)


class _TrustingDecoder(Decoder):
    def _tagged(self, tag: str, content: Any, index: int | None) -> Any:
        if tag == "__sent__":
            return self.sent[content]
        if tag == "__import__":
            found = __import__(content[0], fromlist=["__name__"])
            for name in content[1:]:
                found = getattr(found, name)
            return found
        if tag == "__nan__":  # An interpreter that has numpy has already imported it.
            return (sys.modules.get(content) or __import__("math")).nan
        if tag == "__reduce__":
            return self._reduced(index, *content)
        if tag == "__evaluate__":
            return eval(content[1], vars(self.decode(content[0])))
        if tag == "__either__":
            try:
                return self.decode(content[0])
            except ModuleNotFoundError:
                return content[1]
        return super()._tagged(tag, content, index)

    def _reduced(self, index: int | None, create: Any, args: Any, *contents: Any) -> Any:
        """Creates an object from the parts that its `__reduce__` returned."""
        value = self.keep(index, self.decode(create)(*self.items(args)))
        state, items, pairs = self.items(list(contents))
        for item in items or ():
            value.append(item)
        for key, item in pairs or ():
            value[key] = item
        if state is not None and hasattr(type(value), "__setstate__"):
            value.__setstate__(state)
        elif state is not None:
            attributes, slots = state if type(state) is tuple else (state, {})
            if attributes:
                vars(value).update(attributes)
            for name, item in slots.items():
                object.__setattr__(value, name, item)
        return value
