# SPDX-License-Identifier: Apache-2.0
"""The unaltered cases: one for each kind of receipt."""

from hashlib import sha256
from typing import Any

from signing import LOG, Json, canonical, digest, evidence_for

# Sorting these by UTF-8, as lists of files are, and by UTF-16, as members are, gives two orders.
HIGH, ASTRAL = "\uff5e", "\U0001f600"


def task_id(number: int) -> str:
    return f"01a2b18f-0000-7000-8000-{number:012}"


def content(text: str) -> Json:
    return {"sha256": digest(text), "size": len(text.encode())}


def file(path: str, text: str) -> Json:
    return {"path": path, **content(text)}


def summary(files: list[Json]) -> Json:
    listed = canonical(sorted(files, key=lambda each: each["path"].encode()))
    return {"sha256": digest(listed), "size": sum(each["size"] for each in files)}


def link(receipt: Json) -> Json:
    return {"receipt_id": digest(canonical(receipt)), "task_id": receipt["task_id"]}


def next_seed(seed: int) -> int:
    return int.from_bytes(sha256(str(seed).encode()).digest()[:8], "big") % 2**53


GIVEN = [file(ASTRAL, "a,b"), file(HIGH, "c"), file("data/in.csv", "1,2")]
WRITTEN = [file("result.txt", "dose=10"), file("empty", "")]
LIMITS = {"gas": 10**15, "memory_mb": 256, "output_bytes": 67108864}
LEFT_OUT = dict.fromkeys([*LIMITS, "files_bytes", "scratch_bytes"])
LONG_GAS = str(2**53 + 1)
NONE = {"mode": "none"}
RECHECK = {"mode": "recheck", "probability": "1", "rechecked": True}
QUORUM = {
    "accepted_adaptively": False,
    "adaptive": False,
    "agree": 2,
    "max_replicas": 5,
    "mode": "quorum",
}
REFEREED = {**QUORUM, "referee": True, "rechecked": False}


def answer(node: int, output: str = "42\n", **members: Any) -> Json:
    return {
        "epoch": node,
        "exit_code": 0,
        "gas_used": 100,
        "judgement": "accepted",
        "node_id": f"node-{node}",
        "output_sha256": digest(output),
        "rank": 0,
        "status": "ok",
        **members,
    }


def receipt(number: int, verification: Json, nodes: int = 1, **members: Any) -> Json:
    """Returns a receipt with the members that release 0.1.0 wrote, and `members`."""
    same = {"exit_code": members.get("exit_code", 0)}
    if "output_files" in members:
        same["files_sha256"] = members["output_files"]["sha256"]
    return {
        "answers": [answer(node + 1, **same) for node in range(nodes)],
        "args": "[]",
        "argv": [],
        "completed_at": "2026-01-31T09:30:01.000Z",
        "created_at": "2026-01-31T09:30:00.000Z",
        "engine": "wasmtime",
        "env": {},
        "exit_code": 0,
        "function": None,
        "gas_used": 100,
        "input": content(""),
        "limits": LIMITS,
        "module_id": digest("module"),
        "output": content("42\n"),
        "owner": "physics",
        "salt": f"{number:032x}",
        "size": 1,
        "task_id": task_id(number),
        "task_type": "wasm_execution",
        "verification": verification,
        "version": 2 if members else 1,
        **members,
    }


def writing(number: int, verification: Json, nodes: int = 1, **members: Any) -> Json:
    limits = {**LIMITS, "files_bytes": 2**30 if "clock_ns" in members else 1000}
    written = summary(WRITTEN)
    return receipt(number, verification, nodes, limits=limits, output_files=written, **members)


def case(head: Json, weakest: str, asked: Json, received: Json, *linked: Json) -> Json:
    """Returns a case in which everything is compared, and matches."""
    copied = ("task_id", "module_id", "function", "argv", "env", "size")
    request = {"args": "", "input": content(""), "files": [], "limits": LEFT_OUT, "seed": None}
    written = WRITTEN if "output_files" in head else []
    result = {"output": head["output"], "exit_code": head["exit_code"]}
    return {
        "evidence": evidence_for(head),
        "keys": LOG.verifier,
        "witnesses": "",
        "required": None,
        "linked": {each["task_id"]: evidence_for(each) for each in linked},
        "max_links": 1000,
        "asked": {**{name: head[name] for name in copied}, **request, **asked},
        "reported": {},
        "received": {**result, "output_files": written, "file_contents": written, **received},
        "expect": {"not_compared": [], "weakest": weakest, "bounded": False},
    }


def quorum() -> Json:
    call = {
        "args": '[9007199254740993, "a \\" b"]',
        "argv": ["-n", "ü"],
        "env": {HIGH: "1", ASTRAL: "2", "10": "3", "9": "4", "K": "line\n\x7f"},
        "function": "fit",
        "input": content("input"),
        "seed": 7,
    }
    head = writing(1, {**QUORUM, "distinct_owners": True}, 2, files=summary(GIVEN), **call)
    asked = {
        **call,
        "task_type": "wasm_execution",
        "owner": "physics",
        "files": GIVEN,
        "limits": {**head["limits"], "scratch_bytes": 0},
        "verification": {
            "mode": "quorum",
            "agree": 2,
            "adaptive": False,
            "distinct_owners": True,
            "max_replicas": 5,
        },
        "commitment": None,
        "reuse": False,
        "segments": False,
        "sources": None,
    }
    received = {"output_text": content("42\n"), "gas_used": 100, "parts": [], "proof_id": None}
    return case(head, "quorum", asked, {**received, "answers": head["answers"]})


def gang() -> Json:
    answers = [answer(1, "4"), answer(2, "2\n", rank=1)]
    head = receipt(2, RECHECK, answers=answers, size=2, version=1)
    parts = [{"output": content("4"), "output_text": content("4")}, {"output": content("2\n")}]
    return case(head, "rechecked", {"verification": {"mode": "recheck"}}, {"parts": parts})


def private() -> Json:
    hashes = {name: digest(name) for name in ("constraints_sha256", "proving_key_sha256")}
    demand = {"mode": "proof", "circuit_id": digest("circuit"), "bind": [], **hashes}
    head = receipt(3, {**demand, "proof_id": digest("proof")}, commitment="1234", version=3)
    del head["args"], head["input"], head["gas_used"], head["answers"][0]["gas_used"]
    asked = {"args": "[3,41]", "verification": demand, "commitment": "1234"}
    made = case(head, "proof", asked, {"proof_id": digest("proof"), "gas_used": 0})
    made["expect"]["not_compared"] = ["args", "gas_used", "input"]
    return made


def bound() -> Json:
    demand = {"mode": "proof", "circuit_id": digest("circuit"), "bind": ["output"]}
    head = receipt(4, {**demand, "proof_id": digest("proof")})
    return case(head, "proof", {"verification": demand}, {})


def automatic() -> Json:
    plan = {**REFEREED, "distinct_owners": True}
    verification = {"estimated_wrong": "5e-05", "max_wrong": "1e-04", "mode": "auto", "plan": plan}
    asked = {"verification": {"mode": "auto", "distinct_owners": True}}
    return case(receipt(5, verification, 2), "refereed", asked, {})


def automatic_recheck() -> Json:
    plan = {**RECHECK, "probability": "0.998"}
    verification = {"estimated_wrong": "1e-04", "max_wrong": "1e-04", "mode": "auto", "plan": plan}
    return case(receipt(6, verification), "rechecked", {"verification": {"mode": "auto"}}, {})


def refereed() -> Json:
    answers = [answer(1), answer(2, "41\n", judgement="disputed")]
    head = receipt(7, {**REFEREED, "rechecked": True}, answers=answers)
    return case(head, "rechecked", {"verification": {"mode": "quorum", "referee": True}}, {})


def adaptive() -> Json:
    head = receipt(8, {**QUORUM, "adaptive": True, "accepted_adaptively": True})
    return case(head, "unchecked", {"verification": {"mode": "quorum"}}, {})


def reused() -> Json:
    head = receipt(9, RECHECK, reused=link(receipt(10, RECHECK)), seed=0)
    return case(head, "rechecked", {"verification": {"mode": "recheck"}, "reuse": True}, {})


def segments(**first_members: Any) -> list[Json]:
    """Returns a run of three segments, the last first. Only the middle one is a quorum."""
    start = {"clock_ns": 0, "seed": 7, "exit_code": 75, "files": summary(GIVEN), "previous": None}
    first = writing(11, RECHECK, **{**start, **first_members})
    state = summary([*GIVEN, file("state/result.txt", "dose=10"), file("state/empty", "")])
    middle = writing(
        12,
        QUORUM,
        2,
        clock_ns=5,
        seed=next_seed(7),
        exit_code=75,
        files=state,
        previous=link(first),
    )
    seed = next_seed(middle["seed"])
    last = writing(13, RECHECK, clock_ns=9, seed=seed, files=state, previous=link(middle))
    return [last, middle, first]


def run(**first_members: Any) -> Json:
    last, *earlier = segments(**first_members)
    asked = {"task_id": task_id(11), "segments": True, "seed": 7, "files": GIVEN}
    return case(last, "quorum", {**asked, "verification": {"mode": "recheck"}}, {}, *earlier)


def chain() -> Json:
    """Returns a rechecked task that rests, by two ways, on an unverified one."""
    root = writing(14, NONE)
    left = writing(15, REFEREED, 2, sources=[link(root)], files=summary(WRITTEN))
    right = writing(16, RECHECK, sources=[link(root)], files=summary(WRITTEN))
    head = receipt(17, RECHECK, sources=[link(left), link(right)], files=summary(WRITTEN))
    asked = {"verification": {"mode": "recheck"}, "files": WRITTEN, "sources": [task_id(15)]}
    return case(head, "unchecked", asked, {}, root, left, right)


def scratch() -> Json:
    head = receipt(21, NONE, limits={**LIMITS, "scratch_bytes": 2000}, version=4)
    asked = {"verification": NONE, "limits": {**LEFT_OUT, "scratch_bytes": 2000}}
    return case(head, "unchecked", asked, {})


def dev_null() -> Json:
    head = receipt(22, NONE, limits={**LIMITS, "dev_null": 1}, version=5)
    asked = {"verification": NONE, "limits": {**LEFT_OUT, "dev_null": 1}}
    return case(head, "unchecked", asked, {})


def options() -> Json:
    both = {"success_codes": [10, 20], "running_clock": True}
    head = receipt(27, NONE, 1, exit_code=20, version=7, **both)
    return case(head, "unchecked", {"verification": NONE, **both}, {})


def repair() -> Json:
    """Returns the repair of an unverified task, whose new result the coordinator confirmed."""
    head = receipt(28, {**NONE, "rechecked": True}, random_from=task_id(1), version=9)
    return case(head, "rechecked", {"verification": NONE}, {})


def intervals(first: int, last: int) -> Json:
    return {"first": first, "last": last}


def with_checkpoints(number: int, verification: Json, nodes: int, **checks: Any) -> Json:
    """Returns the receipt of a run of ten intervals, whose gas no double can hold."""
    limits = {**LIMITS, "gas": str(2**62), "checkpoint_interval": 1024 * 256 * 2**20}
    answers = [answer(node + 1, gas_used=LONG_GAS) for node in range(nodes)]
    unchecked = {
        **dict.fromkeys(("audits", "disputes", "outvoted", "plans", "rerun_omitted"), 0),
        **dict.fromkeys(("fewest_votes", "nodes", "owners"), nodes),
        "count": 9,
        "rerun": [],
        "sha256": digest("checkpoints"),
    }
    members = {"answers": answers, "gas_used": LONG_GAS, "limits": limits, "version": 6}
    return receipt(number, verification, checkpoints={**unchecked, **checks}, **members)


def checkpoints() -> Json:
    """Returns a refereed quorum in which the coordinator settled one dispute and made one audit."""
    head = with_checkpoints(23, REFEREED, 2, disputes=1, audits=1, rerun=[intervals(3, 4)])
    verification = {"mode": "quorum", "referee": True}
    asked = {"verification": verification, "checkpoints": True, "checkpoint_gas": None}
    return case(head, "refereed", asked, {"gas_used": LONG_GAS})


def checkpoints_rechecked() -> Json:
    head = with_checkpoints(24, RECHECK, 1, fewest_votes=None, rerun=[intervals(1, 10)])
    asked = {"verification": {"mode": "recheck"}, "checkpoints": True}
    return case(head, "rechecked", asked, {})


def after_checkpoints() -> Json:
    """Returns a rechecked task that read the files of one whose intervals were only sampled."""
    sampled = {**RECHECK, "probability": "0.5", "rechecked": False}
    source = with_checkpoints(25, sampled, 1, audits=1, rerun=[intervals(2, 10)])
    head = receipt(26, RECHECK, sources=[link(source)])
    return case(head, "unchecked", {"verification": {"mode": "recheck"}}, {}, source)


def release_0_1_0() -> Json:
    limits = {"gas": 10**10, "memory_mb": 256, "output_bytes": 1048576}
    head = receipt(18, NONE, limits=limits, version=1)
    made = case(head, "unchecked", {"verification": NONE}, {})
    made["expect"]["not_compared"] = ["limits"]
    return made


def release_0_2_0() -> Json:
    """Returns a later segment, which names no predecessor and whose clock has not moved."""
    head = writing(19, RECHECK, clock_ns=0, seed=next_seed(7), files=summary([]))
    asked = {"task_id": task_id(11), "segments": True, "verification": {"mode": "recheck"}}
    made = case(head, "unknown", asked, {})
    made["expect"]["not_compared"] = ["files", "seed", "task_id"]
    return made


def training() -> Json:
    head = receipt(20, NONE, 0, task_type="federated_learning", version=1)
    return case(head, "unchecked", {"verification": NONE}, {})


BASES = {
    make.__name__: make()
    for make in (
        *(quorum, gang, private, bound, automatic, automatic_recheck, refereed, adaptive),
        *(reused, run, chain, release_0_1_0, release_0_2_0, training, scratch, dev_null),
        *(checkpoints, checkpoints_rechecked, after_checkpoints, options, repair),
    )
}
