# SPDX-License-Identifier: Apache-2.0
"""What a site keeps on its disk: its signing key, and what it has said in each job."""

from __future__ import annotations

import os
import sqlite3
from contextlib import closing
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from ...base.errors import MeshError
from .messages import to_base64
from .primitives import KEY_BYTES, public_bytes


class Site:
    """A site's identity, which is created in `folder` on first use.

    The folder also records what the site has revealed. While a job runs, never use a second copy
    of it or restore it from a backup.
    """

    def __init__(self, folder: str | os.PathLike[str]) -> None:
        self.folder = Path(folder).expanduser().resolve()
        self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        with closing(Journal(self.folder / "key.db", patience=30)) as journal:
            if "key" not in journal.entries:
                journal.add(key=os.urandom(KEY_BYTES))
            self._key = Ed25519PrivateKey.from_private_bytes(journal.entries["key"])
        self.public_key = to_base64(public_bytes(self._key))

    def __repr__(self) -> str:
        return f"<Site {self.public_key} in {self.folder}>"

    def sign(self, data: bytes) -> bytes:
        return self._key.sign(data)


class Journal:
    """Named values in a file that one client holds at a time. Each change is atomic and synced."""

    def __init__(self, path: Path, patience: float = 0) -> None:
        # Opening and closing an existing file would drop the locks that this process holds on it.
        if not path.exists():
            path.touch(mode=0o600)
        self._database = sqlite3.connect(path, timeout=patience)
        try:
            self._database.executescript("""
                PRAGMA journal_mode = TRUNCATE;
                PRAGMA synchronous = EXTRA;
                PRAGMA fullfsync = ON;
                PRAGMA secure_delete = ON;
                BEGIN EXCLUSIVE;
                PRAGMA locking_mode = EXCLUSIVE;
                CREATE TABLE IF NOT EXISTS entries (name TEXT PRIMARY KEY, value BLOB NOT NULL);
                COMMIT;
            """)
            self.entries: dict[str, bytes] = dict(self._database.execute("SELECT * FROM entries"))
        except sqlite3.Error as error:
            self.close()
            reason = "another client of this site is running" if "locked" in str(error) else error
            raise MeshError(f"cannot use {path}: {reason}") from error

    def add(self, **entries: bytes) -> None:
        self.replace(**{**self.entries, **entries})

    def replace(self, **entries: bytes) -> None:
        with self._database:
            self._database.execute("DELETE FROM entries")
            self._database.executemany("INSERT INTO entries VALUES (?, ?)", entries.items())
        self.entries = entries

    def close(self) -> None:
        self._database.close()
