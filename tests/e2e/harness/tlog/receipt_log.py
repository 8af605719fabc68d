# SPDX-License-Identifier: Apache-2.0
"""An independent check of the receipt log, which recomputes the RFC 6962 tree from its entries."""

import base64
import hashlib


def merkle_root(hashes):
    if not hashes:
        return hashlib.sha256().digest()
    if len(hashes) == 1:
        return hashes[0]
    split = 1
    while split * 2 < len(hashes):
        split *= 2
    pair = merkle_root(hashes[:split]) + merkle_root(hashes[split:])
    return hashlib.sha256(b"\x01" + pair).digest()


def checkpoint_of(daemon):
    answer = daemon.anonymous.get("/log/checkpoint")
    assert answer.status == 200
    assert answer.header("Content-Type").startswith("text/plain")
    origin, size, root = answer.body.decode().split("\n")[:3]
    return origin, int(size), base64.b64decode(root)


def entries_of(daemon, size):
    """Returns the entries of the log, read from its entry bundles."""
    entries = []
    for index in range((size + 255) // 256):
        width = min(256, size - 256 * index)
        partial = "" if width == 256 else f".p/{width}"
        answer = daemon.anonymous.get(f"/log/tile/entries/{index:03}{partial}")
        assert answer.status == 200 and len(answer.body) == 34 * width
        for at in range(0, len(answer.body), 34):
            assert answer.body[at:at + 2] == b"\x00\x20"
            entries.append(answer.body[at + 2:at + 34])
    return entries


def checked_log(daemon):
    """Returns all entries of the log, after checking that they hash to the checkpoint's root."""
    _, size, root = checkpoint_of(daemon)
    entries = entries_of(daemon, size)
    assert merkle_root([hashlib.sha256(b"\x00" + entry).digest() for entry in entries]) == root
    return entries
