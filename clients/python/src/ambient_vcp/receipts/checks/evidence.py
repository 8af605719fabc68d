# SPDX-License-Identifier: Apache-2.0
"""Checks that a receipt is in the log, and that witnesses have seen the same log.

The formats are C2SP's signed-note, tlog-checkpoint and tlog-cosignature.
"""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from hashlib import sha256

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from .basics import Json, canonical, integer, require

LOG, WITNESS = b"\1", b"\4"  # signature types
MAX_SIGNATURES = 100


@dataclass(frozen=True)
class Key:
    """The verifier key of a log or of a witness."""

    name: str
    id: bytes
    public: bytes

    def signed(self, message: str, signature: bytes) -> bool:
        try:
            Ed25519PublicKey.from_public_bytes(self.public).verify(signature, message.encode())
        except InvalidSignature:
            return False
        return True


def read_keys(text: str, kind: bytes) -> list[Key]:
    """Parses keys of the form `name+hash+base64`, and skips comments. Raises ValueError."""
    lines = (line for line in text.splitlines() if not line.lstrip().startswith("#"))
    return [_read_key(word, kind) for line in lines for word in line.split()]


def _read_key(text: str, kind: bytes) -> Key:
    if text.startswith("PRIVATE+KEY+"):
        raise ValueError("this is a secret key, which must stay on the server: use its public key")
    name, _, rest = text.partition("+")
    id, _, encoded = rest.partition("+")
    try:
        typed = b64decode(encoded, validate=True)
    except ValueError:
        typed = b""
    key = Key(name, sha256(name.encode() + b"\n" + typed).digest()[:4], typed[1:])
    if typed[:1] != kind or len(key.public) != 32 or key.id.hex() != id:
        owner = "log" if kind == LOG else "witness"
        raise ValueError(f"{name:.100} is not the verifier key of a {owner} (name+hash+base64)")
    return key


@dataclass(frozen=True)
class Note:
    """A signed note. Each signature carries the name and id of its key."""

    text: str
    signatures: list[tuple[str, bytes, bytes]]

    @staticmethod
    def read(note: str) -> Note:
        text, blank, rest = note.rpartition("\n\n")
        *lines, unfinished = rest.split("\n")
        if not blank or unfinished or len(lines) > MAX_SIGNATURES:
            raise ValueError("the checkpoint is not a signed note")
        signatures = []
        for line in lines:
            dash, name, encoded = line.split(" ")
            content = b64decode(encoded, validate=True)
            if dash != "\u2014" or len(content) <= 4:
                raise ValueError("the checkpoint has a line that is not a signature")
            signatures.append((name, content[:4], content[4:]))
        return Note(text + "\n", signatures)

    def naming(self, keys: Sequence[Key]) -> list[tuple[Key, bytes]]:
        """Returns the signatures that claim to be from one of `keys`."""
        return [
            (key, signature)
            for key in keys
            for name, id, signature in self.signatures
            if (name, id) == (key.name, key.id)
        ]


def check_evidence(evidence: Json, keys: Sequence[Key]) -> Json:
    """Returns the receipt, after checking that a signed checkpoint covers it."""
    receipt: Json = evidence["receipt"]
    require(isinstance(receipt, dict), "the response has no receipt")
    size, root = _open_checkpoint(Note.read(evidence["checkpoint"]), keys)
    require(size == integer(evidence["tree_size"]), "the checkpoint is for a different tree size")
    proof = [b64decode(node, validate=True) for node in evidence["inclusion_proof"]]
    entry = sha256(canonical(receipt)).digest()
    found = _root_by_inclusion(entry, integer(evidence["leaf_index"]), size, proof)
    require(found == root, "the log does not contain this receipt")
    return receipt


def _open_checkpoint(note: Note, keys: Sequence[Key]) -> tuple[int, bytes]:
    origin, size, root, *_ = note.text.split("\n")
    signatures = note.naming(keys)
    for key, signature in signatures:
        require(key.signed(note.text, signature), "the checkpoint's signature is invalid")
    require(any(key.name == origin for key, _ in signatures), _unknown_signer(origin, keys))
    return int(size), b64decode(root, validate=True)


def _unknown_signer(origin: str, keys: Sequence[Key]) -> str:
    """Anyone can make such a checkpoint, so the advice leads to the operator, not to its key."""
    if any(key.name == origin for key in keys):
        cause = "The operator may have rotated the log's key"
    else:
        cause = (
            f"It names another log, {origin[:200]!r}. A coordinator begins a new log with a new "
            "key after a restore or lost commits"
        )
    return (
        f"the checkpoint is not signed by any known key. {cause}, but an impostor would look the "
        "same. Ask the operator what happened, and get the key over a channel that you trust, not "
        "from this server. Saved receipts need the key of their time, so keep the old one too"
    )


def _root_by_inclusion(entry: bytes, index: int, size: int, proof: Sequence[bytes]) -> bytes | None:
    """Computes the root from an inclusion proof (RFC 9162, 2.1.3.2). Returns None if the proof has
    the wrong length."""
    if index >= size:
        return None
    node, at, last = sha256(b"\0" + entry).digest(), index, size - 1
    for sibling in proof:
        if last == 0 or len(sibling) != len(node):
            return None
        if at % 2 == 1 or at == last:
            node = sha256(b"\1" + sibling + node).digest()
            while at % 2 == 0 and at != 0:
                at, last = at // 2, last // 2
        else:
            node = sha256(b"\1" + node + sibling).digest()
        at, last = at // 2, last // 2
    return node if last == 0 else None


@dataclass(frozen=True)
class Witnesses:
    """The trusted witnesses, and how many of them must have cosigned."""

    keys: tuple[Key, ...] = ()
    required: int = 0

    @staticmethod
    def read(text: str, required: int | None) -> Witnesses:
        """Parses witness keys. All witnesses are required by default."""
        keys = read_keys(text, WITNESS)
        return Witnesses(tuple(keys), len(distinct(keys)) if required is None else required)

    def signers(self, checkpoint: str, log_keys: Sequence[Key]) -> list[str]:
        """Returns the names of the witnesses that cosigned a checkpoint. Raises ReceiptError for an
        invalid cosignature."""
        note = Note.read(checkpoint)
        signatures = note.naming(self.keys)
        for key, signature in signatures:
            time = int.from_bytes(signature[:8], "big")
            message = f"cosignature/v1\ntime {time}\n{note.text}"
            require(
                time < 2**63 and key.signed(message, signature[8:]),
                f"the cosignature of {key.name} is invalid",
            )
        own = {key.public for key in log_keys}
        return [key.name for key in distinct(k for k, _ in signatures if k.public not in own)]


def distinct(keys: Iterable[Key]) -> list[Key]:
    """Returns one key per witness. Keys that share a name or public key count as one witness."""
    found: list[Key] = []
    for key in keys:
        if not any(key.name == other.name or key.public == other.public for other in found):
            found.append(key)
    return found
