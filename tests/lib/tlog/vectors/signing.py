# SPDX-License-Identifier: Apache-2.0
"""A small log with fixed keys, which signs whatever receipt it is given."""

import json
from base64 import b64encode
from hashlib import sha256
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

Json = dict[str, Any]
LOG_KEY, WITNESS_KEY = b"\1", b"\4"


def base64(data: bytes) -> str:
    return b64encode(data).decode()


def digest(text: str) -> str:
    return "sha256:" + sha256(text.encode()).hexdigest()


def canonical(value: Any) -> str:
    """Returns the JSON of RFC 8785, which sorts names in UTF-16."""
    if isinstance(value, dict):
        names = sorted(value, key=lambda name: name.encode("utf-16-be"))
        return "{" + ",".join(f"{canonical(name)}:{canonical(value[name])}" for name in names) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(canonical, value)) + "]"
    return json.dumps(value, ensure_ascii=False)


class Key:
    """A key whose secret follows from `seed`, by default from its name."""

    def __init__(self, name: str, kind: bytes, seed: str = "") -> None:
        self.name = name
        self.secret = Ed25519PrivateKey.from_private_bytes(sha256((seed or name).encode()).digest())
        typed = kind + self.secret.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        self.id = sha256(name.encode() + b"\n" + typed).digest()[:4]
        self.verifier = f"{name}+{self.id.hex()}+{base64(typed)}"

    def line(self, signature: bytes) -> str:
        return f"— {self.name} {base64(self.id + signature)}\n"

    def sign(self, text: str) -> str:
        return self.line(self.secret.sign(text.encode()))

    def cosign(self, text: str, time: int = 1_800_000_000, claimed_time: int = 0) -> str:
        signature = self.secret.sign(f"cosignature/v1\ntime {time}\n{text}".encode())
        return self.line((claimed_time or time).to_bytes(8, "big") + signature)


LOG = Key("log.test", LOG_KEY)


def evidence_for(receipt: Json) -> Json:
    """Returns the receipt as leaf 1 of a tree with three leaves."""
    first, last = sha256(b"first").digest(), sha256(b"last").digest()
    leaf = sha256(b"\0" + sha256(canonical(receipt).encode()).digest()).digest()
    root = sha256(b"\1" + sha256(b"\1" + first + leaf).digest() + last).digest()
    text = f"{LOG.name}\n3\n{base64(root)}\n"
    return {
        "receipt": receipt,
        "leaf_index": 1,
        "tree_size": 3,
        "inclusion_proof": [base64(first), base64(last)],
        "checkpoint": f"{text}\n{LOG.sign(text)}",
    }
