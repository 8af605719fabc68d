# SPDX-License-Identifier: Apache-2.0
"""Chooses the riders that observe a call. Each one changes the task, and so what `reuse` finds."""

from __future__ import annotations

import json
import re
import sys
from pathlib import Path
from typing import Any

from ..calls.encoding import expand
from .function_names import usage_of
from .habits.references import ENVIRONMENT, GLOBS
from .layer import Layer
from .riders import folder_names, printing, refusals, watch, written_files
from .riding import run_first
from .sent_paths import hidden_folders

SQLITE = r"_?sqlite3\b.*"
# Matches JSON in which a text or a string literal has such a folder, other than below the root.
SPECIAL_FOLDER = re.compile(r"""(["']|[^"']/)(tmp|state|dev)[/"'\\]""")
# The references for which a call gets each part of the rider `refusals`.
REFUSED = {
    r"(subprocess|os\.popen)\b.*": refusals.watch_subprocess,
    r"_?signal\b.*": refusals.watch_signal,
    r"os\.(system|fork)\b.*": refusals.watch_os,
    r"(threading\.(Thread|Timer)|(concurrent|multiprocessing)\..*(ThreadPool|dummy)).*": (
        refusals.watch_threads
    ),
    rf"({'|'.join(refusals.MISSING_MODULES)})\b.*": refusals.watch_imports,
    r"_?locale\b.*|calendar\.(Locale|different_locale).*": refusals.watch_locales,
}
# With these names, the bytes of an array may matter.
ARRAY_BYTES = {"frombytes", "tobytes", "fromfile", "tofile", "itemsize", "byteswap", "memoryview"}
ARRAY_BYTES |= {"bytes", "bytearray", "readinto"}
# With these references, a call may import modules whose source the caller does not examine.
IMPORTERS = r"(sys\.path|importlib|runpy)\b.*"
# The references for which a call gets `refusals.watch_arguments`.
COMMAND_LINE = r"(sys\.argv|argparse|optparse)\b.*"
# The references for which a call gets the rider `framing`.
REAL_STDOUT = r"sys\.__stdout__\b.*|(os|posix|nt)\.(writev?|fdopen)\b.*"


def watch_code(layer: Layer) -> None:
    terms, habits = layer.context.terms, layer.habits
    reads_variables = habits.refers_to(ENVIRONMENT)
    if terms.has_scratch or habits.needs_scratch or habits.may_overlook_files or reads_variables:
        run_first(layer, watch.install, terms.keeps_files)
        if reads_variables:
            run_first(layer, watch.watch_variables)
        if not GLOBS.isdisjoint(habits.names):
            run_first(layer, watch.watch_globs)
        if terms.keeps_files and habits.refers_to(SQLITE):
            run_first(layer, watch.watch_databases)


def watch_refusals(layer: Layer) -> None:
    if layer.context.terms.is_reusable:
        return
    context, habits = layer.context, layer.habits
    imports = {it.module for source in habits.functions for it in usage_of(source).imports}
    has_modules = habits.imports_files or habits.refers_to(IMPORTERS)
    has_modules |= "__import__" in habits.names
    has_unseen_code = has_modules or context.has_packages
    needed: dict[Any, object] = {
        watcher: habits.refers_to(references) or any(re.match(references, it) for it in imports)
        for references, watcher in REFUSED.items()
    }
    needed |= {
        refusals.watch_arguments: sys.argv[1:] and habits.refers_to(COMMAND_LINE),
        refusals.watch_stdout: habits.opens_descriptor or has_modules,
        refusals.divert_stdout: has_unseen_code,
        refusals.complete_stdout: context.terms.returns_printed,
        refusals.watch_structs: habits.may_pack_longs,
        refusals.note_cast: habits.casts_to_longs,
        refusals.watch_hashes: habits.uses_hashes,
        refusals.watch_seeds: habits.refers_to(r"random\b.*") and habits.names & {"seed", "Random"},
        refusals.watch_dates: has_unseen_code or "strftime" in habits.names,
        refusals.watch_patterns: GLOBS & habits.names,
    }
    watchers: list[Any] = [(watcher,) for watcher, is_needed in needed.items() if is_needed]
    if habits.refers_to(r"array\.array\b.*"):
        watchers.append((refusals.watch_arrays, not ARRAY_BYTES.isdisjoint(habits.names)))
    for watcher in watchers:
        run_first(layer, refusals.install)
        run_first(layer, *watcher)


def keep_printed_text(layer: Layer) -> None:
    if layer.context.terms.returns_printed:
        run_first(layer, printing.install)
        layer.own_habits().changed.add("stdout")  # A printed time is now part of the result.


def watch_paths(layer: Layer, may_lose: bool) -> None:
    if may_lose:
        keeps_files = layer.context.terms.keeps_files
        run_first(layer, written_files.install, watch.REPORT, watch.install, keeps_files)
    if hidden_folders(layer.files):
        run_first(layer, folder_names.install, watch.REPORT)


def may_lose_results(layer: Layer, trees: Any) -> bool:
    """Returns whether `watch` alone could overlook a result of the code and values in `trees`."""
    context, habits, terms = layer.context, layer.habits, layer.context.terms
    has_inputs = bool(context.files) or any(isinstance(it, Path) for it in layer.files.values())
    if terms.keeps_files:
        if has_inputs or context.has_packages or terms.env:  # Any of these may supply a path.
            return True
        return bool(SPECIAL_FOLDER.search(json.dumps(trees, default=expand)))
    # Packages bring scratch space whether or not the call means to write.
    return has_inputs and (
        habits.needs_scratch
        or (terms.has_scratch and (not context.has_packages or habits.refers_to(SQLITE)))
    )
