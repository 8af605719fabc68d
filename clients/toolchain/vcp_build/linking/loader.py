# SPDX-License-Identifier: Apache-2.0
"""Does at link time what glibc's loader does when a program starts.

It finds the indirect dependencies, chooses among the definitions of each symbol, and orders the
constructors and destructors.
"""

import os
import re
from collections import Counter
from pathlib import Path

from .. import clang, say
from . import objects, shared
from .binary import Reader
from .linked import CALL, DROP, Module
from .objects import Object, Symbol
from .options import LinkOptions
from .shared import Library, Resolution

# LLVM turns destructors into a constructor of this name, which passes them to atexit.
REGISTERS_DESTRUCTORS = re.compile(rb"(\.L)?register_call_dtors")
START = b"__vcp_start_libraries"
DEFAULT_PRIORITY = 65535


def arguments_for(
    resolution: Resolution, options: LinkOptions, sysroot: Path, folder: Path
) -> list[str]:
    """Returns wasm-ld's arguments, with objects in `folder` in place of the shared libraries."""
    loaded = load(resolution, options)
    avoid_hidden_names(resolution.objects, list(loaded.values()))
    bind_symbols(resolution.objects, list(loaded.values()))
    start = list_constructors(initialisation_order(loaded), folder)
    users = [*resolution.objects, *(one.content for one in loaded.values())]
    if options.run_paths and any(b"dlopen" in one.required for one in users):
        start.append(list_run_paths(options.run_paths, folder))
    # The linker takes the first of several weak definitions, so the order of loading must stay.
    indirect = [one.content for name, one in loaded.items() if name not in resolution.needed]
    files = shared.write_objects([*resolution.arguments, *indirect], folder)
    system = [
        f"-l{name}"
        for library in loaded.values()
        for name in library.entries("system")
        if (sysroot / f"lib/lib{name}.a").exists()
    ]
    return [*files, *start, *resolution.archives, *system]


def load(resolution: Resolution, options: LinkOptions) -> dict[str, Library]:
    """Returns the libraries breadth first, which is the order in which symbols are looked up."""
    named = {one.name: one for one in resolution.libraries.values()}
    loaded = dict(resolution.needed)
    queue = list(loaded.values())
    while queue or (queue := last_resort(resolution, loaded)):
        library = queue.pop(0)
        loaded[library.name] = library
        for name in library.needed:
            if name not in loaded and (found := named.get(name) or find(name, library, options)):
                loaded[name] = found
                queue.append(found)
    return loaded


def last_resort(resolution: Resolution, loaded: dict[str, Library]) -> list[Library]:
    """Returns a library that --as-needed dropped, but without which the link would fail.

    Many linkers accept a library before the objects that use it.
    """
    present = [*resolution.objects, *(one.content for one in loaded.values())]
    missing = {name for one in present for name in one.required}
    missing.difference_update(*(one.defined for one in present))
    dropped = (one for one in resolution.libraries.values() if one.name not in loaded)
    return [one for one in dropped if not missing.isdisjoint(one.content.defined)][:1]


def find(name: str, user: Library, options: LinkOptions) -> Library | None:
    origin = str(user.path.resolve().parent)
    folders = [
        *options.run_paths,
        *filter(None, os.environ.get("LD_LIBRARY_PATH", "").split(":")),
        *(re.sub(r"\$\{?ORIGIN\}?", lambda _: origin, one) for one in user.entries("folder")),
        origin,
        *options.folders,
    ]
    for folder in folders:
        if library := shared.open_library(Path(folder, name)):
            library.name = name
            return library
    say(f"warning: {name}, which {user.path} needs, is not found; name its folder with -L")
    return None


def avoid_hidden_names(program: list[Object], libraries: list[Library]) -> None:
    """Renames a symbol in all libraries if the program has a private one of the same name."""
    private = {name for one in program for name in one.defined if one.defined[name].hidden}
    symbols = [symbol for one in libraries for symbol in one.content.defined.values()]
    clashing = private.intersection(one.name for one in symbols if not one.hidden)
    for library in libraries:
        for symbol in library.content.symbols:
            if symbol.name in clashing:
                symbol.name += b".shared"
                symbol.flags |= objects.EXPLICIT_NAME if symbol.flags & objects.UNDEFINED else 0


def bind_symbols(program: list[Object], libraries: list[Library]) -> None:
    """Makes the first exported definition of a name win, and keeps the private ones apart."""
    own = [(one, symbol) for one in program for symbol in one.defined.values()]
    taken = {symbol.name for one, symbol in own if not may_be_common(one, symbol)}
    definitions = Counter(symbol.name for _, symbol in own)
    definitions.update(symbol.name for one in libraries for symbol in one.content.defined.values())
    for library in libraries:
        bindings = library.entries("binding")
        for name, symbol in library.content.defined.items():
            if definitions[symbol.name] == 1:
                continue
            if name in library.exported and symbol.name not in taken:
                taken.add(symbol.name)
            elif (
                name not in library.exported
                or "-Bsymbolic" in bindings
                or ("-Bsymbolic-functions" in bindings and symbol.kind == objects.FUNCTION)
            ):
                symbol.flags = symbol.flags & ~objects.WEAK | objects.LOCAL
            # These options may have made the symbol private, so the linker reports the duplicate.
            elif not {"-version-script", "-exclude-libs"}.intersection(bindings):
                symbol.flags |= objects.WEAK
        # With these groups, the linker would discard private copies and their constructors.
        library.content.parts.pop(objects.COMDATS, None)


def may_be_common(content: Object, symbol: Symbol) -> bool:
    """Recognises C's variables under -fcommon, which take their first value from a library."""
    return (
        symbol.kind == objects.DATA
        and bool(symbol.flags & objects.WEAK)
        and symbol.place[0] in content.zeroed_segments
        and not symbol.name.startswith(b"_Z")
    )


def initialisation_order(loaded: dict[str, Library]) -> list[Library]:
    """Starts with the library that was loaded last, but puts dependencies before their users."""
    unvisited, order = dict(loaded), []

    def visit(name: str) -> None:
        if library := unvisited.pop(name, None):
            for dependency in library.needed:
                visit(dependency)
            order.append(library)

    for name in reversed(loaded):
        visit(name)
    return order


def place_in_library(initialiser: tuple[int, Symbol]) -> tuple[int, int]:
    """Makes plain destructors run first at exit, then atexit's, then those with a priority."""
    priority, symbol = initialiser
    if not REGISTERS_DESTRUCTORS.match(symbol.name):
        return 0, priority
    return 1 if priority == DEFAULT_PRIORITY else -1, priority


def list_constructors(libraries: list[Library], folder: Path) -> list[str]:
    """Moves the constructors to a list for linux/start.c, as priorities hold only in a library."""
    names: list[str] = []
    for library in libraries:
        content = library.content
        content.parts.pop(objects.INITIALISERS, None)
        for _, function in sorted(content.initialisers, key=place_in_library):
            names.append(f"__vcp_constructor_{len(names)}")
            content.symbols.append(Symbol(objects.FUNCTION, 0, names[-1].encode(), function.place))
    if not names:
        return []
    source, output = folder / "constructors.c", folder / "constructors.o"
    source.write_text(
        "".join(f"void {name}(void);" for name in names)
        + f"void (*const __vcp_library_constructors[])(void) = {{{', '.join(names)}, 0}};"
    )
    clang.compile_file([str(source)], output, [])
    return [str(output)]


def list_run_paths(paths: list[str], folder: Path) -> str:
    """Returns an object that tells linux/loading.c where else dlopen would look."""
    codes = ", ".join(map(str, os.fsencode(":".join(paths) + "\0")))
    source, output = folder / "run_paths.c", folder / "run_paths.o"
    source.write_text(f"const unsigned char __vcp_run_paths[] = {{{codes}}};")
    clang.compile_file([str(source)], output, [])
    return str(output)


def order_destructors(module: Module) -> None:
    """Registers the program's destructors before its constructors run, so that they run last."""

    def name_in(call: bytes) -> bytes:
        return module.names[Reader(call, len(CALL)).number()]

    for index, name in module.names.items():
        if name == b"__wasm_call_ctors":
            body = module.bodies[index]
            calls = re.findall(CALL + rb"[\x80-\xff]*[\x00-\x7f]" + DROP + b"*", body)
            first = list(map(name_in, calls)).index(START) + 1
            rest = sorted(
                calls[first:], key=lambda one: not REGISTERS_DESTRUCTORS.match(name_in(one))
            )
            module.bodies[index] = body.replace(b"".join(calls), b"".join(calls[:first] + rest))
