# SPDX-License-Identifier: Apache-2.0
"""Changes the files of packages that cannot run in the sandbox as they are.

The loader is part of every task with packages, so a repair there would change all of those tasks,
and they could no longer reuse earlier results.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

# The log is untrusted, so this matches only a project's name and version.
FAILED_IMPORT = re.compile(r"warning: the import of ([\w.-]{1,80} [\w.+!-]{1,40}) failed", re.ASCII)

# Takes the place of a module with native code. The importer may catch the error, so it is logged.
# A long log loses its middle, so a function logs it again when it packs its result.
PLACEHOLDER = """\
import sys

def report(result=None, pack=id):
    print("warning: the import of {release} failed, as it has native code", file=sys.__stderr__)
    return pack(result)

reported = vars(sys).setdefault("_vcp_native_imports", set())
if {release!r} not in reported:
    reported.add({release!r})
    report()
    if guest := sys.modules.get("ambient_vcp.guest"):
        guest.pack = lambda result, pack=guest.pack: report(result, pack)
raise ModuleNotFoundError({message!r}, name=__name__)
"""

PATCHED = frozenset({"dill"})  # the projects that `patched` changes


def placeholders(files: Mapping[str, bytes], release: str, message: str) -> dict[str, bytes]:
    """Returns a package's metadata, and modules whose import fails with the message. Its entry
    points are kept, so that a missing plugin is noticed too."""
    source = PLACEHOLDER.format(release=release, message=message).encode()
    metadata = re.compile(r"[^/]+\.dist-info/(METADATA|entry_points\.txt)")
    kept = {path: files[path] for path in filter(metadata.fullmatch, files)}
    return kept | dict.fromkeys(_outermost_modules(files), source)


def _outermost_modules(paths: Collection[str]) -> Iterator[str]:
    """Yields source files for the outermost modules. Namespace packages, such as `google`, do not
    count, because other projects share them."""
    found = (re.fullmatch(r"([\w/]+)(\.py|(\.[\w-]+)?\.(so|pyd))", path) for path in paths)
    modules = {it[1] for it in found if it}
    for module in modules:
        parts = module.split("/")
        packages = ("/".join([*parts[:end], "__init__"]) for end in range(1, len(parts)))
        yield next((it for it in packages if it in modules), module) + ".py"


def patched(files: dict[str, bytes]) -> dict[str, bytes]:
    """Lets dill be imported. It opens /dev/null only to learn the types of files, and has a mode
    for platforms without ctypes."""
    if (source := files.get("dill/_dill.py")) is None:
        return files
    source = source.replace(b"open(os.devnull,", b"open(__file__ + '.empty',")
    source = source.replace(b"HAS_CTYPES = True", b"HAS_CTYPES = False")
    return {**files, "dill/_dill.py": source, "dill/_dill.py.empty": b""}
