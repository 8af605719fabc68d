# SPDX-License-Identifier: Apache-2.0
"""Uses the parts of the standard library that need C libraries, data or an operating system.

This runs in the sandbox with scratch space. Standard input has what a desktop compressed.
"""

import asyncio  # noqa: F401
import bz2
import ctypes.util
import errno
import json
import lzma
import os
import socket
import sqlite3
import struct
import subprocess
import sys
import tempfile
import zoneinfo
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing
from datetime import datetime
from unittest import TestCase

check = TestCase()
given = {name: bytes.fromhex(text) for name, text in json.load(sys.stdin).items()}

check.assertEqual(bz2.decompress(given["bz2"]), given["plain"])
check.assertEqual(lzma.decompress(given["xz"]), given["plain"])
check.assertRaises(OSError, bz2.decompress, b"not compressed")
check.assertRaises(lzma.LZMAError, lzma.decompress, given["xz"][:-20] + bytes(20))

with tempfile.NamedTemporaryFile() as named, tempfile.TemporaryFile() as unnamed:
    for file in (named, unnamed):
        file.write(b"kept")
        file.seek(1)
        check.assertEqual(file.read(), b"ept")

with tempfile.TemporaryDirectory() as folder:
    with closing(sqlite3.connect(f"{folder}/data.db")) as database:
        database.execute("create table t (x integer primary key, y)")
        database.executemany("insert into t values (?, ?)", [(2**40 + i, i) for i in range(1000)])
        database.commit()
        database.execute("delete from t")
        database.rollback()
    with closing(sqlite3.connect(f"{folder}/data.db")) as database:
        database.create_function("twice", 1, lambda y: 2 * y)
        found = database.execute("select max(x), sum(twice(y)), sqrt(16), json('[ 1 ]') from t")
        check.assertEqual(found.fetchall(), [(2**40 + 999, 999000, 4.0, "[1]")])
        check.assertRaises(sqlite3.OperationalError, database.execute, "select z from t")
check.assertEqual(os.listdir("/tmp"), [])

berlin = zoneinfo.ZoneInfo("Europe/Berlin")
check.assertEqual(datetime(2024, 7, 1, tzinfo=berlin).isoformat(), "2024-07-01T00:00:00+02:00")
check.assertEqual(datetime(2024, 1, 1, tzinfo=berlin).tzname(), "CET")
check.assertEqual(zoneinfo.ZoneInfo("UTC").tzname(None), "UTC")
check.assertIn("America/Argentina/Salta", zoneinfo.available_timezones())
check.assertRaises(zoneinfo.ZoneInfoNotFoundError, zoneinfo.ZoneInfo, "Europe/Atlantis")
check.assertRaises(zoneinfo.ZoneInfoNotFoundError, zoneinfo.ZoneInfo, "Atlantis/Capital")

check.assertEqual(ctypes.sizeof(ctypes.c_long), struct.calcsize("l"))
check.assertIsNone(ctypes.util.find_library("m"))
for use in (lambda: subprocess.run(["true"]), lambda: ctypes.CDLL("libm.so"), socket.socket,
            lambda: ctypes.c_int(1), lambda: ctypes.cdll.LoadLibrary("libm.so")):
    with check.assertRaises(OSError) as raised:
        use()
    check.assertEqual(raised.exception.errno, errno.ENOTSUP)

check.assertRaises(NotImplementedError, ProcessPoolExecutor)

print(json.dumps({"bz2": bz2.compress(given["plain"]).hex(),
                  "xz": lzma.compress(given["plain"]).hex()}))
