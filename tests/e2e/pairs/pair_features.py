# SPDX-License-Identifier: Apache-2.0
"""The features that test_pairs.py combines. To cover a new option, add it to FEATURES."""

import itertools
import random
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

Json = dict[str, Any]

FEATURES_PER_CASE = 10
TOO_LITTLE_GAS = 1_500_000
ENOUGH_GAS = 10**9


@dataclass(frozen=True)
class Options:
    """The same settings in the form of each client. A Path stands for the content of that file."""

    local: tuple[str, ...] = ()  # flags that `vcp run` takes too
    remote: tuple[str, ...] = ()  # flags for a submission only
    members: Json = field(default_factory=dict)  # for the API and for Python

    def __add__(self, other: Options) -> Options:
        members = dict(self.members)
        for name, value in other.members.items():
            if isinstance(value, dict):
                members[name] = members.get(name, {}) | value
            elif isinstance(value, list):
                members[name] = members.get(name, []) + value
            else:
                members[name] = value
        return Options(tuple(dict.fromkeys(self.local + other.local)),
                       tuple(dict.fromkeys(self.remote + other.remote)), members)


def local(*flags: str, **members: Any) -> Options:
    return Options(local=flags, members=members)


def remote(*flags: str, **members: Any) -> Options:
    return Options(remote=flags, members=members)


def variable(name: str, value: str = "1") -> Options:
    return local(f"--env={name}={value}", env={name: value})


def gas_limit(gas: int) -> Options:
    return remote(f"--gas={gas}", limits={"gas": gas})


SEED = local("--seed=7", seed=7) + variable("SEEDED")
CHECKPOINTS = remote("--checkpoint-gas=1000000", checkpoint_gas=1_000_000)
DESPITE_FAILURE = remote("--after-failure=run", after_failure="run")

FEATURES = {
    "arguments": local("--argv=a b", "--argv=é", argv=["a b", "é"]) + variable("TEXT", "x=y"),
    "small_input": local("--input=small", input=Path("small")),
    "large_input": local("--input=large", input=Path("large")),
    "file": local("--file=data", files=[Path("data")]),
    "large_output": variable("PADDED"),
    "out": remote("--out-mb=1", limits={"files_bytes": 1 << 20}),
    "scratch": local("--scratch-mb=1", limits={"scratch_bytes": 1 << 20}),
    "dev_null": local("--dev-null", limits={"dev_null": 1}),
    "seed": SEED,
    "running_clock": local("--running-clock", running_clock=True) + SEED,
    "success_codes": local("--success-codes=10", success_codes=[10]) + variable("EXIT", "10"),
    "quorum": remote("--verify=refereed", verification={"mode": "quorum", "referee": True}),
    "recheck": remote("--verify=recheck", verification={"mode": "recheck"}),
    "checkpoints": CHECKPOINTS,
    "segments": remote("--segments=3", "--keep-state", segments=3, keep_state=True),
    "gang": remote("--nodes=2", requirements={"min_nodes": 2}),
    # The following also have steps of their own in the test.
    "reuse": remote("--reuse", reuse=True),
    "set": Options(),
    "file_from": Options(),
    "next_stage": Options(),
    "replay": Options(),
    "rerun": Options(),
    "cancelled": Options(),
    "repaired_source": DESPITE_FAILURE,
    "higher_limit": gas_limit(TOO_LITTLE_GAS),
    "resume": gas_limit(TOO_LITTLE_GAS) + CHECKPOINTS,
}

# With these, the first attempt does not complete, and the test retries it.
OUT_OF_GAS = {"higher_limit", "resume"}
SETBACKS = {"cancelled", "repaired_source", *OUT_OF_GAS}

# A case has at most one feature of each group.
EXCLUSIVE = [
    SETBACKS,
    {"small_input", "large_input"},
    {"quorum", "recheck"},
    {"file_from", "repaired_source"},
    # The manual rules these out.
    *({"gang", "segments", other} for other in ("checkpoints", "resume", "out")),
    {"gang", "success_codes"},
    {"segments", "reuse"},
    {"segments", "higher_limit"},
    # Each rank and each segment has its own random numbers, which `vcp run` cannot reproduce.
    *({"gang", "segments", other} for other in ("seed", "running_clock")),
]


def go_together(features: set[str]) -> bool:
    return all(len(features & group) < 2 for group in EXCLUSIVE)


def cases_for_all_pairs(seed: str) -> list[set[str]]:
    """Returns a few sets of features, among which each possible pair occurs at least once."""
    chance = random.Random(seed)
    pairs = [set(it) for it in itertools.combinations(FEATURES, 2) if go_together(set(it))]
    cases = []
    while pairs:
        case = set(chance.choice(pairs))
        while len(case) < FEATURES_PER_CASE:
            larger = [case | {name} for name in FEATURES if name not in case]
            chance.shuffle(larger)
            case = max(filter(go_together, larger), key=lambda it: sum(map(it.issuperset, pairs)))
        cases.append(case)
        pairs = [pair for pair in pairs if not pair <= case]
    return cases
