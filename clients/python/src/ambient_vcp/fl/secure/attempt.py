# SPDX-License-Identifier: Apache-2.0
"""A client's side of the protocol (Bonawitz et al. 2017, ePrint 2017/281), without any network.

Every message is in the journal before it is sent, and a repeated request gets the same message.
A coordinator therefore gains nothing by asking twice, or by making the client restart.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable
from functools import cached_property

from cryptography.exceptions import InvalidSignature, InvalidTag
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from . import primitives
from .charter import Charter
from .messages import PROTOCOL, Message, Prompt, ProtocolError, require
from .primitives import KEY_BYTES, Masks, derive, new_secret, public_bytes, sha256
from .site import Journal, Site

# Hides the client's update under these masks, and returns what the client signs for it.
WriteUpload = Callable[[Masks], bytes]


def position_in(journal: Journal) -> tuple[int, int, str]:
    """Returns the round, the number and the model of the last attempt that the site has begun."""
    round, attempt, model = json.loads(journal.entries.get("position", b'[0, 0, ""]'))
    return round, attempt, model


class Attempt:
    """One attempt at a round, which begins or continues with `prompt`."""

    def __init__(self, site: Site, charter: Charter, journal: Journal, prompt: Prompt) -> None:
        self._site = site
        self._charter = charter
        self._journal = journal
        self._prompt = prompt
        self._name = charter.name_of(site.public_key)
        parts = [PROTOCOL, charter.fingerprint, prompt.round, prompt.attempt, prompt.model]
        if prompt.evaluation_only:
            # Otherwise the others' totals, which are partly known, could unmask one site's values.
            parts.append("evaluation")
        self._context = sha256("".join(f"{part}\n" for part in parts).encode())
        if journal.entries.get("context") != self._context:
            self._begin()

    def answer(self, write_upload: WriteUpload) -> Message:
        """Returns the message that the prompt asks for. Raises ProtocolError if that is unsafe."""
        step = self._prompt.step
        if step not in self._journal.entries:
            actions: dict[str, Callable[[], None]] = {
                "keys": self._advertise,
                "shares": self._share,
                "upload": lambda: self._upload(write_upload),
                "confirm": self._confirm,
                "reveal": self._reveal,
            }
            actions[step]()
        body = self._journal.entries[step]
        return Message(
            self._name, step, body, self._site.sign(self._signed(self._name, step, body))
        )

    def _begin(self) -> None:
        prompt, entries = self._prompt, self._journal.entries
        self._charter.admit(prompt.round, prompt.model)
        round, attempt, model = position_in(self._journal)
        if prompt.round == round:
            require(prompt.model == model, f"the model of round {round} has changed")
            require(
                "reveal" not in entries,
                f"this site has released its shares of round {round}, and will not repeat it",
            )
        require(
            (prompt.round, prompt.attempt) > (round, attempt),
            f"the coordinator has gone back from round {round}, attempt {attempt}, "
            f"to round {prompt.round}, attempt {prompt.attempt}",
        )
        self._journal.replace(
            position=json.dumps([prompt.round, prompt.attempt, prompt.model]).encode(),
            context=self._context,
            channel=new_secret(),
            pairing=new_secret(),
            seed=new_secret(),
        )

    # --- The five steps

    def _advertise(self) -> None:
        commitment = derive(self._recall("seed"), self._context, "commitment")
        self._journal.add(
            keys=public_bytes(self._channel_key) + public_bytes(self._pairing_key) + commitment
        )

    def _share(self) -> None:
        roster = self._verified("keys")
        require(roster.get(self._name) == self._recall("keys"), "this site's keys are not listed")
        require(all(len(body) == 3 * KEY_BYTES for body in roster.values()), "malformed keys")
        distinct = {_part(body, index) for body in roster.values() for index in (0, 1)}
        require(len(distinct) == 2 * len(roster), "two clients have advertised the same key")

        points = [self._charter.point_of(name) for name in roster]
        of_seed = primitives.split(self._recall("seed"), self._charter.threshold, points)
        of_key = primitives.split(self._recall("pairing"), self._charter.threshold, points)
        sealed, agreed = [], {}
        for (name, keys), seed_share, key_share in zip(
            roster.items(), of_seed, of_key, strict=True
        ):
            try:
                channel = primitives.agree(self._channel_key, _part(keys, 0))
                agreed[name] = channel + primitives.agree(self._pairing_key, _part(keys, 1))
            except ValueError as error:
                raise ProtocolError(f"{name!r} has advertised an invalid key") from error
            key = derive(channel, self._context, f"shares for {name}")
            sealed.append(primitives.seal(key, seed_share + key_share))
        self._journal.add(shares=b"".join(sealed), agreed=_pack(agreed))

    def _upload(self, write_upload: WriteUpload) -> None:
        agreed = _unpack(self._recall("agreed"))
        held = {}
        masks = [(1, derive(self._recall("seed"), self._context, "own mask"))]
        for name, message in self._listed("shares").items():
            require(name in agreed, f"there are shares from {name!r}, which advertised no keys")
            key = derive(_part(agreed[name], 0), self._context, f"shares for {self._name}")
            try:
                held[name] = primitives.unseal(key, message.body)
            except (InvalidTag, ValueError) as error:
                raise ProtocolError(f"the shares from {name!r} are not authentic") from error
            if name != self._name:
                sign = 1 if self._name > name else -1
                masks.append((sign, derive(_part(agreed[name], 1), self._context, "pair mask")))
        require(self._name in held, "this site's shares are not listed")
        self._journal.add(upload=write_upload(Masks(masks)) + _hash_names(held), held=_pack(held))

    def _confirm(self) -> None:
        uploads, own = self._verified("upload"), self._recall("upload")
        require(uploads.get(self._name) == own, "this site is said to have dropped out")
        # Otherwise a survivor may be paired only with colluders and with clients that are said to
        # have dropped out, and opening its seed would remove its last mask.
        for name, body in uploads.items():
            require(body[-KEY_BYTES:] == own[-KEY_BYTES:], f"{name!r} was given other peers")
        require(uploads.keys() <= _unpack(self._recall("held")).keys(), "a survivor sent no shares")
        self._journal.add(confirm=_hash_names(uploads), survivors=_pack(uploads))

    def _reveal(self) -> None:
        if "confirm" not in self._journal.entries:  # That step ends with the first t signatures.
            self._confirm()
        survivors = _unpack(self._recall("survivors"))
        for name, body in self._verified("confirm").items():
            require(
                name in survivors and body == self._recall("confirm"),
                f"{name!r} has confirmed a different list of survivors",
            )
        held = _unpack(self._recall("held"))
        shares = (_part(both, 0 if name in survivors else 1) for name, both in held.items())
        # The secrets and the other kind of share are erased in the same write.
        kept = {name: self._recall(name) for name in ("position", "context", "upload", "confirm")}
        self._journal.replace(reveal=b"".join(shares), **kept)

    # --- Their parts

    def _listed(self, step: str) -> dict[str, Message]:
        """Returns the messages of a step, by sender and in order, if there are enough of them."""
        found = {each.client: each for each in self._prompt.messages if each.step == step}
        for name in found:
            require(name in self._charter.clients, f"{name!r} is not in the charter")
        require(
            len(found) >= self._charter.threshold,
            f"only {len(found)} clients took the step {step!r}; "
            f"the threshold is {self._charter.threshold}",
        )
        return dict(sorted(found.items()))

    def _verified(self, step: str) -> dict[str, bytes]:
        """Returns the bodies of these messages, if each was signed for this attempt."""
        listed = self._listed(step)
        for name, each in listed.items():
            try:
                self._charter.keys[name].verify(each.signature, self._signed(name, step, each.body))
            except InvalidSignature:
                raise ProtocolError(
                    f"the signature of {name!r} in the step {step!r} is invalid: the message was "
                    "altered, or that site was given another charter, round or model"
                ) from None
        return {name: each.body for name, each in listed.items()}

    def _signed(self, name: str, step: str, body: bytes) -> bytes:
        return f"{PROTOCOL}\n{step}\n{name}\n".encode() + self._context + body

    def _recall(self, name: str) -> bytes:
        require(
            name in self._journal.entries,
            f"the step {self._prompt.step!r} is out of order, according to {self._site.folder}",
        )
        return self._journal.entries[name]

    @cached_property
    def _channel_key(self) -> X25519PrivateKey:
        return self._private_key("channel")

    @cached_property
    def _pairing_key(self) -> X25519PrivateKey:
        return self._private_key("pairing")

    def _private_key(self, name: str) -> X25519PrivateKey:
        return X25519PrivateKey.from_private_bytes(derive(self._recall(name), self._context, name))


def _part(data: bytes, index: int) -> bytes:
    return data[index * KEY_BYTES : (index + 1) * KEY_BYTES]


def _hash_names(names: Iterable[str]) -> bytes:
    return sha256("".join(f"{name}\n" for name in names).encode())


def _pack(values: dict[str, bytes]) -> bytes:
    return json.dumps({name: value.hex() for name, value in values.items()}).encode()


def _unpack(packed: bytes) -> dict[str, bytes]:
    return {name: bytes.fromhex(value) for name, value in json.loads(packed).items()}
