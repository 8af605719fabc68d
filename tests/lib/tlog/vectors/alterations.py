# SPDX-License-Identifier: Apache-2.0
"""The altered cases, each with the result that the rules demand."""

from collections.abc import Iterator
from typing import Any

from bases import (
    BASES,
    GIVEN,
    LEFT_OUT,
    LIMITS,
    NONE,
    QUORUM,
    REFEREED,
    WRITTEN,
    answer,
    content,
    file,
    intervals,
    link,
    run,
    task_id,
)
from patches import Patch, find, leaves, member, patched
from signing import LOG, LOG_KEY, WITNESS_KEY, Json, Key, base64, digest, evidence_for

Expected = str | Json  # the name of the failure, or how the result differs from the base's
PASSES: Json = {}
UNKNOWN = {"weakest": "unknown"}
UNCHECKED = {"weakest": "unchecked"}
RECEIPT = "/evidence/receipt"
ALWAYS_REPORTED = (
    "args argv env exit_code file_contents files function input limits module_id output "
    "output_files seed size task_id verification"
).split()

# Altering these asks for less, or concerns the size of a part, which no receipt records.
HARMLESS = {
    "/asked/reuse",
    "/asked/verification/adaptive",
    "/asked/verification/distinct_owners",
    "/received/parts/*/output/size",
    "/received/parts/*/output_text/size",
}

# What follows if the coordinator signs a receipt in which one member has another value.
SIGNED: dict[str, list[tuple[Expected, str]]] = {
    "quorum": [
        ("answers", "answers/0/epoch answers/0/gas_used answers/0/node_id"),
        ("receipt", "answers/0/exit_code answers/0/files_sha256 answers/0/output_sha256"),
        ("receipt", "answers/0/rank answers/0/status exit_code size"),
        ("receipt", "output/sha256 output_files/sha256"),
        ("verification", "answers/0/judgement verification/adaptive verification/agree"),
        ("verification", "verification/distinct_owners verification/max_replicas"),
        ("verification", "verification/mode"),
        (UNCHECKED, "verification/accepted_adaptively"),
        (PASSES, "completed_at created_at engine salt version"),
        ("args", "args"),
        ("argv", "argv/0"),
        ("env", "env/K"),
        ("files", "files/sha256 files/size"),
        ("function", "function"),
        ("gas_used", "gas_used"),
        ("input", "input/sha256 input/size"),
        ("limits", "limits/files_bytes limits/gas limits/memory_mb limits/output_bytes"),
        ("module_id", "module_id"),
        ("output", "output/size"),
        ("output_files", "output_files/size"),
        ("owner", "owner"),
        ("seed", "seed"),
        ("task_id", "task_id"),
        ("task_type", "task_type"),
    ],
    "gang": [
        ("verification", "verification/rechecked verification/probability"),
        ("parts", "answers/1/output_sha256"),
        ("output", "output/sha256"),
        ("exit_code", "exit_code"),
        ("receipt", "answers/1/judgement"),
    ],
    "private": [
        ("commitment", "commitment"),
        ("verification", "verification/circuit_id verification/constraints_sha256"),
        ("verification", "verification/proving_key_sha256"),
        ("proof_id", "verification/proof_id"),
        ("receipt", "verification/mode"),
    ],
    "scratch": [("limits", "limits/scratch_bytes")],
    "dev_null": [("limits", "limits/dev_null"), ("receipt", "version")],
    "checkpoints": [
        (PASSES, "checkpoints/audits checkpoints/count checkpoints/disputes checkpoints/nodes"),
        (PASSES, "checkpoints/owners checkpoints/rerun_omitted checkpoints/sha256"),
        (PASSES, "checkpoints/plans checkpoints/rerun/0/first checkpoints/rerun/0/last"),
        ("receipt", "checkpoints/fewest_votes verification/rechecked version"),
        ("verification", "checkpoints/outvoted"),
        ("checkpoint_gas", "limits/checkpoint_interval"),
        ("limits", "limits/gas"),
        ("gas_used", "gas_used"),
    ],
    "checkpoints_rechecked": [
        ("receipt", "checkpoints/count checkpoints/rerun/0/first checkpoints/rerun/0/last"),
        ("verification", "verification/rechecked"),
    ],
    "options": [
        ("success_codes", "success_codes/0"),
        ("receipt", "success_codes/1 running_clock version"),
    ],
    "repair": [
        (PASSES, "random_from"),
        ("receipt", "version"),
        (UNCHECKED, "verification/rechecked"),
    ],
    "bound": [("verification", "verification/bind/0")],
    "automatic": [
        ("verification", "verification/max_wrong verification/plan/agree"),
        ("verification", "verification/plan/distinct_owners"),
        (PASSES, "verification/estimated_wrong verification/plan/adaptive"),
        (PASSES, "verification/plan/max_replicas"),
        (UNCHECKED, "verification/plan/accepted_adaptively verification/plan/mode"),
        ({"weakest": "quorum"}, "verification/plan/referee"),
        ({"weakest": "rechecked"}, "verification/plan/rechecked"),
    ],
    "automatic_recheck": [
        (PASSES, "verification/plan/probability"),
        (UNCHECKED, "verification/plan/rechecked"),
    ],
    "refereed": [("verification", "verification/referee verification/rechecked")],
    "adaptive": [("verification", "verification/accepted_adaptively verification/adaptive")],
    "reused": [(PASSES, "reused/receipt_id reused/task_id"), ("seed", "seed")],
    "run": [
        (PASSES, "clock_ns"),
        ("chain", "previous/receipt_id seed module_id args input/sha256 limits/gas owner"),
        ({**UNKNOWN, "not_compared": ["files", "seed", "task_id"]}, "previous/task_id"),
    ],
    "chain": [("chain", "sources/0/receipt_id"), (UNKNOWN, "sources/1/task_id")],
}


def other(value: Any) -> Any:
    if isinstance(value, bool):
        return not value
    if isinstance(value, int):
        return value + 1
    return digest(value) if value.startswith("sha256:") else value + "x"


def vector(name: str, base: str, expected: Expected, patch: Patch) -> Json:
    expect = {"fails": expected} if isinstance(expected, str) else expected
    return {"name": name, "base": base, "patch": patch, "expect": expect}


def signed(name: str, base: str, expected: Expected, patch: Patch, *more: list[Any]) -> Json:
    """Applies `patch` to the receipt and signs it again, then applies `more` to the case."""
    checkpoint = evidence_for(patched(find(BASES[base], RECEIPT), patch))["checkpoint"]
    steps = [[RECEIPT + pointer, *value] for pointer, *value in patch]
    steps += [["/evidence/checkpoint", checkpoint], *more]
    return vector(f"signed {name}", base, expected, steps)


def receipt_members() -> Iterator[Json]:
    seen = set()
    for base, case in BASES.items():
        for pointer in leaves(find(case, RECEIPT)):
            if member(pointer) not in seen:
                seen.add(member(pointer))
                patch = [[RECEIPT + pointer, other(find(case, RECEIPT + pointer))]]
                yield vector(f"unsigned {pointer}", base, "evidence", patch)
    patch = [[RECEIPT + "/sources_omitted", 1]]
    yield vector("unsigned /sources_omitted", "chain", "evidence", patch)
    unsafe = "/verification/unsafe_development_key"
    yield vector(f"unsigned {unsafe}", "private", "evidence", [[RECEIPT + unsafe, True]])
    yield signed(unsafe, "private", UNCHECKED, [[unsafe, True]])
    yield vector("unsigned removal", "quorum", "evidence", [[RECEIPT + "/files"]])
    yield vector("unsigned fraction", "quorum", "evidence", [[RECEIPT + "/gas_used", 100.5]])
    for base, rows in SIGNED.items():
        for expected, paths in rows:
            for path in paths.split():
                value = other(find(BASES[base], f"{RECEIPT}/{path}"))
                yield signed(f"/{path}", base, expected, [[f"/{path}", value]])


def signed_changes() -> Iterator[Json]:
    rounded = '[9007199254740992, "a \\" b"]'
    one: Patch = [["/verification/agree", 1], ["/verification/accepted_adaptively", False]]
    for name in "args argv env files function input limits module_id seed verification".split():
        yield signed(f"without {name}", "quorum", name, [[f"/{name}"]])
    for name in ("answers", "output", "size", "version"):
        yield signed(f"without {name}", "quorum", "receipt", [[f"/{name}"]])
    yield signed("with an unknown member", "quorum", PASSES, [["/later", 1]])
    yield signed("with one more variable", "quorum", "env", [["/env/LD", "1"]])
    yield signed("with a rounded argument", "quorum", "args", [["/args", rounded]])
    yield signed("with false for its exit code", "gang", "exit_code", [["/exit_code", False]])
    yield signed("as a private call", "quorum", "receipt", [["/commitment", "1"], ["/args"]])
    yield signed("as reused", "quorum", "reuse", [["/reused", link(find(BASES["gang"], RECEIPT))]])
    yield signed("as a segment", "quorum", "segments", [["/clock_ns", 0]])
    yield signed("with files", "release_0_1_0", "files", [["/files", content("x")]])
    yield signed("with a seed", "release_0_1_0", "seed", [["/seed", 0]])
    yield signed("reused without a seed", "reused", PASSES, [["/seed"]])
    yield signed("with one node twice", "automatic", "verification", [["/answers/1", answer(1)]])
    yield signed("with a lower agree", "automatic", PASSES, [["/verification/plan/agree", 1]])
    yield signed("with a quorum of one", "adaptive", "verification", one)
    yield signed(
        "with a quorum of one, as asked", "adaptive", PASSES, one, ["/asked/verification/agree", 1]
    )
    yield signed("less often", "gang", "verification", [["/verification/probability", "0.5"]])
    yield signed(
        "with more risk", "automatic", "verification", [["/verification/max_wrong", "0.1"]]
    )
    yield signed("unverified", "gang", "verification", [["/verification", NONE]])
    for judgement, expected in {"disputed": "verification", "inconclusive": PASSES}.items():
        answers = [answer(1), answer(2), answer(3, "41\n", judgement=judgement)]
        yield signed(
            f"{judgement} beside a referee", "automatic", expected, [["/answers", answers]]
        )
    answers = [answer(n, part, rank=n // 2) for n, part in enumerate(["4", "4", "2\n", "2\n"])]
    patch = [["/answers", answers], ["/verification", {**REFEREED, "rechecked": True}]]
    asked = ["/asked/verification", {"mode": "quorum", "referee": True}]
    yield signed("as a refereed gang", "gang", {"weakest": "rechecked"}, patch, asked)


def evidence() -> Iterator[Json]:
    whole = BASES["quorum"]["evidence"]
    proof, note = whole["inclusion_proof"], whole["checkpoint"]
    text = note.partition("\n\n")[0] + "\n"
    stranger, renamed = Key(LOG.name, LOG_KEY, "stranger"), Key("other.test", LOG_KEY)
    changes = {
        "leaf_index": [0, 2, 3, 5, -1, "1", True],
        "tree_size": [2, 4, "3"],
        "inclusion_proof": [proof[:1], proof[::-1], [*proof, proof[0]], [base64(b"x"), proof[1]]],
        "checkpoint": [
            "nonsense",
            text + "\n",
            note[:-1],
            note.replace("\n3\n", "\n4\n"),
            note + "nonsense\n",
            note + LOG.sign("another text\n"),
            f"{text}\n{stranger.sign(text)}",
            BASES["gang"]["evidence"]["checkpoint"],
        ],
        "receipt": [[], None],
    }
    for name, values in changes.items():
        yield vector(f"evidence without {name}", "quorum", "evidence", [[f"/evidence/{name}"]])
        for i, value in enumerate(values):
            yield vector(
                f"evidence {name} {i}", "quorum", "evidence", [[f"/evidence/{name}", value]]
            )
    yield vector("evidence under another key", "quorum", "evidence", [["/keys", stranger.verifier]])
    patch = [["/keys", renamed.verifier], ["/evidence/checkpoint", f"{text}\n{renamed.sign(text)}"]]
    yield vector("evidence of another origin", "quorum", "evidence", patch)
    patch = [["/keys", f"{stranger.verifier}\n{LOG.verifier}\n"]]
    yield vector("evidence during a key rotation", "quorum", PASSES, patch)
    patch = [["/evidence/checkpoint", note + stranger.sign("another text\n")]]
    yield vector("evidence with an unknown signature", "quorum", PASSES, patch)
    patch = [["/evidence", BASES["release_0_1_0"]["evidence"]]]
    yield vector("evidence of another task with the same output", "adaptive", "task_id", patch)
    patch = [["/evidence", BASES["release_0_2_0"]["evidence"]]]
    yield vector("evidence of an old segment of another task", "adaptive", "task_id", patch)


def witnesses() -> Iterator[Json]:
    note = BASES["quorum"]["evidence"]["checkpoint"]
    text = note.partition("\n\n")[0] + "\n"
    a, b, c = (Key(f"{name}.test", WITNESS_KEY) for name in "abc")
    alias, second = Key("alias.test", WITNESS_KEY, a.name), Key(a.name, WITNESS_KEY, "second")
    log = Key("poser.test", WITNESS_KEY, LOG.name)
    by_a, by_b = a.cosign(text), b.cosign(text)
    fails = "witnesses"
    rows: list[tuple[str, list[Key], int | None, str, Expected]] = [
        ("2 of 3", [a, b, c], 2, by_a + by_b, PASSES),
        ("all by default", [a, b], None, by_b + by_a, PASSES),
        ("not all by default", [a, b, c], None, by_a + by_b, fails),
        ("1 where 2 are needed", [a, b, c], 2, by_a, fails),
        ("none", [a], 1, "", fails),
        ("more than are listed", [a], 2, by_a + by_b, fails),
        ("none listed", [], 1, by_a, fails),
        ("not asked for", [], None, a.cosign("another text\n"), PASSES),
        ("signing twice", [a, b], 2, by_a + a.cosign(text, 1), fails),
        ("listed twice", [a, a], 2, by_a, fails),
        ("listed twice, all by default", [a, a], None, by_a, PASSES),
        ("one key with two names", [a, alias], 2, by_a + alias.cosign(text), fails),
        ("one name with two keys", [a, second], 2, by_a + second.cosign(text), fails),
        ("with a wrong key", [a], 1, second.cosign(text), fails),
        ("of another checkpoint", [a], 1, a.cosign("another text\n"), fails),
        ("with another time", [a], 1, a.cosign(text, claimed_time=5), fails),
        ("with a time out of range", [a], 1, a.cosign(text, 2**63), fails),
        ("with a plain signature", [a], 1, a.sign(text), fails),
        ("one bad among enough", [a, b, c], 2, by_a + by_b + c.cosign("another text\n"), fails),
        ("the log's own key", [log], 1, log.cosign(text), fails),
        ("the log's own key, all by default", [a, log], None, by_a + log.cosign(text), fails),
    ]
    for name, keys, required, lines, expected in rows:
        listed = "".join(key.verifier + "\n" for key in keys)
        patch = [["/witnesses", listed], ["/required", required]]
        patch += [["/evidence/checkpoint", note + lines]]
        yield vector(f"witnesses {name}", "quorum", expected, patch)
    patch = [["/witnesses", a.verifier], ["/evidence/checkpoint", f"{text}\n{by_a}"]]
    yield vector("witnesses without the log's signature", "quorum", "evidence", patch)


def asked_and_received() -> Iterator[Json]:
    """Alters every member in turn. The failure has the name of the member."""
    seen = set(HARMLESS)
    for base in ("quorum", "gang", "private", "bound"):
        for side in ("asked", "received"):
            for pointer in leaves(BASES[base][side], f"/{side}"):
                name = pointer.split("/")[2]
                if name in BASES[base]["expect"]["not_compared"] or member(pointer) in seen:
                    continue
                seen.add(member(pointer))
                patch = [[pointer, other(find(BASES[base], pointer))]]
                yield vector(f"{side} {pointer}", base, name, patch)


def requests() -> Iterator[Json]:
    asked = BASES["quorum"]["asked"]
    rows: list[tuple[str, str, Expected, str, Any]] = [
        ("reuse allowed", "quorum", PASSES, "reuse", True),
        ("no reuse", "reused", "seed", "reuse", False),
        ("less than was done", "quorum", PASSES, "verification", {"mode": "quorum", "agree": 1}),
        ("a referee", "quorum", "verification", "verification/referee", True),
        ("no adaptive quorum", "adaptive", "verification", "verification/adaptive", False),
        ("distinct owners", "adaptive", "verification", "verification/distinct_owners", True),
        ("a recheck", "release_0_1_0", "verification", "verification/mode", "recheck"),
        ("rare rechecks", "gang", PASSES, "verification/probability", 0.5),
        ("less risk", "automatic", "verification", "verification/max_wrong", 0.00001),
        ("any binding", "bound", PASSES, "verification/bind", []),
        ("other spacing", "quorum", PASSES, "args", ' [9007199254740993,\n"a \\" b"]'),
        ("other spacing in a string", "quorum", "args", "args", '[9007199254740993,"a \\"b"]'),
        ("the entry point", "quorum", "function", "function", None),
        ("the entry point as empty text", "gang", PASSES, "function", ""),
        ("no seed", "quorum", "seed", "seed", None),
        ("a seed", "gang", "seed", "seed", 0),
        ("no files", "quorum", "files", "files", []),
        ("files", "gang", "files", "files", GIVEN),
        ("room for files", "gang", "limits", "limits/files_bytes", 1),
        ("no room for files", "gang", PASSES, "limits/files_bytes", 0),
        ("scratch space", "gang", "limits", "limits/scratch_bytes", 1),
        ("no scratch space", "scratch", "limits", "limits/scratch_bytes", 0),
        ("/dev/null", "gang", "limits", "limits/dev_null", 1),
        ("no /dev/null", "dev_null", "limits", "limits/dev_null", 0),
        ("a commitment", "quorum", "commitment", "commitment", "1234"),
        ("no private arguments", "private", "commitment", "commitment", None),
        ("requirements", "gang", {"not_compared": ["requirements"]}, "requirements", {"gpu": 1}),
    ]
    for name, base, expected, path, value in rows:
        yield vector(f"asked {name}", base, expected, [[f"/asked/{path}", value]])
    patch: Patch = [["/asked/reuse", False], ["/asked/seed", 0]]
    yield vector("asked no reuse, with its seed", "reused", "reuse", patch)
    expected = {"not_compared": ["args", "commitment", "gas_used", "input"]}
    yield vector("asked without the commitment", "private", expected, [["/asked/commitment"]])
    patch = [["/asked", {}], ["/received", {}]]
    yield vector("asked and received nothing", "quorum", {"not_compared": ALWAYS_REPORTED}, patch)
    patch = [["/asked", {}], ["/reported", asked]]
    yield vector("reported only", "quorum", {"not_compared": sorted(asked)}, patch)
    yield vector("reported as asked", "quorum", PASSES, [["/reported", asked]])
    for name in ("task_id", "module_id", "seed"):
        patch = [[f"/reported/{name}", other(asked[name])]]
        yield vector(f"reported another {name}", "quorum", name, patch)


def omissions() -> Iterator[Json]:
    """Covers what the submission left out, and what the check is not told."""
    unsure = {"not_compared": ["limits"]}
    for name in LEFT_OUT:
        added = [[f"/limits/{name}", 16]]
        yield signed(f"with {name} that was left out", "gang", "limits", added)
        yield signed(f"of 0.1.0 with {name} that was left out", "release_0_1_0", "limits", added)
        unknown = [f"/asked/limits/{name}"]
        yield signed(f"with {name} that is not known", "gang", unsure, added, unknown)
        yield vector(f"asked without knowing {name}", "gang", unsure, [unknown])
    yield signed("with more memory", "gang", "limits", [["/limits/memory_mb", 257]])
    yield signed("without a limit that has a default", "gang", "limits", [["/limits/gas"]])
    later = [["/limits/later", 1]]
    yield signed("with an unknown limit", "gang", unsure, later)
    for value, outcome in ((None, unsure), (1, PASSES), (2, "limits")):
        asked = ["/asked/limits/later", value]
        yield signed(f"with an unknown limit, asked as {value}", "gang", outcome, later, asked)
    yield signed(
        "with less room for state", "release_0_2_0", "limits", [["/limits/files_bytes", 1]]
    )

    old = find(BASES["release_0_1_0"], RECEIPT)["limits"]
    yield signed("with the limits of 0.1.0 in version 2", "reused", "limits", [["/limits", old]])
    yield signed("with only the gas of 0.1.0", "gang", "limits", [["/limits/gas", old["gas"]]])
    rows: list[tuple[str, str, Expected, Json]] = [
        ("no limit that is known", "gang", unsure, {}),
        ("one wrong limit, and no other", "gang", "limits", {"memory_mb": 16}),
        ("the defaults", "gang", PASSES, {**LEFT_OUT, **LIMITS}),
        ("the defaults of 0.1.0", "release_0_1_0", {"not_compared": []}, {**LEFT_OUT, **old}),
        ("today's defaults of 0.1.0", "release_0_1_0", "limits", {**LEFT_OUT, **LIMITS}),
    ]
    for name, base, expected, limits in rows:
        yield vector(f"asked {name}", base, expected, [["/asked/limits", limits]])

    patch: Patch = [["/asked/reuse"], ["/asked/seed"]]
    yield vector("asked nothing about reuse", "reused", {"not_compared": ["reuse", "seed"]}, patch)
    patch = [[f"/asked/{name}"] for name in ("segments", "task_id", "seed", "files")]
    expected = {"not_compared": ["files", "seed", "segments", "task_id"]}
    yield vector("asked nothing about segments", "run", expected, patch)


def results() -> Iterator[Json]:
    own = link(find(BASES["quorum"], RECEIPT))["receipt_id"]
    parts, extra = BASES["gang"]["received"]["parts"], file("extra", "")
    unread = {"not_compared": ["file_contents"]}
    rows: list[tuple[str, str, Expected, str, Any]] = [
        ("its id", "quorum", PASSES, "receipt_id", own),
        ("another id", "quorum", "receipt_id", "receipt_id", other(own)),
        ("a log", "quorum", {"not_compared": ["log"]}, "log", True),
        ("one more file", "quorum", "output_files", "output_files", [*WRITTEN, extra]),
        ("one file less", "quorum", "output_files", "output_files", WRITTEN[:1]),
        ("one file twice", "quorum", "output_files", "output_files", [*WRITTEN, WRITTEN[1]]),
        ("files where none are kept", "gang", "output_files", "output_files", [extra]),
        ("an unlisted file", "quorum", "file_contents", "file_contents", [*WRITTEN, extra]),
        ("some contents", "quorum", unread, "file_contents", WRITTEN[:1]),
        ("one content twice", "quorum", unread, "file_contents", WRITTEN[:1] * 2),
        ("swapped parts", "gang", "parts", "parts", parts[::-1]),
        ("too few parts", "gang", "parts", "parts", parts[:1]),
        ("parts of one rank", "quorum", "parts", "parts", [{"output": content("42\n")}]),
        ("a proof", "quorum", "proof_id", "proof_id", digest("proof")),
        ("too few answers", "quorum", "answers", "answers", []),
    ]
    for name, base, expected, path, value in rows:
        yield vector(f"received {name}", base, expected, [[f"/received/{path}", value]])
    expected = {"not_compared": ["file_contents", "output_files"]}
    yield vector(
        "received contents without a list", "quorum", expected, [["/received/output_files"]]
    )


def chains() -> Iterator[Json]:
    no_start = {**UNKNOWN, "not_compared": ["files", "seed", "task_id"]}
    first, root, left = (f"/linked/{task_id(number)}" for number in (11, 14, 15))
    wrong = BASES["gang"]["evidence"]
    rows: list[tuple[str, str, Expected, Patch]] = [
        ("first segment gone", "run", no_start, [[first]]),
        ("at its bound", "run", PASSES, [["/max_links", 2]]),
        ("beyond its bound", "run", {**no_start, "bounded": True}, [["/max_links", 1]]),
        ("of another run", "run", "task_id", [["/asked/task_id", task_id(99)]]),
        ("asked by a later segment", "run", PASSES, [["/asked/task_id", task_id(12)]]),
        ("asked without segments", "run", "task_id", [["/asked/segments", False]]),
        ("with another first seed", "run", "seed", [["/asked/seed", 8]]),
        ("without a first seed", "run", {"not_compared": ["seed"]}, [["/asked/seed", None]]),
        ("with other first files", "run", "files", [["/asked/files", []]]),
        ("reported by its last segment", "run", PASSES, [["/reported/task_id", task_id(13)]]),
        ("with an altered segment", "run", "chain", [[first + "/receipt/gas_used", 1]]),
        ("with a nonsense checkpoint", "chain", "chain", [[root + "/checkpoint", "nonsense"]]),
        ("with a wrong leaf", "chain", "chain", [[root + "/leaf_index", 0]]),
        ("with another task's receipt", "chain", "chain", [[left, wrong]]),
        ("with a source gone", "chain", UNKNOWN, [[root]]),
        ("that visits a source once", "chain", PASSES, [["/max_links", 3]]),
        ("with too many sources", "chain", {**UNKNOWN, "bounded": True}, [["/max_links", 2]]),
        ("without an asked source", "chain", "sources", [["/asked/sources", [task_id(14)]]]),
        ("with unasked sources", "chain", "sources", [["/asked/sources", None]]),
        ("with any sources", "chain", PASSES, [["/asked/sources", []]]),
        ("of 0.2.0", "gang", {**UNKNOWN, "not_compared": ["sources"]}, [["/asked/sources", []]]),
    ]
    for name, base, expected, patch in rows:
        yield vector(f"chain {name}", base, expected, patch)
    yield signed("/sources_omitted", "chain", UNKNOWN, [["/sources_omitted", 1]])
    omitted = {**UNKNOWN, "not_compared": ["sources"]}
    asked = ["/asked/sources", [task_id(99)]]
    yield signed("omitting an asked source", "chain", omitted, [["/sources_omitted", 1]], asked)
    yield signed("with a failed source", "chain", UNKNOWN, [["/sources/1/receipt_id", None]])
    yield signed("with a malformed source", "chain", "chain", [["/sources/1", 5]])
    yield signed("with a clock that runs back", "run", "chain", [["/clock_ns", 4]])
    yield signed("without its predecessor", "run", no_start, [["/previous"]])
    yield signed("as a first segment with a clock", "run", no_start, [["/previous", None]])
    old_first = [["/files"], ["/task_id", task_id(11)]]
    known = {"weakest": "rechecked", "not_compared": ["seed"]}
    yield signed("as a first segment of 0.2.0", "release_0_2_0", known, old_first)
    alias = find(BASES["chain"], left)
    patch = [["/sources/0/task_id", task_id(99)]]
    yield signed("naming another task", "chain", "chain", patch, [f"/linked/{task_id(99)}", alias])
    ended = run(exit_code=0)
    patch = [["/evidence", ended["evidence"]], ["/linked", ended["linked"]]]
    yield vector("chain after a segment that ended the run", "run", "chain", patch)


def checks_of_intervals() -> Iterator[Json]:
    """Covers what a receipt with checkpoints may claim, and the level that follows."""
    base, votes, rerun = "checkpoints", "/checkpoints/fewest_votes", "/checkpoints/rerun"
    alone: Patch = [["/answers/1"]]
    rows: list[tuple[str, Expected, Patch]] = [
        ("as version 5", "receipt", [["/version", 5]]),
        ("without its checks", "receipt", [["/checkpoints"]]),
        ("without its interval", "receipt", [["/limits/checkpoint_interval"]]),
        ("without its votes", "receipt", [[votes]]),
        ("with a negative count", "receipt", [["/checkpoints/outvoted", -1]]),
        ("as a proof", "receipt", [["/verification/mode", "proof"]]),
        ("as a segment with checkpoints", "receipt", [["/clock_ns", 0]]),
        ("as a gang with checkpoints", "receipt", [["/size", 2], ["/answers/1/rank", 1]]),
        ("with no list of reruns", "receipt", [[rerun, {}]]),
        ("with interval 0 rerun", "receipt", [[rerun, [intervals(0, 1)]]]),
        ("with a range that runs back", "receipt", [[rerun, [intervals(2, 1)]]]),
        (
            "as rechecked by running one half twice",
            "receipt",
            [[rerun, [intervals(1, 5)] * 2], ["/verification/rechecked", True]],
        ),
        ("with one vote for a part", "verification", [[votes, 1]]),
        ("with no votes", "verification", [[votes, None]]),
        ("with one vote for the ending", "verification", alone),
        ("with the ending rerun", PASSES, [*alone, [rerun, [intervals(10, 10)]]]),
    ]
    for name, expected, patch in rows:
        yield signed(name, base, expected, patch)
    for weakest, patch in (("unchecked", [[votes, 1]]), ("quorum", [["/checkpoints/outvoted", 1]])):
        found = {"weakest": weakest, "not_compared": ["verification"]}
        yield signed(f"as only {weakest}", base, found, patch, ["/asked/verification"])
    automatic = {"estimated_wrong": "0", "max_wrong": "1e-04", "mode": "auto", "plan": REFEREED}
    planned: list[tuple[int, int, Expected]] = [
        (1, 2, PASSES),
        (1, 1, "verification"),
        (2, 2, {"weakest": "quorum"}),
        (2, 1, UNCHECKED),
    ]
    for plans, fewest, expected in planned:
        patch = [["/verification", automatic], ["/checkpoints/plans", plans], [votes, fewest]]
        asked = ["/asked/verification", {"mode": "auto"}]
        yield signed(f"with plans {plans} and votes {fewest}", base, expected, patch, asked)
    patch = [["/checkpoints/plans", 2], [votes, 1]]
    yield signed("as a quorum with several plans", base, "verification", patch)


def requests_for_checkpoints() -> Iterator[Json]:
    base, longest = "checkpoints", 2**38
    rows: list[tuple[str, str, Expected, str, Any]] = [
        ("no checkpoints", base, "checkpoints", "checkpoints", False),
        ("checkpoints", "gang", "checkpoints", "checkpoints", True),
        ("no checkpoints, and got none", "gang", PASSES, "checkpoints", False),
        ("stretches", "gang", "checkpoint_gas", "checkpoint_gas", 1000),
        ("no stretches, and got none", "gang", PASSES, "checkpoint_gas", None),
        ("short stretches", base, "checkpoint_gas", "checkpoint_gas", 1000),
        ("empty stretches", base, "checkpoint_gas", "checkpoint_gas", 0),
        ("stretches of three intervals", base, PASSES, "checkpoint_gas", 3 * longest),
        ("the most gas", base, PASSES, "limits/gas", str(2**62)),
        ("nearly the most gas", base, "limits", "limits/gas", str(2**62 - 1)),
    ]
    for name, case, expected, path, value in rows:
        yield vector(f"asked {name}", case, expected, [[f"/asked/{path}", value]])
    patch: Patch = [["/asked/checkpoints"], ["/asked/checkpoint_gas"]]
    yield vector("asked nothing about checkpoints", base, {"not_compared": ["checkpoints"]}, patch)
    yield vector("received rounded gas", base, "gas_used", [["/received/gas_used", str(2**53)]])
    for gas, interval in ((1000, 1000), (longest + 2, longest // 2 + 1)):
        patch = [["/limits/checkpoint_interval", interval]]
        yield signed(
            f"with stretches of {gas}", base, PASSES, patch, ["/asked/checkpoint_gas", gas]
        )
    patch = [["/limits/gas", "500"], ["/gas_used", "100"], ["/answers/0/gas_used", "100"]]
    numbers: Patch = [["/asked/limits/gas", 500], ["/received/gas_used", 100]]
    numbers += [["/received/answers", [answer(1)]]]
    yield signed("with gas known as numbers", "checkpoints_rechecked", PASSES, patch, *numbers)


def task_options() -> Iterator[Json]:
    base, codes, clock = "options", "success_codes", "running_clock"
    rows: list[tuple[str, Expected, str, Any]] = [
        (base, PASSES, codes, [20, 0, 10, 10]),
        *((base, codes, codes, value) for value in (None, [], [20], [1, 10, 20], "10,20")),
        (base, clock, clock, False),
        ("scratch", PASSES, codes, [0]),
        ("scratch", codes, codes, [10]),
        ("scratch", clock, clock, True),
    ]
    for case, expected, name, value in rows:
        yield vector(f"asked {name} {value}", case, expected, [[f"/asked/{name}", value]])
    yield vector("asked a program without codes", base, codes, [[f"/asked/{codes}"]])
    patch: Patch = [["/reported/module_id", digest("module")]]
    yield vector("reported a program without codes", base, codes, patch)
    unknown = ["module_id", clock, codes]
    patch = [[f"/asked/{name}"] for name in unknown]
    yield vector("asked neither program nor options", base, {"not_compared": unknown}, patch)
    yield signed("with options in version 5", base, "receipt", [["/version", 5]])
    changes: list[tuple[str, Expected, str, Any]] = [
        ("checkpoints", {"not_compared": [clock]}, clock, True),
        ("run", "receipt", clock, True),
        ("run", "receipt", codes, [75]),
        ("run", "chain", codes, [10]),
        ("gang", "receipt", codes, [10]),
    ]
    for case, expected, name, value in changes:
        yield signed(f"with {name} {value}", case, expected, [["/version", 7], [f"/{name}", value]])


def resumptions() -> Iterator[Json]:
    first, earlier = "/resumed/task_id", "/resumed/intervals"
    rows: list[tuple[str, Expected, Patch]] = [
        ("at one interval", PASSES, []),
        ("at three", PASSES, [[earlier, [{"gas": 5, "last": 2}, {"gas": 7, "last": 9}]]]),
        ("with a running clock", {"not_compared": ["running_clock"]}, [["/running_clock", True]]),
        ("in version 6", "receipt", [["/version", 6]]),
        ("in version 9", "receipt", [["/version", 9]]),
        ("as a repair", "receipt", [["/version", 9], ["/random_from", task_id(1)]]),
        ("with random_from", "receipt", [["/random_from", task_id(1)]]),
        ("without saying so", "receipt", [["/resumed"]]),
        ("from no task", "receipt", [[first, None]]),
        ("and reused", "receipt", [["/reused", {"task_id": task_id(2)}]]),
        ("without checkpoints", "receipt", [["/checkpoints"], ["/limits/checkpoint_interval"]]),
        ("with no list of intervals", "receipt", [[earlier, {}]]),
        ("with an empty interval", "receipt", [[earlier, [{"gas": 0, "last": 2}]]]),
        ("with intervals out of order", "receipt", [[earlier, [{"gas": 5, "last": 2}] * 2]]),
        ("after its end", "receipt", [[earlier, [{"gas": 5, "last": 10}]]]),
    ]

    def resumed() -> Patch:  # Later steps of a patch change these values in place.
        return [["/version", 8], ["/resumed", {"task_id": task_id(1), "intervals": []}]]

    for name, expected, patch in rows:
        yield signed(f"resumed {name}", "checkpoints", expected, [*resumed(), *patch])
    for pointer, value in ((first, task_id(2)), (earlier, [{"gas": 5, "last": 2}])):
        yield signed(pointer, "checkpoints", PASSES, [*resumed(), [pointer, value]])
        forged = signed(pointer, "checkpoints", "evidence", resumed(), [RECEIPT + pointer, value])
        yield {**forged, "name": f"unsigned {pointer}"}


def repairs() -> Iterator[Json]:
    rows: list[tuple[str, Patch]] = [
        ("in version 2", [["/version", 2]]),
        ("in version 10 without random_from", [["/version", 10], ["/random_from"]]),
        ("without random_from", [["/random_from"]]),
        ("with null for random_from", [["/random_from", None]]),
        ("with a number for random_from", [["/random_from", 7]]),
        ("with a seed", [["/seed", 0]]),
        ("as reused", [["/reused", {"task_id": task_id(2)}]]),
    ]
    for name, patch in rows:
        yield signed(name, "repair", "receipt", patch)
    repaired: Patch = [["/version", 9], ["/random_from", task_id(1)]]
    for base in ("gang", "options", "checkpoints", "private"):
        yield signed("as a repair", base, PASSES, repaired)
    automatic = {"estimated_wrong": "0", "max_wrong": "1e-04", "mode": "auto"}
    for rechecked in (True, False):
        quorum = {**QUORUM, "rechecked": rechecked}
        methods: list[Json] = [quorum, {**automatic, "plan": quorum}]
        for method in methods:
            name = f"with one answer in the mode {method['mode']}, rechecked {rechecked}"
            patch = [*repaired, ["/verification", method]]
            asked = ["/asked/verification", {"mode": method["mode"]}]
            for base in ("repair", "checkpoints_rechecked"):
                yield signed(name, base, PASSES if rechecked else "verification", patch, asked)


def all_vectors() -> Iterator[Json]:
    for base in BASES:
        yield vector("unaltered", base, PASSES, [])
    for group in (receipt_members, signed_changes, evidence, witnesses):
        yield from group()
    for group in (asked_and_received, requests, omissions, results, chains):
        yield from group()
    for group in (checks_of_intervals, requests_for_checkpoints, task_options, resumptions):
        yield from group()
    yield from repairs()
