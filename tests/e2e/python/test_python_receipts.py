# SPDX-License-Identifier: Apache-2.0
"""The Python package checks a receipt against the request and against the result it received."""

import asyncio
import json
import pickle
import runpy
from base64 import b64encode
from hashlib import sha256
from pathlib import Path
from typing import Any

import httpx
import pytest

import ambient_vcp
from ambient_vcp import MeshWarning, ReceiptError
from ambient_vcp.net.transport import Api
from ambient_vcp.receipts.checks.check import Claims, check_receipt
from ambient_vcp.receipts.checks.evidence import LOG, Witnesses, read_keys
from ambient_vcp.tasks import receipt_source
from harness import modules

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

VECTORS = Path(__file__).parents[2] / "lib" / "tlog" / "vectors"
patched = runpy.run_path(VECTORS / "patches.py")["patched"]
signing = runpy.run_path(VECTORS / "signing.py")

ECHO = modules.echo().encode()
WRITES = modules.writing("a", "b").encode()
KEEPS_FILES = {"limits": {"files_bytes": 1000}}
UNKNOWABLE = ("module_id", "owner")  # The server assembles text modules and assigns the owner.


def outcome_of(case):
    try:
        found = check_receipt(
            case["evidence"], read_keys(case["keys"], LOG),
            Witnesses.read(case["witnesses"], case["required"]), case["linked"],
            Claims(case["asked"], case["reported"], case["received"]), case["max_links"])
    except ReceiptError as error:
        return {"fails": error.failed}
    return {"not_compared": [*found.not_compared], "weakest": found.weakest,
            "bounded": found.bounded}


def test_the_shared_vectors_pass():
    shared = json.loads((VECTORS / "receipts.json").read_bytes())
    wrong = []
    for vector in shared["vectors"]:
        case = patched(shared["bases"][vector["base"]], vector["patch"])
        expected = {**case["expect"], **vector["expect"]}
        if "fails" in expected:
            expected = {"fails": expected["fails"]}
        if (found := outcome_of(case)) != expected:
            wrong.append((vector["base"], vector["name"], found, expected))
    assert shared["vectors"] and not wrong


@pytest.fixture
def connect(server, real_node, names):
    token = server.token("submitter", names("python"))
    return lambda kind=ambient_vcp.Mesh, **options: kind(
        server.url, token, ca_file=server.ca_file, **options)


@pytest.fixture
def mesh(connect):
    with connect() as mesh:
        yield mesh


@pytest.fixture
def alter(monkeypatch):
    """Changes the bodies of requests or responses whose path contains a text, as a proxy could."""
    real = Api.open

    def alter(part, request=None, response=None):
        async def open(self, method, path, **options):
            if request and part in path:
                options["content"] = request(options["content"])
            answer = await real(self, method, path, **options)
            if not response or part not in path:
                return answer
            return httpx.Response(answer.status_code, content=response(await answer.aread()))

        monkeypatch.setattr(Api, "open", open)

    return alter


def replacing(*pairs):
    def replace(body):
        for old, new in pairs:
            body = body.replace(old, new)
        return body

    return replace


def hashed(content):
    return sha256(content).hexdigest().encode()


# --- The request

def test_everything_that_was_asked_for_is_compared(mesh):
    env = {"K": "\u00e9"}
    files = [("small", b"1"), ("large", b"2" * 5000), {"path": "text", "text": "\u00e9"}]
    answer = mesh.run(WRITES, "x", 1, input=b"i" * 70_000, env=env, files=files, seed=7,
                      verify="recheck", **KEEPS_FILES)
    env["K"] = "changed later"
    receipt = answer.receipt
    assert receipt.check().not_compared == ("file_contents", *UNKNOWABLE)
    assert dict(answer.files) == {"a": b"aaaaa", "b": b"bbbbb"}
    found = pickle.loads(pickle.dumps(receipt)).check()
    assert (found.not_compared, found.weakest, found.key_from_server) == (
        UNKNOWABLE, "rechecked", True)
    assert "not compared: module_id" in str(found)


def test_verify_is_silent_if_nothing_is_left_out(mesh):
    assert mesh.run(modules.binary(), 2, 40, function="add").receipt.verify() is None


@pytest.mark.parametrize("options", [
    {"inputs": {"a": [1.5, "\u00e9"]}},
    {"verify": "auto"},
    {"verification": {"mode": "quorum", "agree": 1}},
    {"verification": {"mode": "recheck", "probability": 0.1}},
    {"reuse": True, "verify": "recheck"},
    {"reuse": True, "verify": "auto", "seed": 0},
    {"files": [], "argv": ("a",)},
])
def test_honest_receipts_pass(mesh, options):
    for _ in range(2):
        answer = mesh.run(ECHO, **options)
        assert answer.receipt.check().not_compared == UNKNOWABLE
        assert "input" in mesh.task(answer.task.id).result().receipt.check().not_compared


@pytest.mark.parametrize("name, old, new", [
    ("argv", b'"north"', b'"south"'),
    ("env", b'"value"', b'"other"'),
    ("input", b64encode(b"given"), b64encode(b"taken")),
    ("files", b64encode(b"content"), b64encode(b"another")),
    ("limits", b'"memory_mb": 64', b'"memory_mb": 65'),
    ("seed", b'"seed": 7', b'"seed": 8'),
    ("verification", b'"recheck"', b'"none"'),
])
def test_a_changed_request_is_noticed(mesh, alter, name, old, new):
    alter("/tasks/batch", request=replacing((old, new)))
    answer = mesh.run(ECHO, "north", env={"K": "value"}, input="given", files={"f": "content"},
                      limits={"memory_mb": 64}, seed=7, verify="recheck")
    with pytest.raises(ReceiptError, match=f"differs in {name} from what was asked for"):
        answer.receipt.verify()


def adding(**members: Any) -> Any:
    """Returns a function that adds members to a submission."""
    return lambda line: json.dumps({**json.loads(line), **members}).encode() + b"\n"


@pytest.mark.parametrize("name, value", [
    ("gas", 10**6), ("memory_mb", 16), ("output_bytes", 1000), ("files_bytes", 1),
    ("scratch_bytes", 1)])
def test_an_added_limit_is_noticed(mesh: Any, alter: Any, name: str, value: int) -> None:
    alter("/tasks/batch", request=adding(limits={name: value}))
    answer = mesh.run(ECHO)
    with pytest.raises(ReceiptError, match=rf"in limits .*'{name}': {value}\b.*submit with limits"):
        answer.receipt.verify()
    assert "limits" in mesh.receipt(answer.task.id).check().not_compared
    assert mesh.run(ECHO, limits={name: value}).receipt.check().not_compared == UNKNOWABLE


def test_the_defaults_of_the_first_release_are_not_refused(mesh: Any, alter: Any) -> None:
    alter("/tasks/batch", request=adding(limits={"gas": 10**10, "output_bytes": 1 << 20}))
    with pytest.warns(MeshWarning, match="not compared on: limits$"):
        mesh.run(modules.binary(), 2, 40, function="add").receipt.verify()


@pytest.mark.parametrize("is_in_a_set", [False, True])
def test_the_default_seed_of_a_run_is_compared(mesh: Any, alter: Any, is_in_a_set: bool) -> None:
    def check() -> Any:
        place = {}
        if is_in_a_set:
            made = mesh.request("POST", "/sets", json={"tasks": 2}).json()
            place = {"set_id": made["set_id"]}
            mesh.run(ECHO, **place)  # The run's index in the set must not be 0.
        return mesh.run(modules.counting_in_state(2).encode(), segments=2, **place).receipt.check()

    assert {"seed", "limits"}.isdisjoint(check().not_compared)
    alter("/tasks/batch", request=adding(seed=7))
    with pytest.raises(ReceiptError, match="differs in seed"):
        check()


def test_a_module_given_as_text_is_compared_with_its_id(mesh: Any, alter: Any) -> None:
    other = mesh.upload(modules.printing("other").encode())
    assert type(other) is str
    assert mesh.run(mesh.upload(ECHO)).receipt.check().not_compared == UNKNOWABLE
    alter("/tasks/batch", request=adding(module_id=other))
    with pytest.raises(ReceiptError, match="differs in module_id from what was submitted"):
        mesh.run(modules.printing("own").encode()).receipt.check()


def test_an_upload_that_was_changed_is_noticed(mesh, alter):
    alter("/blobs", request=replacing((b"x", b"y")))
    with pytest.raises(ambient_vcp.MeshError, match="not its hash"):
        mesh.run(ECHO, input=b"x" * 70_000)
    alter("/modules", request=replacing((b"\x6a", b"\x6b")))
    with pytest.raises(ambient_vcp.MeshError, match="not its hash"):
        mesh.upload(modules.binary())


def test_verify_says_what_it_cannot_know_of_an_earlier_task(mesh):
    answer = mesh.task(mesh.run(ECHO).task.id).result()
    with pytest.warns(MeshWarning, match="not compared on: args, argv, env, files, function"):
        answer.receipt.verify()


# --- The result

def test_a_changed_file_is_noticed_when_it_is_read(mesh, alter, tmp_path):
    answer = mesh.run(WRITES, **KEEPS_FILES)
    alter("/files/", response=replacing((b"aaaaa", b"wrong")))
    with pytest.raises(ReceiptError, match="a differs from the file that the program wrote"):
        answer.files["a"]
    with pytest.raises(OSError, match="a differs from the file that the program wrote"):
        mesh.save(answer, tmp_path)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("name, old, new", [
    ("output", b64encode(b"done"), b64encode(b"none")),
    ("output_text", b'"done"', b'"none"'),
    ("output_files", hashed(b"aaaaa"), hashed(b"wrong")),
    ("output_files", b'"path":"b"', b'"path":"c"'),
    ("exit_code", b'"exit_code":0', b'"exit_code":1'),
    ("answers", b'"assigned_nodes":["', b'"assigned_nodes":["trusted-'),
    ("verification", b'"mode":"none"', b'"mode":"recheck"'),
])
def test_a_changed_result_is_noticed(mesh, alter, name, old, new):
    task = mesh.submit(WRITES, **KEEPS_FILES)
    task.result()
    alter("/tasks", response=replacing((old, new)))
    answer = mesh.task(task.id).result()
    alter("/tasks")
    with pytest.raises(ReceiptError) as error:
        answer.receipt.check()
    assert error.value.failed == name


def test_the_answer_of_another_task_is_noticed(mesh, alter):
    other = mesh.run(ECHO, input="other").task.id
    alter("/tasks/batch", response=lambda _: json.dumps({"index": 0, "task_id": other}).encode())
    task = mesh.submit(ECHO, input="own")
    mesh.task(other)  # It has ended, so no event makes the client fetch it.
    with pytest.raises(ReceiptError, match="differs in input"):
        task.result(60).receipt.verify()


# --- Witnesses

def test_k_of_n_witnesses_are_waited_for(connect, alter, monkeypatch, tmp_path):
    keys = [signing["Key"](f"{name}.test", signing["WITNESS_KEY"]) for name in "abc"]
    (tmp_path / "witnesses").write_text("# ours\n" + "\n".join(key.verifier for key in keys))
    asked = []

    def cosigned(body):  # adds one more witness each time, up to two
        evidence = json.loads(body)
        text = evidence["checkpoint"].partition("\n\n")[0] + "\n"
        evidence["checkpoint"] += "".join(key.cosign(text) for key in keys[:2][:len(asked)])
        asked.append(True)
        return json.dumps(evidence).encode()

    alter("/receipt", response=cosigned)
    monkeypatch.setattr(receipt_source, "WITNESS_SECONDS", 600)
    with connect(witnesses=tmp_path / "witnesses", required_witnesses=2) as mesh:
        assert mesh.run(ECHO).receipt.check().witnesses == ("a.test", "b.test")
    monkeypatch.setattr(receipt_source, "WITNESS_SECONDS", 0)
    with connect(witnesses=tmp_path / "witnesses") as mesh:
        with pytest.raises(ReceiptError, match="2 of the required 3 witnesses"):
            mesh.run(ECHO).receipt.verify()


@pytest.mark.parametrize("options, why", [
    ({"required_witnesses": 1}, "cannot require 1 of 0"),
    ({"witnesses": ""}, "cannot require 0 of 0"),
    ({"witnesses": []}, "list their keys"),
    ({"witnesses": [signing["Key"]("a", signing["WITNESS_KEY"]).verifier], "required_witnesses": 2},
     "cannot require 2 of 1"),
    ({"witnesses": "no-such-file"}, "not the verifier key of a witness"),
    ({"witnesses": signing["LOG"].verifier}, "not the verifier key of a witness"),
])
def test_impossible_demands_on_witnesses_are_refused(connect, options, why):
    with pytest.raises(ValueError, match=why):
        connect(**options)


def test_the_log_key_can_be_a_file(connect, server, tmp_path):
    key, file = server.anonymous.get("/log/key").body.strip(), tmp_path / "log.pub"
    file.write_bytes(b"\xef\xbb\xbf" + key + b"\r\n")
    with connect(log_key=str(file)) as mesh:
        receipt = mesh.receipt(mesh.run(ECHO).task.id)
    assert not receipt.check().key_from_server
    receipt.check(file)
    with pytest.raises(ReceiptError, match="secret key"):
        receipt.check("PRIVATE+KEY+" + key.decode())
    with pytest.raises(ReceiptError, match="key is empty"):
        receipt.check("")


def test_an_empty_log_key_does_not_stand_for_that_of_the_server(connect, monkeypatch):
    monkeypatch.setenv("VCP_LOG_KEY", "")
    with connect() as mesh, pytest.raises(ReceiptError, match="VCP_LOG_KEY"):
        mesh.run(ECHO).receipt.check()


# --- Chains

def reader_of(mesh, source):
    files = [{"path": "x", "from": source, "from_path": "a"}, {"path": "all", "from": source},
             ("own", b"!")]
    return mesh.submit(modules.reading("x", "all/b", "own").encode(), files=files, verify="recheck")


def test_the_weakest_link_is_reported(mesh):
    source = mesh.submit(WRITES, **KEEPS_FILES)
    receipt = mesh.receipt(reader_of(mesh, source.id))
    found = receipt.check()
    assert (found.level, found.weakest, found.weakest_task) == ("rechecked", "unchecked", source.id)
    assert (found.receipts, found.not_compared) == (2, UNKNOWABLE)
    with pytest.warns(MeshWarning) as warned:
        receipt.verify()
    assert f"weakest link is unchecked (task {source.id})" in str(warned[-1].message)


def test_files_from_another_source_are_noticed(mesh, alter):
    wanted, other = (mesh.run(WRITES, **KEEPS_FILES).task.id for _ in range(2))
    alter("/tasks/batch", request=replacing((wanted.encode(), other.encode())))
    with pytest.raises(ReceiptError, match="differs in sources"):
        mesh.receipt(reader_of(mesh, wanted)).check()


def test_the_files_of_a_set_are_traced_but_not_compared(mesh):
    made = mesh.sets.submit(WRITES, [[1], [2]], verify="recheck", **KEEPS_FILES)
    answer = mesh.run(ECHO, files=[{"path": "all", "from": made.id}], verify="recheck")
    found = answer.receipt.check()
    assert (found.weakest, found.receipts) == ("rechecked", 3)
    assert found.not_compared == ("files", *UNKNOWABLE)


def test_a_run_is_followed_to_its_first_segment(connect):
    async def run():
        async with connect(ambient_vcp.AsyncMesh) as mesh:
            answer = await mesh.run(modules.counting_in_state(3).encode(), segments=5, seed=7,
                                    keep_state=True, verify="recheck")
            return answer.task, await mesh.receipt(answer)

    task, receipt = asyncio.run(run())
    found = receipt.check()
    assert (task.data["keep_state"], found.weakest, found.receipts) == (True, "rechecked", 3)
    assert not {"task_id", "files", "seed"} & {*found.not_compared}


def test_an_earlier_segment_does_not_pass_for_the_answer_of_a_run(mesh, alter):
    alter("/tasks", response=replacing((b'"next_segment"', b'"hidden"')))
    answer = mesh.run(modules.counting_in_state(2).encode(), segments=2, keep_state=True)
    with pytest.raises(ReceiptError, match="did not end its run"):
        answer.receipt.check()


def test_a_refereed_quorum_and_a_gang_are_checked(server, start_node, mesh):
    start_node(server, node_id="second")
    assert mesh.run(ECHO, verify="refereed").receipt.check().weakest == "refereed"
    gang = mesh.run(ECHO, input="part", requirements={"min_nodes": 2})
    assert (gang.text, gang.receipt.check().not_compared) == ("partpart", UNKNOWABLE)


def test_listed_tasks_have_receipts_and_files(mesh, tmp_path):
    sweep = mesh.sets.submit(WRITES, args=[[]], **KEEPS_FILES)
    [early] = mesh.sets.tasks(sweep.id)
    mesh.sets.wait(sweep.id)
    for number, task in enumerate([early, *mesh.sets.tasks(sweep.id), *mesh.tasks()]):
        assert mesh.receipt(task).check().weakest_task == task.id
        saved = mesh.save(task, tmp_path / str(number))
        assert [path.read_bytes() for path in saved] == [b"aaaaa", b"bbbbb"]
        assert mesh.file(task, "a") == b"aaaaa"


def test_a_listed_task_that_failed_has_no_files(mesh, tmp_path):
    sweep = mesh.sets.wait(mesh.sets.submit(modules.trapping().encode(), args=[[]]).id)
    [task] = mesh.sets.tasks(sweep.id)
    with pytest.raises(ambient_vcp.TaskFailed):
        mesh.save(task, tmp_path)


def test_an_option_of_none_is_not_set(mesh):
    answer = mesh.run(ECHO, input="text", name=None, seed=None, limits=None, requirements=None)
    assert (answer.text, answer.task.name) == ("text", None)
    assert answer.receipt.check().not_compared == mesh.run(ECHO).receipt.check().not_compared
    assert mesh.sets.wait(mesh.sets.submit(ECHO, [[]], name=None, seed=None).id).completed == 1
