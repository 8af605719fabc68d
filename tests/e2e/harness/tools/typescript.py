# SPDX-License-Identifier: Apache-2.0
"""Compiles TypeScript against the types that openapi-typescript makes of /openapi.json."""

from pathlib import Path

from .packages import CACHE, installed, succeed

PACKAGES = ["openapi-typescript@7.13.0", "openapi-fetch@0.17.0", "typescript@5.9.3",
            "@types/node@26.6.13"]


def compile_with_api(source: Path, document: Path) -> None:
    """Writes JavaScript beside `source`, which imports from "./vcp". A type error fails a test."""
    packages = installed(CACHE / "clients" / "node", PACKAGES,
                         ["npm", "install", "--silent", "--prefix", ".", *PACKAGES])
    (source.parent / "node_modules").symlink_to(packages / "node_modules")
    programs = packages / "node_modules" / ".bin"
    succeed(programs / "openapi-typescript", document, "-o", "vcp.d.ts", cwd=source.parent)
    succeed(programs / "tsc", "--strict", "--module", "nodenext", "--target", "es2022",
            "--types", "node", source.name, cwd=source.parent)
