# SPDX-License-Identifier: Apache-2.0
"""Key agreement, masks, encryption and secret sharing, built on `cryptography`."""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Iterable
from typing import Any

import numpy
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

Array = Any  # a numpy array

# Secrets are shared modulo the order of Ed25519's group, for which libsodium has the arithmetic.
PRIME = 2**252 + 27742317777372353535851937790883648493
KEY_BYTES = 32  # also the size of a secret, a share and a hash
NONCE_BYTES = 12
BLOCK_BYTES = 16
CHUNK_WORDS = 1 << 15  # A chunk and its temporary arrays fit in a core's cache.


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def digest_text(digest: bytes) -> str:
    return f"sha256:{digest.hex()}"


def public_bytes(key: X25519PrivateKey | Ed25519PrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)


def derive(secret: bytes, context: bytes, purpose: str) -> bytes:
    """Derives a key that is only valid for one purpose in the attempt with this context."""
    return HKDF(SHA256(), KEY_BYTES, salt=context, info=purpose.encode()).derive(secret)


def agree(own: X25519PrivateKey, public_key: bytes) -> bytes:
    return own.exchange(X25519PublicKey.from_public_bytes(public_key))


def seal(key: bytes, plain: bytes) -> bytes:
    nonce = secrets.token_bytes(NONCE_BYTES)
    return nonce + AESGCM(key).encrypt(nonce, plain, None)


def unseal(key: bytes, sealed: bytes) -> bytes:
    return AESGCM(key).decrypt(sealed[:NONCE_BYTES], sealed[NONCE_BYTES:], None)


def new_secret() -> bytes:
    return secrets.randbelow(PRIME).to_bytes(KEY_BYTES, "little")


def split(secret: bytes, threshold: int, points: Iterable[int]) -> list[bytes]:
    """Returns Shamir shares at nonzero `points`. Any `threshold` of them determine the secret."""
    coefficients = [secrets.randbelow(PRIME) for _ in range(threshold - 1)]
    coefficients.append(int.from_bytes(secret, "little"))
    shares = []
    for x in points:
        y = 0
        for coefficient in coefficients:
            y = (y * x + coefficient) % PRIME
        shares.append(y.to_bytes(KEY_BYTES, "little"))
    return shares


def to_words(values: Array, bits: int) -> Array:
    """Converts whole floats to integers. One of 128 bits is a row of its low and its high half."""
    if bits < 128:
        return values.astype(f"<i{bits // 8}")

    def halves(magnitudes: Array) -> Array:
        high, low = numpy.divmod(magnitudes, 2.0**64)
        return numpy.stack([low, high], axis=1).astype("<u8")

    words = halves(numpy.maximum(values, 0))
    _add(words, halves(numpy.maximum(-values, 0)), -1)
    return words


def _add(words: Array, terms: Array, sign: int) -> None:
    """Adds or subtracts in place, and wraps around."""
    apply = numpy.add if sign > 0 else numpy.subtract
    if words.ndim == 2:
        carries = (~words[:, 0] if sign > 0 else words[:, 0]) < terms[:, 0]
        apply(words[:, 1], carries, out=words[:, 1])
    apply(words, terms, out=words)


class Masks:
    """The AES-256-CTR streams that hide one upload. Each key has a sign of 1 or -1."""

    def __init__(self, keys: Iterable[tuple[int, bytes]]) -> None:
        self._streams = [
            (sign, Cipher(algorithms.AES(key), modes.CTR(bytes(BLOCK_BYTES))).encryptor())
            for sign, key in keys
        ]
        self._zeros = bytes(BLOCK_BYTES * CHUNK_WORDS)
        self._buffer: Any = bytearray(BLOCK_BYTES * (CHUNK_WORDS + 1))

    def hide_words(self, words: Array) -> bytes:
        """Masks up to CHUNK_WORDS integers from `to_words` in place, and returns their bytes."""
        zeros = self._zeros[: words.nbytes]
        mask = numpy.frombuffer(self._buffer, words.dtype, words.size).reshape(words.shape)
        for sign, stream in self._streams:
            stream.update_into(zeros, self._buffer)
            _add(words, mask, sign)
        return bytes(words.tobytes())

    def hide_number(self, number: int) -> bytes:
        """Masks one 128-bit integer."""
        for sign, stream in self._streams:
            number += sign * int.from_bytes(stream.update(bytes(BLOCK_BYTES)), "little")
        return (number % (1 << 128)).to_bytes(BLOCK_BYTES, "little")
