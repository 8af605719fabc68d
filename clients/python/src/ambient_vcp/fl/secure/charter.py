# SPDX-License-Identifier: Apache-2.0
"""The terms of a secure job, which its sites confirm with each other."""

from __future__ import annotations

import base64
import json
import math
from collections.abc import Iterator
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from .. import tensors
from ..presence import Request
from .messages import MAX_CLIENTS, PROTOCOL, SECOND_PROTOCOL, ProtocolError, require
from .noise import epsilon_after
from .primitives import digest_text, sha256

# The members that this package knows, by the object that has them. Those of `config` are the
# user's, and those of `strategy` tell only the coordinator what to do with a sum.
MEMBERS = {
    "": """protocol job_id first_model name rounds strategy min_clients target_clients
        max_samples_per_client max_update_bytes privacy sampling tensors config config_schedule
        secure keep_updates keep_best record_privacy""",
    "secure.": "clients threshold colluding range metrics grace_sec bits",
    "privacy.": "mechanism clip noise_multiplier epsilon delta",
    "record_privacy.": "epsilon delta clip sampling_rate steps batch_size",
    "tensors.": "frozen variances statistics trained",
    "config_schedule.": "from_round config",
}
# Sites of release 0.3.0 would ignore these, so only the second protocol may have them.
NEW_MEMBERS = {"record_privacy", "secure.bits"}
NARROW_BITS = 32


def _members(value: Any, prefix: str = "") -> Iterator[tuple[str, bool]]:
    """Yields the path of each member of a charter, and whether this package knows it."""
    for part in value if isinstance(value, list) else [value or {}]:
        for name, member in part.items():
            yield prefix + name, name in MEMBERS[prefix].split()
            if f"{prefix}{name}." in MEMBERS:
                yield from _members(member, f"{prefix}{name}.")


class Charter:
    """The sites of a job with their keys, its first model and all its settings.

    Print it, read it, and compare `fingerprint` with every other site over a channel that does not
    involve the coordinator. `terms` has the members of the job.
    """

    def __init__(self, text: str) -> None:
        self.fingerprint = digest_text(sha256(text.encode()))
        try:
            self.terms: dict[str, Any] = json.loads(text)
            self._check_protocol()
            secure = self.terms["secure"]
            self.first_model: str = self.terms["first_model"]
            self.rounds: int = self.terms["rounds"]
            self.privacy: dict[str, Any] | None = self.terms.get("privacy")
            self.threshold: int = secure["threshold"]
            self.colluding: int = secure["colluding"]
            self.honest = self.threshold - self.colluding  # at least, in any sum
            self.bits: int = secure.get("bits", NARROW_BITS)
            self.metrics: list[str] = secure.get("metrics", [])
            self.clients: dict[str, str] = dict(sorted(secure["clients"].items()))
            self.keys = {
                name: Ed25519PublicKey.from_public_bytes(base64.b64decode(key, validate=True))
                for name, key in self.clients.items()
            }
            self._check()
        except (AttributeError, KeyError, TypeError, ValueError) as error:
            raise ProtocolError(f"the charter is malformed: {error!r}") from error

    @staticmethod
    def fetch(request: Request, job: str) -> Charter:
        """Returns the charter that the coordinator shows to this site."""
        return Charter(request("GET", f"/fl/jobs/{job}/secure/charter").json()["text"])

    def __str__(self) -> str:
        return f"{json.dumps(self.terms, indent=2)}\nfingerprint: {self.fingerprint}"

    def is_frozen(self, tensor: str) -> bool:
        return tensors.is_frozen(tensor, self.terms)

    def name_of(self, public_key: str) -> str:
        names = [name for name, key in self.clients.items() if key == public_key]
        require(names, f"this site's key, {public_key}, is not in the charter")
        return names[0]

    def point_of(self, name: str) -> int:
        """Returns the point at which a client's shares are evaluated."""
        return list(self.clients).index(name) + 1

    def admit(self, round: int, model: str) -> None:
        """Raises ProtocolError unless the sites have agreed to this round."""
        evaluates = round == self.rounds + 1 and not self.privacy
        require(
            round <= self.rounds or evaluates, f"the charter has {self.rounds} rounds, not {round}"
        )
        require(round > 1 or model == self.first_model, "the first model is not the charter's")
        if self.privacy and (budget := self.privacy.get("epsilon")) is not None:
            spent = epsilon_after(round, self.privacy["noise_multiplier"], self.privacy["delta"])
            require(
                spent <= budget * (1 + 1e-9),  # Logarithms differ in their last bits by platform.
                f"round {round} would bring epsilon to {spent:.4g}, past the budget of {budget}",
            )

    def _check_protocol(self) -> None:
        protocol = self.terms["protocol"]
        require(
            protocol in (PROTOCOL, SECOND_PROTOCOL),
            f"the job uses the protocol {protocol!r}; upgrade this package",
        )
        for path, is_known in _members(self.terms):
            if protocol == PROTOCOL:
                require(path not in NEW_MEMBERS, f"a charter of {protocol} cannot have {path!r}")
            else:
                require(is_known, f"the charter's member {path!r} is unknown; upgrade this package")

    def _check(self) -> None:
        widths = (NARROW_BITS,) if self.privacy else (NARROW_BITS, 64, 128)
        require(
            type(self.bits) is int and self.bits in widths,
            f"this job cannot have values of {self.bits!r} bits",
        )
        n, t, c = len(self.clients), self.threshold, self.colluding
        require(
            c >= 0 and c + 2 <= t <= n <= MAX_CLIENTS and 2 * t > n + c,
            f"a threshold of {t} does not protect {n} clients of which {c} collude",
        )
        require(len(set(self.clients.values())) == n, "two clients of the charter share a key")
        if self.privacy is not None:
            require(
                0 < self.privacy["clip"] < math.inf
                and 0 < self.privacy["noise_multiplier"] < math.inf
                and 0 < self.privacy["delta"] < 1,
                "the charter's privacy settings are out of range",
            )
