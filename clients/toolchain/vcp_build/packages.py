# SPDX-License-Identifier: Apache-2.0
"""Decides what a build sees: the libraries that it names, and this machine's Boost and Eigen.

The machine's other headers belong to native libraries, so /usr/include itself stays hidden.
"""

import os
import re
from pathlib import Path

from . import BuildError, say

# The user names libraries in the first variable, and the build's tools get their folders.
NAMES, PREFIXES = "VCP_BUILD_LIBRARIES", "VCP_BUILD_PREFIXES"
OFFERED = ["include/boost", "include/eigen3", "share/eigen3", "share/pkgconfig/eigen3.pc"]
HEADER_FOLDERS = ["/usr/local/include", "/usr/include/x86_64-linux-gnu", "/usr/include"]
# These are empty, and exist only because projects still link with them.
EMPTY_BOOST_LIBRARIES = ("system", "date_time")
BOOST_ADVICE = (
    "Only Boost's headers come from this machine. Build its compiled libraries from their sources "
    "with vcp-build, and name their folder with -L or CMAKE_PREFIX_PATH."
)


def named_libraries() -> list[str]:
    return sorted(set(os.environ.get(NAMES, "").replace(",", " ").split()))


def naming_command(further: list[str]) -> str:
    return f"export {NAMES}={','.join(sorted({*named_libraries(), *further}))}"


def prefixes() -> list[Path]:
    return [Path(one) for one in os.environ.get(PREFIXES, "").split(os.pathsep) if one]


def with_named_libraries(inputs: list[str]) -> list[str]:
    """Adds their folders to a link, and what the used ones would bring along on Linux."""
    words = {os.path.basename(word) for one in inputs for word in one.split(",")}
    added = []
    for prefix in prefixes():
        added.append(f"-L{prefix}/lib")
        archives = prefix.glob("lib/lib*.a")
        if any(words & {one.name, f"-l{one.stem[3:]}", f"-l:{one.name}"} for one in archives):
            added += map(str, sorted(prefix.glob("needed/*.a")))
    # The switch may still be on, and these archives give only what is missing.
    return [*inputs, "-Wl,--no-whole-archive", *added] if added else inputs


def offer(root: Path) -> None:
    """Makes a root with links to the packages, which also work for one that is installed later."""
    for name in OFFERED:
        (root / "usr" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "usr" / name).symlink_to(f"/usr/{name}")


def compiler_options(root: Path) -> list[str]:
    return [f"-idirafter{root}/usr/include", f"-ffile-prefix-map={root}/usr=/usr"]


def names_hidden_folder(option: str) -> bool:
    folder = r"-(I|L|isystem|idirafter)/usr(/local)?/(include|lib|lib64)(/\w+-linux-gnu)?"
    return "/usr/" in option and bool(re.fullmatch(folder, os.path.normpath(option)))


def find_hidden_header(name: str) -> Path | None:
    return next(filter(Path.is_file, (Path(one, name) for one in HEADER_FOLDERS)), None)


def without_native_boost(inputs: list[str], is_library: bool) -> list[str]:
    """Removes Boost's empty libraries from a link, and stops at others that nobody has built."""
    folders = re.findall(r"[\0,]-L,?([^\0,]+)", "\0".join(["", *inputs]))

    def is_kept(word: str) -> bool:
        found = re.fullmatch(r"(?:-l|/usr/lib/.*lib)boost_([\w-]+)(\..*)?", word)
        if not found or any(any(Path(one).glob(f"lib{word[2:]}.*")) for one in folders):
            return True
        if found[1] not in EMPTY_BOOST_LIBRARIES:
            message = f"boost_{found[1]} is a compiled library. {BOOST_ADVICE}"
            if not is_library:
                raise BuildError(message)
            say(f"warning: {message}")  # It is only missed if a program needs its functions.
        return False

    return list(filter(is_kept, inputs))
