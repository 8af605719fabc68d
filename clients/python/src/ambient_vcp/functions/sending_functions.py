# SPDX-License-Identifier: Apache-2.0
"""Adds functions to a layer, with the parts of the caller's modules that they use.

A module's top level never runs on a node. It would repeat side effects, and miss all changes that
the caller has made since the import.
"""

from __future__ import annotations

import ast
import builtins
import contextlib
import dataclasses
import functools
import importlib
import importlib.util
import inspect
import sys
import types
import typing
from collections.abc import Iterable
from pathlib import Path
from types import CellType, FunctionType, ModuleType
from typing import Any

from ..calls.encoding import PLAIN
from .function_names import Chain, Import, Usage, is_built_in, usage_of
from .function_source import Source
from .layer import Layer
from .origins import THIS_PACKAGE, Origin, is_ours, location, submodules, top_level
from .riders.dispatch import dispatcher
from .sending_annotations import send_annotations

Namespace = dict[str, Any]

DYNAMIC = {"eval", "exec", "globals"}
# The annotations of functions are sent only to code that asks for them, since they cost imports.
READS_ANNOTATIONS = {"__annotations__", "get_annotations", "get_type_hints", "signature"}
WHOLE: set[Chain] = {()}
CONTEXT_MANAGER = contextlib.contextmanager(iter).__code__
GENERIC_FUNCTION = functools.singledispatch(iter).__code__  # type: ignore[attr-defined]

LAZY_IMPORT: Any = getattr(types, "LazyImportType", ())  # since Python 3.15
# A dataclass looks these up by name if its annotations are strings.
FIELD_MARKERS = (typing, typing.ClassVar, dataclasses, dataclasses.InitVar, dataclasses.KW_ONLY)


def send_function(layer: Layer, function: FunctionType) -> Any:
    """Returns the tree that refers to a function."""
    if function.__code__ is CONTEXT_MANAGER:
        return layer.reduce(contextlib.contextmanager, [vars(function)["__wrapped__"]])
    if function.__code__ is GENERIC_FUNCTION:
        return layer.reduce(dispatcher, [dict(vars(function)["registry"])])
    home = function.__globals__.get("__name__")
    if layer.origins.is_imported(home) or top_level(home) == THIS_PACKAGE:
        raise TypeError(f"{home} created {function.__qualname__}, and nodes cannot import it")
    key, is_new = layer.name(function)
    tree = {"__sent__": key}
    if is_new:
        source = Source.of(function)
        cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
        used = {name: cells[name] for name in source.code.co_freevars}
        keys = {name: layer.name(cell)[0] for name, cell in used.items()}
        module = send_namespace(layer, function.__globals__)
        described = _described(function, source)
        layer.context.source_files.add(described["file"])
        layer.step("create", "function", key, module, _literal(keys), described)
        layer.later(lambda: _send_parts(layer, tree, function, source, used))
    return tree


def _literal(members: dict[str, str]) -> Any:
    return {"__items__": [list(members), list(members.values())]}  # One may be named `__class__`.


@functools.lru_cache(maxsize=4096)
def _short_path(file: str, module: str) -> str:
    """Returns a module's path without the caller's folder, which nodes need not learn."""
    path = Path(file)
    depth = module.count(".") + 1 + (path.stem == "__init__")
    return "/".join(path.parts[-depth:])


def _described(function: FunctionType, source: Source) -> dict[str, Any]:
    module = str(function.__globals__.get("__name__"))
    return {
        "file": _short_path(function.__code__.co_filename, module),
        "line": source.node.lineno,
        "qualname": getattr(function.__code__, "co_qualname", function.__qualname__),
        "optimize": sys.flags.optimize,
        **{name: getattr(source, name) for name in ("head", "text", "tail", "depth", "flags")},
    }


def _send_parts(
    layer: Layer, tree: Any, function: FunctionType, source: Source, cells: dict[str, CellType]
) -> None:
    usage = usage_of(source)
    _send_globals(layer, function.__globals__, usage)
    values = {}
    for name, cell in cells.items():
        with contextlib.suppress(ValueError):  # The variable has no value yet.
            values[name] = cell.cell_contents
            target = {"__sent__": layer.name(cell)[0]}
            variable = _Variable(target, "cell_contents", values[name], name)
            _send_variable(layer, variable, usage.chains.get(name, WHOLE), usage)
    layer.own_habits().add_function(function, source, values, layer.context.files)
    for statement in usage.imports:
        _send_import(layer, function.__globals__, statement, usage)
    _send_defaults(layer, tree, function, source)
    if "__wrapped__" in vars(function) or function.__name__ != function.__code__.co_name:
        for name in ("__name__", "__qualname__", "__module__", "__doc__"):
            layer.assign(tree, name, getattr(function, name))
    for name, value in vars(function).items():
        layer.assign(tree, name, value, None if name == "__wrapped__" else f"its attribute {name}")
    layer.warnings += _differences(function.__name__, usage)
    layer.unannotated.append(function)
    layer.reads_annotations |= bool(usage.mentioned & READS_ANNOTATIONS)
    while layer.reads_annotations and layer.unannotated:
        each = layer.unannotated.pop()
        send_annotations(layer, layer.encode(each), each)


def _differences(function: str, usage: Usage) -> Iterable[str]:
    if stored := ", ".join(sorted(usage.stored)):
        yield f"{function} sets the global {stored} on the node only, for one call"
    if dynamic := ", ".join(sorted(usage.loaded & DYNAMIC)):
        yield f"{function} uses {dynamic}, which cannot see the file's names on a node"
    if usage.searches_module:
        yield (
            f"{function} looks up names in its own module, but a node has only those that the "
            "code mentions; use a dictionary of the functions or values instead"
        )
    if "__subclasses__" in usage.mentioned:
        yield f"{function} uses __subclasses__, but a node has only the classes that a call names"


def _send_defaults(layer: Layer, tree: Any, function: FunctionType, source: Source) -> None:
    code = function.__code__
    values = function.__defaults__ or ()
    names = code.co_varnames[: code.co_argcount][code.co_argcount - len(values) :]

    def encoded(name: str, value: Any) -> Any:
        trail, layer.trail = layer.trail, (*layer.trail, f"the default of {name}")
        if function is layer.context.function and name in source.defaults:
            default = _evaluated_again(layer, function, name, value, source.defaults[name])
        else:
            default = None
        default, layer.trail = default or layer.encode(value), trail
        return default

    if values:
        defaults = {"__tuple__": list(map(encoded, names, values, strict=False))}
        layer.step(_stage(values), "set", tree, "__defaults__", defaults)
    if named := function.__kwdefaults__:
        defaults = {"__items__": [list(named), [encoded(*it) for it in named.items()]]}
        layer.step(_stage(named.values()), "set", tree, "__kwdefaults__", defaults)


def _stage(values: Iterable[Any]) -> str:
    return "link" if set(map(type, values)) <= {*PLAIN, int} else "fill"


def _evaluated_again(
    layer: Layer, function: FunctionType, name: str, value: Any, expression: ast.expr
) -> Any:
    """Returns the tree for a default that cannot be sent, or None if it can. Release 0.2.0
    evaluated all defaults on the node."""
    if type(value) in (*PLAIN, int):
        return None
    trial = type(layer)(layer.context, layer)
    trial.finds_methods = not layer.context.terms.is_reusable  # Release 0.6.0 evaluated them again.
    with contextlib.suppress(TypeError):
        trial.write(value)
        return None
    text = ast.unparse(expression)
    layer.warnings.append(
        f"the default of {name} in {function.__name__} cannot be sent, so a node "
        f"evaluates {text} again and may get another value"
    )
    usage = Usage.of(compile(text, "<default>", "eval"), expression)
    _send_globals(layer, function.__globals__, usage)
    return {"__evaluate__": [send_namespace(layer, function.__globals__), text]}


@dataclasses.dataclass(frozen=True)
class _Variable:
    target: Any  # the tree of the module or cell that holds it
    attribute: str
    value: Any
    shown: str


def _send_globals(layer: Layer, namespace: Namespace, usage: Usage) -> None:
    module = send_namespace(layer, namespace)
    markers = {n for n in usage.annotating if any(namespace.get(n) is it for it in FIELD_MARKERS)}
    for name in sorted(usage.loaded | markers):
        if name == "__file__":
            raise TypeError("it uses __file__, but nodes lack your folders; mark data with send")
        # An undefined name is skipped: it raises a NameError on a node, as it does here.
        if name in namespace or (name in vars(builtins) and name != "__import__"):
            value = namespace[name] if name in namespace else vars(builtins)[name]
            if isinstance(value, LAZY_IMPORT):
                value = value.resolve()
            value = layer.frozen_value(namespace, name, value)
            if not is_built_in(name, value):
                variable = _Variable(module, name, _without_decorators(layer, value), name)
                _send_variable(layer, variable, usage.chains.get(name, WHOLE), usage)


def _without_decorators(layer: Layer, value: Any) -> Any:
    """Returns the called function in place of decorators that were applied above `mesh.function`.
    They run in the caller, and often cannot travel."""
    function = layer.context.function
    if not callable(value) or is_ours(value):
        return value
    inner = inspect.unwrap(value, stop=is_ours)
    if not is_ours(inner) or getattr(inner, "__wrapped__", None) is not function:
        return value
    name = getattr(function, "__name__", "the function")
    layer.warnings.append(f"on a node, {name} calls itself without its other decorators")
    return function


def _send_variable(layer: Layer, variable: _Variable, chains: set[Chain], usage: Usage) -> None:
    """Sends a variable. If it holds a module, sends only the members that `chains` lead to."""
    is_new = layer.is_new(variable.target["__sent__"], variable.attribute)
    value = variable.value
    if isinstance(value, ModuleType) and not layer.origins.is_imported(value.__name__):
        if is_new:
            module = send_namespace(layer, vars(value))
            layer.step("link", "set", variable.target, variable.attribute, module)
        _send_members(layer, value, chains, usage, variable.shown)
        return
    if is_new:
        layer.assign(variable.target, variable.attribute, value, variable.shown)
    if isinstance(value, ModuleType):
        _import_submodules(layer, value, usage)


def _send_members(
    layer: Layer, module: ModuleType, chains: set[Chain], usage: Usage, shown: str
) -> None:
    namespace = vars(module)
    target = send_namespace(layer, namespace)
    if () in chains:
        layer.later(functools.partial(_send_whole, layer, module), f"all of {shown}")
    for name in sorted({chain[0] for chain in chains if chain}):
        if hasattr(module, name) and name not in ("__class__", "__name__"):
            rest = {chain[1:] for chain in chains if chain[:1] == (name,)}
            if name == "__dict__":
                _send_members(layer, module, WHOLE, usage, shown)
            else:
                value = layer.frozen_value(namespace, name, getattr(module, name))
                variable = _Variable(target, name, value, f"{shown}.{name}")
                _send_variable(layer, variable, rest, usage)


def _send_whole(layer: Layer, module: ModuleType) -> None:
    """Sends all members of a module that is used as a value, except the packages it imports."""
    target = send_namespace(layer, vars(module))
    for name, value in list(vars(module).items()):
        is_module = isinstance(value, ModuleType)
        is_package = is_module and layer.origins.of(value.__name__) is Origin.PACKAGE
        is_special = name.startswith("__") and name not in ("__getattr__", "__all__", "__version__")
        if not is_package and not is_special and layer.is_new(target["__sent__"], name):
            layer.assign(target, name, value, name)


def send_module(layer: Layer, module: ModuleType) -> Any:
    """Returns the tree that refers to a module that is used as a value."""
    if layer.origins.is_imported(module.__name__):
        layer.require(module.__name__)
        return {"__import__": [module.__name__]}
    layer.later(functools.partial(_send_whole, layer, module))
    return send_namespace(layer, vars(module))


def send_namespace(layer: Layer, namespace: Namespace) -> Any:
    """Returns the tree that refers to one of the caller's modules, which starts out empty."""
    key, is_new = layer.name(namespace)
    if is_new:
        name = str(namespace.get("__name__", "__main__"))
        if top_level(name) == THIS_PACKAGE:
            raise TypeError(f"it uses {name}, but nodes have no mesh")
        if isinstance(file := namespace.get("__file__"), str):
            layer.own_habits().modules[name] = file
        hides = top_level(name) in sys.stdlib_module_names
        attributes = {"__package__": namespace.get("__package__"), "__doc__": None}
        if "__path__" in namespace:
            attributes["__path__"] = []
        is_importable = not hides and layer.is_new("module", name)
        layer.step("create", "module", key, name, is_importable, attributes)
    return {"__sent__": key}


def _import_submodules(layer: Layer, package: ModuleType, usage: Usage) -> None:
    for module in submodules(package, usage.mentioned):
        if layer.is_new("import", module):
            layer.step("link", "import", module)


def _send_import(layer: Layer, namespace: Namespace, statement: Import, usage: Usage) -> None:
    """Makes an import statement inside a function work on a node."""
    try:
        name = importlib.util.resolve_name(statement.module, namespace.get("__package__"))
    except ImportError:  # It fails on a node, as it does here.
        return
    package = top_level(name)
    origin = layer.origins.of(package)
    if package in layer.context.files or origin is Origin.MISSING:
        # It may exist only on nodes. If it does not, the import fails as it does here.
        if not statement.is_guarded and package not in layer.context.files:
            layer.wanted.add(package)
    elif origin is Origin.PACKAGE:
        needs = layer.optional if statement.is_guarded else layer.required
        needs.setdefault(package, (*layer.trail, name))
    elif origin is Origin.LOCAL and package in sys.stdlib_module_names:
        file = location(package)
        raise TypeError(f"it uses {file}, where nodes have {package} of the standard library")
    elif origin is Origin.LOCAL:
        _send_local_import(layer, name, statement, usage)


def _send_local_import(layer: Layer, name: str, statement: Import, usage: Usage) -> None:
    member = statement.member
    try:
        # Importing would wait for a module whose top level is making this very call.
        if not hasattr(sys.modules.get(name), member or "__name__"):
            importlib.__import__(name, fromlist=[member or "__name__"])
    except Exception as error:  # The module's top level can raise anything.
        if statement.is_guarded and isinstance(error, ImportError):
            return
        raise TypeError(f"importing {name} raised {error!r}") from error
    module, parts = sys.modules[name], name.split(".")
    for length in range(1, len(parts) + 1):
        send_namespace(layer, vars(sys.modules[".".join(parts[:length])]))
    chains = usage.chains.get(statement.alias or member or parts[0], set())
    if member is not None:
        chains = {(member, *chain) for chain in chains or {("__name__",)}}
    elif statement.alias is None:
        module, name = sys.modules[parts[0]], parts[0]
    _send_members(layer, module, chains, usage, name)
