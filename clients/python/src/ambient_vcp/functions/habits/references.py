# SPDX-License-Identifier: Apache-2.0
"""Notes what the code of a call does that works differently in the sandbox."""

from __future__ import annotations

import ast
import copy
import functools
import os
import re
import time
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from types import FunctionType, ModuleType
from typing import Any

from ...base.clocks import CLOCK, PROCESS, PROCESS_ID, arguments_of, is_reading
from ...base.mentions import Mention, mentions_in
from ..function_names import usage_of
from ..function_source import Source
from .flows import Flow
from .scopes import Scope

# These match references, as CLOCK does.
ENVIRONMENT = r"os\.(environ|getenv)\b.*|[\w.]*path\.expandvars\b.*"
ACCESSORS = ("environ", "getenv")
LOCAL_TIME = r"(time\.(localtime|mktime|ctime)|datetime\.(\w+\.)*fromtimestamp)\(1\)"
# These can give a datetime without a zone, which `timestamp` and `astimezone` take for local time.
NAIVE_TIME = r"datetime\.datetime(\.(strptime|fromisoformat|combine|utc\w+))?\(\d+\)"
DATE_FORMATTERS = ("strftime", "strptime")
NUMERIC_DATE = re.compile(r"([^%]|%[-_0]?[CdDefFGHIjmMRsSTuUVwWyYzZ%])*")  # in every locale
BUFFER_READER = re.compile(
    r"md5|sha\w+|blake2[bs]|new|update|crc32|adler32|write(_bytes)?|b\d+encode|hexlify|compress"
)
STRUCT = re.compile(r"_?struct\.(Struct|calcsize|\w*pack\w*)")
NATIVE_WORDS = re.compile(r"(?![<>=!]).*[lLnNP]")  # in a format of `struct`
# scikit-learn gives joblib its calls in this wrapper, which takes its settings along.
SKLEARN_CALL = "sklearn.utils.parallel._FuncWrapper"

# The names of functions that find no file without raising an error, and of those that raise one.
GLOBS = {"glob", "iglob", "rglob"}
QUIET = GLOBS | {
    *"exists lexists isfile isdir islink is_file is_dir is_symlink is_zipfile access".split(),
    *"listdir scandir iterdir walk ConfigParser RawConfigParser".split(),
}
LOUD = re.compile(
    r"open|l?stat|get(size|mtime)|(read|write|save|copy)(_\w+|txt|z|file|2)?|load(txt)?|to_\w+"
    r"|genfromtxt|(from|to)file|\w+File|parse|input"
)
# A pool's initializer may be one of these itself.
STANDARD_SETTERS = {"setfirstweekday", "field_size_limit", "setlocale", "add_type"}
STANDARD_SETTERS |= {"register_adapter", "register_converter", "register_dialect"}
# With these names, printed or logged text may end up in a result or a file.
CAPTURES = {"redirect_stdout", "redirect_stderr", "addHandler", "dictConfig", "fileConfig"}
CAPTURES |= {"FileHandler", "StreamHandler", "addFilter", "getvalue"}

_compiled = functools.cache(re.compile)  # It is quicker than the cache of `re`.


@dataclass
class Habits:
    """What the code in a layer and in those below it does."""

    references: set[str] = field(default_factory=set)  # to modules, such as "time.time(0)"
    names: set[str] = field(default_factory=set)  # all global names and attributes
    changed: set[str] = field(default_factory=set)  # the last names of what it sets or calls
    variables: set[str] = field(default_factory=set)  # texts that may name environment variables
    # The references to clocks and process ids, each with the method in which it is, or "".
    constants: set[tuple[str, str]] = field(default_factory=set)
    logged: set[tuple[str, str]] = field(default_factory=set)  # those that only reach the log
    # The variables that hold such functions, as after `from time import time`, with their names.
    aliases: set[tuple[str, str]] = field(default_factory=set)
    functions: dict[Source, FunctionType] = field(default_factory=dict)
    modules: dict[str, str] = field(default_factory=dict)  # the files of the caller's modules
    catches: bool = False  # whether it handles exceptions
    opens_descriptor: bool = False  # whether it may open the real standard output by its number
    may_pack_longs: bool = False  # whether a format of `struct` may depend on the size of words
    casts_to_longs: bool = False  # as `memoryview.cast("l")` does
    uses_hashes: bool = False  # whether it calls `hash`, other than for sets and dictionaries
    converts_times: bool = False  # whether it calls `timestamp` or `astimezone`
    adopts_local_zone: bool = False  # whether it calls `astimezone` without a zone
    sets_zones: bool = False  # whether it gives a zone to a datetime that it creates
    imports_files: bool = False  # whether it imports a module that is sent as a file
    new_syntax: str = ""  # why the default version of Python cannot compile it

    def copy(self) -> Habits:
        return Habits(**{name: copy.copy(value) for name, value in vars(self).items()})

    def add_reference(self, reference: str, method: str = "", is_logged: bool = False) -> None:
        self.references.add(reference)
        self.names.add(reference.partition("(")[0].rpartition(".")[2])
        if is_reading(reference):
            (self.logged if is_logged else self.constants).add((reference, method))

    def add_value(self, name: str) -> None:
        """Notes a function or class that travels as a value, and so may get any arguments."""
        self.add_reference(name)
        self.may_pack_longs |= bool(STRUCT.fullmatch(name))
        self.uses_hashes |= name == "builtins.hash"
        if name.endswith(DATE_FORMATTERS):
            self.names.add("nl_langinfo")

    def add_function(
        self,
        function: FunctionType,
        source: Source,
        cells: Mapping[str, Any],
        files: Collection[str],
    ) -> None:
        """`cells` are the values of its free variables, and `files` the modules among the files."""
        usage, syntax = usage_of(source), _syntax_of(source)
        scope = function.__qualname__.rpartition(".")[0]
        method = function.__name__ if scope and not scope.endswith("<locals>") else ""
        self.functions[source] = function
        for mention, call, uses in syntax.mentions:
            if mention.is_imported:
                name = ".".join((mention.root, *mention.attributes))
            elif mention.root in syntax.imported:
                name = ".".join((syntax.imported[mention.root], *mention.attributes))
            elif mention.root in cells:
                name = _resolved(cells[mention.root], mention.attributes)
            elif mention.root in usage.loaded and mention.root in function.__globals__:
                name = _resolved(function.__globals__[mention.root], mention.attributes)
            else:
                continue
            if mention.is_changed or mention.call:
                self.changed.add(mention.last)
            is_logged = is_reading(name + call) and all(
                it is not None and Flow().is_harmless(Scope(function, source), it) for it in uses
            )
            if is_logged and not mention.attributes:
                self.aliases.add((mention.root, name))
            if name:
                self.add_reference(name + call, method, is_logged)
            if name.endswith(DATE_FORMATTERS) and mention.last not in DATE_FORMATTERS:
                self.names.add("nl_langinfo")  # The formats of an alias are not examined.
            if STRUCT.fullmatch(name):
                self.may_pack_longs |= not all(map(_has_portable_format, uses))
        self.uses_hashes |= "hash" in usage.loaded and function.__name__ != "__hash__"
        self.names |= usage.mentioned | syntax.names
        self.variables |= syntax.texts
        self.catches |= syntax.catches
        self.converts_times |= syntax.converts_times
        self.adopts_local_zone |= syntax.adopts_local_zone
        self.sets_zones |= syntax.sets_zones
        self.casts_to_longs |= syntax.casts_to_longs
        self.opens_descriptor |= syntax.opens_descriptor
        self.new_syntax = self.new_syntax or source.new_syntax
        self.imports_files |= any(it.partition(".")[0] in files for it in syntax.imported.values())

    def refers_to(self, pattern: str) -> bool:
        return any(map(_compiled(pattern).fullmatch, self.references))

    @property
    def needs_scratch(self) -> bool:
        return any(it.partition(".")[0] == "tempfile" for it in self.references)

    @property
    def may_overlook_files(self) -> bool:
        """Whether a file that is missing or cannot be written may go unnoticed."""
        if self.imports_files or not QUIET.isdisjoint(self.names):
            return True
        return (self.catches or "suppress" in self.names) and any(map(LOUD.fullmatch, self.names))

    def warnings(
        self,
        name: str,
        env: Collection[str],
        has_packages: bool,
        running_clock: bool,
        gets_naive_times: bool,
    ) -> Iterator[str]:
        """`name` is the function's, and `env` has the variables that its calls get."""
        if self.constants or self.logged:
            yield from self._warnings_of_constants(name, has_packages, running_clock)
        if self.variables and self.refers_to(ENVIRONMENT):
            yield from lost_variables(name, self.variables.difference(env))
        if (time.timezone or time.daylight) and self._uses_local_time(gets_naive_times):
            yield f"{name} uses local time, which is UTC on nodes; give it a datetime.timezone"
        if "sys.maxsize" in self.references:
            yield f"{name} uses sys.maxsize, which is 2**31 - 1 on nodes; write the number instead"

    def _uses_local_time(self, gets_naive_times: bool) -> bool:
        if self.converts_times and not self.sets_zones:
            if gets_naive_times or self.refers_to(NAIVE_TIME):
                return True
        names_a_zone = not self.names.isdisjoint(("UTC", "ZoneInfo", "timezone", "utc"))
        return self.adopts_local_zone or (self.refers_to(LOCAL_TIME) and not names_a_zone)

    def _logged_in_doubt(self) -> set[tuple[str, str]]:
        """Returns the logged readings if other code could get at the log or at an alias."""
        captures = self.names & CAPTURES or self.changed & {"stdout", "stderr", "print"}
        shares_alias = any(
            self.refers_to(rf"{re.escape(module)}\.{alias}\b.*")
            for module in self.modules
            for alias, _ in self.aliases
        )
        return self.logged if captures or shares_alias else set()

    def _warnings_of_constants(
        self, name: str, has_packages: bool, running_clock: bool
    ) -> Iterator[str]:
        # A class travels with all its methods. A package or getattr could call any of them.
        calls_any = has_packages or not self.names.isdisjoint(("getattr", "methodcaller"))
        used = sorted(
            reference
            for reference, method in self.constants | self._logged_in_doubt()
            if calls_any or method in self.names or method[:2] in ("", "__") or method == name
        )
        if not running_clock and (clock := next(filter(CLOCK.fullmatch, used), None)):
            yield (
                f"{name} reads the clock with {clock.partition('(')[0]}, but on a node every call "
                "starts at the same time, and the clock advances by only a microsecond for each "
                "reading. Seeds from it give identical replicates, timings are wrong, and a loop "
                "that waits for it runs until the time limit. Pass a seed or the date as an "
                "argument, count steps instead of seconds, and measure time in the caller"
            )
        process = "pid" in self.names or "ident" in self.names or "_identity" in self.names
        if any(PROCESS_ID.fullmatch(it) or (process and PROCESS.fullmatch(it)) for it in used):
            yield (
                f"{name} reads the process id or thread id, which is the same in every call on a "
                "node, so seeds and names from it are identical; pass a seed or a number as an "
                "argument, or leave the generator unseeded"
            )


def lost_variables(name: str, variables: Iterable[str]) -> Iterator[str]:
    """Yields a warning for each of the variables that is set here."""
    for variable in sorted(os.environ.keys() & variables):
        yield (
            f"{name} reads the environment variable {variable}, which is set here but not on "
            f"nodes; pass it with the option env={{{variable!r}: ...}}"
        )


def dotted_name(value: Any) -> str:
    """Returns the name of a module, a class or a function, and "" for other values."""
    if isinstance(value, ModuleType):
        return value.__name__
    name = getattr(value, "__name__", None) if callable(value) else None
    if not isinstance(name, str):
        return ""
    owner = getattr(value, "__self__", None)
    if isinstance(owner, type):
        return f"{dotted_name(owner)}.{name}"
    return f"{getattr(value, '__module__', None) or type(owner).__module__}.{name}"


def _resolved(value: Any, attributes: tuple[str, ...]) -> str:
    # One module may be reached through another, as in helpers.time.
    while attributes and isinstance(value, ModuleType):
        inner = vars(value).get(attributes[0])
        if not isinstance(inner, (ModuleType, type)):
            break
        value, attributes = inner, attributes[1:]
    name = dotted_name(value)
    return name and ".".join((name, *attributes))


@functools.lru_cache(maxsize=4096)
def is_notable(reference: str) -> bool:
    """Returns whether it matters that a value is this function or class. Calls whose arguments
    have none of these need not be examined."""
    last = reference.rpartition(".")[2]
    if last in QUIET or LOUD.fullmatch(last) or is_reading(reference):
        return True
    if STRUCT.fullmatch(reference) or last in ("hash", "strftime", *STANDARD_SETTERS):
        return True
    starts = "tempfile.", "decimal.", "random.", "numpy.random.", "os.", SKLEARN_CALL
    return reference.startswith((*starts, "subprocess.", "sys.setrecursionlimit", "sys.set_int_"))


@dataclass(frozen=True)
class _Syntax:
    """The facts about a function that follow from its source alone."""

    # Each has the end of its reference, and the call or None for each time that it occurs.
    mentions: list[tuple[Mention, str, list[ast.Call | None]]]
    imported: dict[str, str]  # the dotted names of the variables that it imports
    names: set[str]
    texts: set[str]
    catches: bool
    converts_times: bool
    adopts_local_zone: bool
    sets_zones: bool
    casts_to_longs: bool
    opens_descriptor: bool


@functools.lru_cache(maxsize=4096)
def _syntax_of(source: Source) -> _Syntax:
    body = source.node.body
    top = ast.Module(body, []) if isinstance(body, list) else body
    imported = {}
    for it in usage_of(source).imports:
        package = it.module.partition(".")[0]
        whole = f"{it.module}.{it.member}" if it.member else it.module if it.alias else package
        imported[it.alias or it.member or package] = whole
    mentions: dict[object, tuple[Mention, str, list[ast.Call | None]]] = {}
    for each in mentions_in(top):
        end = arguments_of(each.call)
        key = each.root, each.attributes, each.is_changed, end
        mentions.setdefault(key, (each, end, []))[2].append(each.call)
    nodes = list(ast.walk(top))
    kinds = set(map(type, nodes))
    names = {"format"} if ast.JoinedStr in kinds else set()
    keywords = {node.arg for node in nodes if isinstance(node, ast.keyword)}
    if "basicConfig" in usage_of(source).mentioned and keywords & {"filename", "stream", None}:
        names.add("addHandler")
    names |= {it for it in keywords if it == "detect_types"} | _implied_by_formats(nodes)
    calls = [node for node in nodes if isinstance(node, ast.Call)]
    methods = [it for it in calls if isinstance(it.func, ast.Attribute)]
    bare = {_last_name(it.func) for it in methods if not it.args and not it.keywords}
    if _may_spell_dates(nodes, calls):
        names.add("nl_langinfo")
    if _reads_an_array(nodes, calls):
        names.add("tobytes")
    return _Syntax(
        list(mentions.values()),
        imported,
        names=names,
        texts=_variables_read(nodes),
        catches=ast.ExceptHandler in kinds,
        converts_times="timestamp" in bare or "astimezone" in map(_last_name, methods),
        adopts_local_zone="astimezone" in bare,
        sets_zones=any(map(_sets_zone, calls)),
        casts_to_longs=any(map(_casts_to_longs, nodes)),
        # Without closefd, discarding the stream closes the descriptor, and the call fails.
        opens_descriptor="closefd" in keywords or any(map(_opens_stdout, nodes)),
    )


def _implied_by_formats(nodes: list[ast.AST]) -> set[str]:
    """Returns the functions that specifications such as `{day:%d}` and `{count:n}` call."""
    specifications = []
    for node in nodes:
        match node:
            case ast.FormattedValue(format_spec=ast.JoinedStr(parts)):
                texts = (str(it.value) for it in parts if isinstance(it, ast.Constant))
                specifications.append("".join(texts))
                if [type(it) for it in parts] == [ast.FormattedValue]:
                    specifications.append("%c")  # It can be any specification.
            case ast.Call(ast.Name("format"), [_, given]):
                specifications.append(str(given.value) if isinstance(given, ast.Constant) else "%c")
            case ast.Constant(str(text)):
                specifications += re.findall(r"\{[\w.]*:([^{}]*)\}", text)
    implied = {"strftime": r".*%.+", "localeconv": r"[^%]*n"}
    names = {it for it in implied if any(map(_compiled(implied[it]).fullmatch, specifications))}
    if any("%" in it[:-1] and not NUMERIC_DATE.fullmatch(it) for it in specifications):
        names.add("nl_langinfo")
    return names


def _last_name(node: ast.AST) -> str:
    """Returns the name that an expression ends with, or that of the function which it calls."""
    match node:
        case ast.Call(function):
            return _last_name(function)
        case ast.Name(name) | ast.Attribute(_, name) | ast.alias(name):
            return name
    return ""


def _may_spell_dates(nodes: list[ast.AST], calls: list[ast.Call]) -> bool:
    """Returns whether a format of `strftime` or `strptime` may depend on the locale."""
    uses = {it for it in nodes if _last_name(it) in DATE_FORMATTERS}
    for call in calls:
        match call.args[_last_name(call) == "strptime" :]:
            case [ast.Constant(str(text)), *_] if NUMERIC_DATE.fullmatch(text):
                uses -= {call, call.func}
    return bool(uses)


def _reads_an_array(nodes: list[ast.AST], calls: list[ast.Call]) -> bool:
    """Returns whether a function hashes, encodes or writes an `array` that it has created."""
    arrays = {"array"}
    for node in nodes:
        if isinstance(node, (ast.Assign, ast.AnnAssign)) and node.value:
            if _last_name(node.value) == "array":
                targets = node.targets if isinstance(node, ast.Assign) else [node.target]
                arrays.update(filter(None, map(_last_name, targets)))
    readers = (it for it in calls if BUFFER_READER.fullmatch(_last_name(it)))
    return any(_last_name(argument) in arrays for it in readers for argument in it.args)


def _sets_zone(call: ast.Call) -> bool:
    texts = (str(it.value) for it in call.args if isinstance(it, ast.Constant))
    if _last_name(call) == "strptime" and any("%z" in it for it in texts):
        return True
    return _last_name(call) == "localize" or any(it.arg == "tzinfo" for it in call.keywords)


def _has_portable_format(call: ast.Call | None) -> bool:
    match call.args[0] if call and call.args else None:
        case ast.Constant(str(text)):
            return not NATIVE_WORDS.match(text)
        case ast.JoinedStr([ast.Constant(str(text)), *_]) | ast.BinOp(ast.Constant(str(text))):
            return text.startswith(tuple("<>=!"))
    return False


def _casts_to_longs(node: ast.AST) -> bool:
    match node:
        case ast.Call(ast.Attribute(_, "cast"), [ast.Constant("l" | "L" | "@l" | "@L"), *_]):
            return True
    return False


def _opens_stdout(node: ast.AST) -> bool:
    match node:
        case ast.Call(ast.Name(name) | ast.Attribute(_, name), [ast.Constant(1), *_]):
            return name in ("open", "FileIO")
    return False


def _variables_read(nodes: list[ast.AST]) -> set[str]:
    """Returns the texts that may name environment variables that a function reads but does not
    set. If it reads one before it sets it, the rider `watch` reports that."""
    uses = {it for it in nodes if getattr(it, "attr", getattr(it, "id", "")) in ACCESSORS}
    texts = {it.value for it in nodes if isinstance(it, ast.Constant)}
    for node in nodes:
        match node:
            case ast.Subscript(owner, key, ast.Store()) if owner in uses:
                uses.remove(owner)
                texts.discard(getattr(key, "value", None))
            case ast.Attribute(owner, "update"):
                uses.discard(owner)
    return {it for it in texts if uses and isinstance(it, str) and it.isidentifier()}
