# SPDX-License-Identifier: Apache-2.0
"""Reads the source code of the functions that will run on nodes."""

from __future__ import annotations
import __future__

import ast
import contextlib
import dis
import functools
import inspect
import io
import linecache
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from importlib.machinery import SourceFileLoader
from types import CodeType, FunctionType

LAZY_ANNOTATIONS = __future__.annotations.compiler_flag
DEFAULT_PYTHON, NEWEST_PYTHON = (3, 11), (3, 13)  # on nodes
FILLERS = {"EXTENDED_ARG", "NOP", "PUSH_NULL"}
SIGNIFICANT_FLAGS = (
    inspect.CO_VARARGS | inspect.CO_VARKEYWORDS | inspect.CO_GENERATOR | inspect.CO_COROUTINE
)
TIMED_CELL = "<timed exec>"  # the file name of code that IPython runs under %%time
# When loky returns an instance, it replaces the methods of its class by copies with this file name.
UNPICKLED = "<dynamic-code>"

Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda


@dataclass(frozen=True, eq=False)
class Source:
    """A function's definition as written in its file, without decorators.

    The text keeps its indentation, because removing that would change multi-line strings. `head`
    and `tail` enclose it in scopes that give its free variables and private names their meaning.
    """

    node: Definition
    head: str
    text: str
    tail: str
    depth: int  # of the function's code among the nested scopes
    flags: int  # for compile()

    @staticmethod
    def of(function: FunctionType) -> Source:
        """Reads a function's source. Raises TypeError if it is unknown, or nodes cannot run it."""
        code, loader = function.__code__, function.__globals__.get("__loader__")
        # Other loaders, such as pytest's, rewrite the code, so it cannot be compared with the file.
        file = loader.path if type(loader) is SourceFileLoader else None
        try:
            source = _source(code, code.co_filename, file == code.co_filename)
        except TypeError:
            files = _files_of_copy(function) if code.co_filename == UNPICKLED else [file]
            sources = (_reloaded(code, it, _current_text(it)) for it in files if it)
            if (found := next(filter(None, sources), None)) is None:
                raise
            source = found
        if source.new_syntax and (reason := source.syntax_error(NEWEST_PYTHON)):
            raise TypeError(f"nodes run Python 3.13 at most: {reason}")
        return source

    @functools.cached_property
    def code(self) -> CodeType:
        """The function's code as a node compiles it."""
        text = self.head + self.text + self.tail
        code: CodeType = compile(text, "<function>", "exec", self.flags, True)
        for _ in range(self.depth):
            code = [part for part in code.co_consts if isinstance(part, CodeType)][-1]
        return code

    @functools.cached_property
    def new_syntax(self) -> str:
        """Why the default version of Python cannot compile it, or "" if no reason is known."""
        return self.syntax_error(DEFAULT_PYTHON)

    def syntax_error(self, version: tuple[int, int]) -> str:
        try:
            ast.parse(self.head + self.text + self.tail, feature_version=version)
        except SyntaxError as error:
            return error.msg
        return ""

    @property
    def defaults(self) -> dict[str, ast.expr]:
        """The expressions for the default values, by parameter."""
        parameters = self.node.args
        positional = [*parameters.posonlyargs, *parameters.args]
        pairs = [
            *zip(reversed(positional), reversed(parameters.defaults), strict=False),
            *zip(parameters.kwonlyargs, parameters.kw_defaults, strict=True),
        ]
        return {parameter.arg: default for parameter, default in pairs if default is not None}


def codes_in(code: CodeType) -> Iterator[CodeType]:
    """Yields a code object and all code objects nested in it."""
    yield code
    for part in code.co_consts:
        if isinstance(part, CodeType):
            yield from codes_in(part)


@functools.lru_cache(maxsize=4096)
def _source(code: CodeType, file: str, is_comparable: bool) -> Source:
    try:
        lines = _lines_around(code, file)
        whole = "".join(lines)
        if is_comparable and code not in _compiled(whole, file):
            raise TypeError(f"{file} has changed since it was loaded")
        return next(_candidates(code, lines))
    except (OSError, SyntaxError, StopIteration) as error:
        raise TypeError("its source cannot be read") from error


def _lines_around(code: CodeType, file: str) -> list[str]:
    if file == TIMED_CELL:
        return _timed_cell(code)
    # Python keeps what was typed at its prompt, but `inspect` cannot find that from code.
    typed: list[str] = getattr(linecache, "_getlines_from_code", lambda _: [])(code)
    return typed or inspect.findsource(code)[0]


def _files_of_copy(function: FunctionType) -> list[str | None]:
    """Returns the function's script, or else the cells of a notebook, which have no time stamp."""
    if file := function.__globals__.get("__file__"):
        return [file]
    return [name for name, it in reversed(linecache.cache.copy().items()) if it[1:2] == (None,)]


def _current_text(file: str) -> str:
    linecache.checkcache(file)
    return "".join(linecache.getlines(file))


@functools.lru_cache(maxsize=256)
def _reloaded(code: CodeType, file: str, whole: str) -> Source | None:
    """Finds a definition in an edited file that does exactly what the code does. IPython's
    %autoreload compiles changed functions one by one, so no function's line number is reliable."""
    meaning = _meaning(code)
    with contextlib.suppress(SyntaxError):
        for text in (whole, _as_autoreload_compiles(whole)):
            for other in _compiled(text, file):
                if other.co_name == code.co_name and _meaning(other) == meaning:
                    return next(_candidates(other, io.StringIO(text).readlines()), None)
    return None


@functools.lru_cache(maxsize=32)
def _as_autoreload_compiles(whole: str) -> str:
    """Removes a file's layout and its future statements, both of which can affect bytecode."""
    tree = ast.parse(whole)
    tree.body = [it for it in tree.body if getattr(it, "module", None) != "__future__"]
    return ast.unparse(tree)


def _timed_cell(code: CodeType) -> list[str]:
    """Returns the lines of the %%time cell that compiles to this code. IPython keeps them only in
    its history."""
    shell = sys.modules["IPython"].get_ipython()
    flags = code.co_flags & LAZY_ANNOTATIONS
    for cell in reversed(shell.history_manager.input_hist_raw):
        magic, _, body = cell.lstrip().partition("\n")
        if magic.startswith("%%time"):
            with contextlib.suppress(SyntaxError):
                text: str = shell.transform_cell(body)
                if code in codes_in(compile(text, TIMED_CELL, "exec", flags, dont_inherit=True)):
                    return text.splitlines(keepends=True)
    raise TypeError("%time and %%time hide its source; define it in a cell without them")


def _candidates(code: CodeType, lines: list[str]) -> Iterator[Source]:
    """Yields the definitions in a file that can be the source of a function's code."""
    whole = "".join(lines)
    for node, owner in _definitions(whole):
        first = min(each.lineno for each in [*getattr(node, "decorator_list", ()), node])
        if (getattr(node, "name", "<lambda>"), first) != (code.co_name, code.co_firstlineno):
            continue
        if isinstance(node, ast.Lambda):
            text = " " * node.col_offset + str(ast.get_source_segment(whole, node))
            head, depth = _scopes(code, owner, "  ")
            source = Source(node, head + "  (\n", text, "\n)", depth, LAZY_ANNOTATIONS)
            if _meaning(source.code) == _meaning(code):  # A line can have several lambdas.
                yield source
        else:
            text = "".join(lines[node.lineno - 1 : node.end_lineno]).removesuffix("\n")
            head, depth = _scopes(code, owner, text[: node.col_offset])
            depth += bool(getattr(node, "type_params", ()))  # They have a scope of their own.
            yield Source(node, head, text, "\n", depth, _flags(code, node))


def _meaning(code: CodeType) -> list[object]:
    """Describes what code does, without the details that depend on the code around it."""
    flags = code.co_flags & SIGNIFICANT_FLAGS
    counts = code.co_argcount, code.co_posonlyargcount, code.co_kwonlyargcount
    steps = [step for step in dis.get_instructions(code) if step.opname not in FILLERS]

    def place(offset: int) -> int:
        return sum(step.offset < offset for step in steps)

    meaning: list[object] = [code.co_varnames, counts, flags]
    for entry in dis.Bytecode(code).exception_entries:  # type: ignore[attr-defined]
        meaning.append([place(entry.start), place(entry.end), place(entry.target)])
    for step in steps:
        if isinstance(step.argval, CodeType):
            operand: object = _meaning(step.argval)
        elif step.opcode in dis.hasjump:
            operand = place(step.argval)
        else:
            is_set = isinstance(step.argval, frozenset)
            operand = sorted(map(repr, step.argval)) if is_set else repr(step.argval)
        meaning.append((step.opname, operand))
    return meaning


@functools.lru_cache(maxsize=32)
def _compiled(whole: str, file: str) -> list[CodeType]:
    return list(codes_in(compile(whole, file, "exec", dont_inherit=True)))


@functools.lru_cache(maxsize=32)
def _definitions(whole: str) -> list[tuple[Definition, str | None]]:
    """Returns a file's functions, each with the name of the nearest class around it."""
    found: list[tuple[Definition, str | None]] = []
    pending: list[tuple[ast.AST, str | None]] = [(ast.parse(whole), None)]
    while pending:
        node, owner = pending.pop()
        if isinstance(node, Definition):
            found.append((node, owner))
        inner = node.name if isinstance(node, ast.ClassDef) else owner
        pending += [(child, inner) for child in ast.iter_child_nodes(node)]
    return found


def _scopes(code: CodeType, owner: str | None, indent: str) -> tuple[str, int]:
    """Returns the lines that open the scopes around a definition, and the depth of its code."""
    free = [name for name in code.co_freevars if name != "__class__"]
    if not indent:
        return "", 1
    if owner and not free:
        return f"class {owner}:\n", 2
    # The wrapper must not turn the name that it defines into a free variable.
    name, inner = (owner, indent[0]) if owner else (code.co_name, indent)
    head = f"def _({', '.join(free)}):\n"
    if name not in free and name.isidentifier():
        head += f"{inner}global {name}\n"
    return (head + f"{inner}class {owner}:\n", 3) if owner else (head, 2)


def _flags(code: CodeType, node: ast.AST) -> int:
    """Returns the flags for compile(). Annotations may use names that nodes lack, so they are
    evaluated only if a class has annotated fields, which dataclasses and NamedTuple need."""
    return code.co_flags & LAZY_ANNOTATIONS if field_annotations(node) else LAZY_ANNOTATIONS


def field_annotations(node: ast.AST) -> list[ast.expr]:
    """Returns the annotations of the fields of all classes that are defined inside a node."""
    classes = (each for each in ast.walk(node) if isinstance(each, ast.ClassDef))
    return [it.annotation for each in classes for it in each.body if isinstance(it, ast.AnnAssign)]
