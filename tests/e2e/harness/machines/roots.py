# SPDX-License-Identifier: Apache-2.0
"""Other systems for the programs of a release: root directories, and arm64 under emulation.

Each is a `Programs` whose programs are scripts that enter it, so the usual harness starts them.
"""

import contextlib
import ctypes
import os
import shlex
import socket
import struct
import threading
from collections.abc import Iterator
from pathlib import Path

from harness.programs import Programs
from harness.tools.packages import CACHE, installed, succeed

CLONE_NEWNET = 0x40000000

# Arguments: the root, a folder that it shares with the test, and the command.
ENTER_ROOT = """
for folder in /proc /dev "$1"; do
  mkdir -p "$0$folder" && mount --rbind "$folder" "$0$folder" || exit
done
shift
unset SSL_CERT_FILE SSL_CERT_DIR https_proxy HTTPS_PROXY all_proxy ALL_PROXY
exec chroot "$0" "$@"
"""

EMULATE_ARM64 = Path(__file__).resolve().parents[4] / "deploy/release/emulate-arm64"


def wrap(folder: Path, commands: dict[str, list[str | Path]]) -> Programs:
    """Returns programs that run these commands."""
    folder.mkdir()
    for name, command in commands.items():
        (folder / name).write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
        (folder / name).chmod(0o755)
    return Programs(folder)


def programs_in(root: Path, shared: Path) -> Programs:
    """Returns the programs in /usr/bin of a root, which sees `shared` at its usual path."""
    enter: list[str | Path] = ["unshare", "--mount", "sh", "-c", ENTER_ROOT, root, shared]
    names = ["dpkg", "vcp", "vcp-node", "vcpd"]
    return wrap(root.with_suffix(".bin"), {name: [*enter, f"/usr/bin/{name}"] for name in names})


def emulated(dist: Path, folder: Path) -> Programs:
    """Returns the arm64 programs of a release. They need Linux 6.7 or newer."""
    return wrap(
        folder / "arm64.bin",
        {name: [EMULATE_ARM64, dist / f"{name}-linux-arm64"] for name in ["vcp", "vcp-node"]},
    )


def bare_debian(release: str) -> Path:
    """Returns the cached root of a minimal Debian. Like a desktop, it has a name service that is
    not part of glibc."""
    wanted = ["--no-release-info", "--format", "$(REPO_URI)", "Release: bookworm"]
    mirror = succeed("apt-get", "indextargets", *wanted).split()[0]
    options = ["--variant=minbase", "--include=libnss-myhostname", release]
    (CACHE / "machines").mkdir(mode=0o700, parents=True, exist_ok=True)  # for set-user-ID programs
    command = ["unshare", "--mount", "debootstrap", *options, "root", mirror]
    return Path(installed(CACHE / "machines" / f"bare-{release}", options, command), "root")


@contextlib.contextmanager
def private_network() -> Iterator[None]:
    """Moves this thread, and what it starts, into a network that has only a loopback device."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as own:
        assert libc.unshare(CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        try:
            succeed("ip", "link", "set", "lo", "up")
            yield
        finally:
            assert libc.setns(own.fileno(), CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())


@contextlib.contextmanager
def name_server(name: str) -> Iterator[None]:
    """Serves DNS on 127.0.0.1. It knows one name, which has that address."""
    known = b"".join(bytes([len(label)]) + label.encode() for label in [*name.split("."), ""])

    def answer(query: bytes) -> bytes:
        question = query[12 : query.index(0, 12) + 5]
        asked, kind = question[:-4].lower(), question[-4:-2]
        flags = 0x8180 if asked == known else 0x8183  # the latter means "no such name"
        has_address = asked == known and kind == b"\0\1"
        record = struct.pack(">HHHIH4B", 0xC00C, 1, 1, 60, 4, 127, 0, 0, 1) if has_address else b""
        return query[:2] + struct.pack(">5H", flags, 1, has_address, 0, 0) + question + record

    def serve() -> None:
        while (received := server.recvfrom(512))[0]:
            server.sendto(answer(received[0]), received[1])

    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 53))
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            server.sendto(b"", server.getsockname())
            thread.join()
