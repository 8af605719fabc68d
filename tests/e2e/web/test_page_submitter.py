# SPDX-License-Identifier: Apache-2.0
"""What a submitter does on the web page: running programs, and following sets and learning jobs."""

import base64
import csv
import json
import tarfile

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from harness import modules, tasks, zk
from harness.expect import b64, ok, status
from harness.models import Job, model, values
from harness.node import FakeNode
from harness.stretches import program as stretches
from harness.tools.browser import Page, start_browser
from harness.tools.interpreters import python_interpreter

RAW_KEY = Encoding.Raw, PublicFormat.Raw


@pytest.fixture(scope="module")
def driver():
    with start_browser() as browser:
        yield browser


@pytest.fixture
def page(driver, server, client, real_node):
    """The page, signed in as `client`. The browser's console must show no errors."""
    del real_node
    opened = Page(driver, server)
    opened.visit(server.url + ok(client.post("sign-ins", json={}))["path"])
    opened.sees("Newest tasks")
    yield opened
    assert opened.complaints() == []


def new_set(client, name, size):
    return ok(client.post("sets", json={"name": name, "tasks": size}), 201)["set_id"]


def name_module(client, name, source):
    return ok(client.send("POST", f"modules?name={name}", "text/wat", source.encode()), 201)


def test_a_dropped_program_reads_dropped_files_and_its_own_come_back(page, server, tmp_path):
    (tmp_path / "copy.wat").write_text(modules.reading("data/a.txt", to="out/b.txt"))
    (tmp_path / "data").mkdir()
    (tmp_path / "data/a.txt").write_text("hello")
    (tmp_path / "data/empty").touch()
    (tmp_path / "large").write_bytes(bytes(300_000))
    page.open("submit")
    page.drop(tmp_path / "copy.wat", tmp_path / "data", tmp_path / "large")
    page.sees("data/a.txt, 5 bytes")
    page.click("Run it")
    assert page.save("Save b.txt", tmp_path / "b.txt").read_text() == "hello"
    page.sees("copy", "h1")

    page.click("Verify it in this browser")
    page.sees("✓ Matching fields")
    assert "input files" in page.text(".checks li:nth-child(2)")
    assert page.save("Save large", tmp_path / "data/large").read_bytes() == bytes(300_000)

    page.click("Share b.txt")
    page.click("Make a link")
    link = page.copyable("Link").removeprefix(server.url)
    assert status(server.anonymous.get(link), 200).body == b"hello"


def test_a_script_is_given_to_its_interpreter(page, client, tmp_path):
    (tmp_path / "fit.py").write_text("pass")
    page.open("submit")
    page.drop(tmp_path / "fit.py")
    page.sees("A script needs its interpreter")
    name_module(client, "python", modules.arguments())
    page.drop(tmp_path / "fit.py")
    page.fill("Arguments", "--title\ntwo words")
    page.click("Run it")
    page.sees("fit.py --title 'two words'")
    assert "4 bytes" in page.row("fit.py")


def test_the_user_chooses_among_several_scripts(page, client, tmp_path):
    name_module(client, "python", modules.arguments())
    scripts = [tmp_path / "common.py", tmp_path / "fit.py"]
    for script in scripts:
        script.write_text("pass")
    page.open("submit")
    page.drop(*scripts)
    page.sees("Choose one", "select:invalid")
    page.choose("Script to run", "None")
    assert page.count("select:invalid") == 0
    page.choose("Script to run", "fit.py")
    page.click("Run it")
    page.sees("fit.py", "h1")


def test_a_script_runs_in_cpython(page, client, tmp_path):
    interpreter = python_interpreter().read_bytes()
    ok(client.send("POST", "modules?name=python", "application/wasm", interpreter), 201)
    (tmp_path / "in.txt").write_text("hello")
    (tmp_path / "shout.py").write_text(
        "with open('/out/loud.txt', 'w') as out: out.write(open('in.txt').read().upper())")
    page.open("submit")
    page.drop(tmp_path / "shout.py", tmp_path / "in.txt")
    page.sees("Script to run")
    page.click("Run it")
    page.sees("completed", timeout=600)  # The node compiles the interpreter first.
    assert page.save("Save loud.txt", tmp_path / "loud.txt").read_text() == "HELLO"


def test_a_python_job_shows_its_function_its_progress_and_its_failures(page, server, client):
    node = FakeNode(server, "runs-python", slots=8)
    tags = {"vcp.function": "fit_curve", "vcp.job": "map 5c0e19a2b7d4"}
    leases = [node.leased(client, tags=tags, argv=["-c", "our_source"]) for _ in range(3)]
    ok(node.result(leases[0]))
    ok(node.result(leases[1], status="exit_code", exit_code=1, log="Traceback\nKeyError: 'a'\n"))
    page.open("tasks")
    page.sees("fit_curve")
    assert "our_source" not in page.text()
    page.click(tags["vcp.job"])
    page.sees("fit_curve: map 5c0e19a2b7d4", "h1")
    page.sees("1 of 3, 1 failed")
    page.sees("KeyError: 'a'")
    ok(node.result(leases[2]))
    page.sees("2 of 3, 1 failed")
    page.click("fit_curve")
    page.sees("Request")
    assert page.text("h1").startswith("fit_curve ") and "our_source" not in page.text()


def test_a_task_shows_what_was_entered_and_a_mistake_loses_nothing(page, wat):
    page.open("submit")
    page.fill("Files", wat(modules.echo()))
    page.find("//summary", "the limits").click()
    for label, text in [("Environment", "MODE"), ("Input", "größe"), ("Memory", 77),
                        ("Regions", "north, south"), ("Tags", "run=7"),
                        ("Node labels", "disk=ssd")]:
        page.fill(label, text)
    page.field("Only nodes with a GPU").click()
    page.click("Run it")
    page.sees("Environment: “MODE” must have the form name=value.")
    page.fill("Environment", "MODE=a=b")
    page.click("Run it")
    for text in ["77 MiB", "MODE=a=b", "größe", "north, south", "run=7", "disk=ssd",
                 "GPU\nrequired"]:
        page.sees(text)


def test_a_large_integer_is_neither_sent_nor_shown_rounded(page, wat):
    page.open("submit")
    page.fill("Files", wat('(module (func (export "same") (param i64) (result i64) local.get 0))'))
    page.fill("Arguments", 2**53 + 1)
    page.click("Run it")
    page.sees(f"same({2**53 + 1})")
    page.sees(f"[{2**53 + 1}]")


def test_a_long_task_needs_checkpoints_and_shows_its_saved_work(page, client, wat):
    page.open("submit")
    page.fill("Files", wat(modules.counting()))
    page.sees("Environment")
    page.fill("Time limit", 7200)
    page.click("Run it")
    page.sees("A time limit above an hour needs “Save checkpoints”.")
    page.field("Time limit").clear()
    page.field("Save checkpoints").click()
    page.find("//summary", "the limits").click()
    page.fill("Memory", 1)
    page.fill("Gas between saved states", 10**9)
    page.click("Run it")
    for text in ["30 days", "one every 1,000,000,000 gas", "of work saved", "Saved state"]:
        page.sees(text)
    assert "Gas limit" not in page.text()
    ok(client.post(f"tasks/{client.items('tasks')[0]['task_id']}/cancel"))


def test_a_solver_completes_with_its_exit_code_and_a_running_clock(page, wat) -> None:
    page.open("submit")
    page.fill("Files", wat(modules.solver()))
    page.sees("Environment")
    page.find("//summary", "the limits").click()
    page.fill("Successful exit codes", "20, 10")
    page.field("A running clock").click()
    page.click("Run it")
    for text in ["Exit code\n10", "0, 10, 20", "Running clock\nyes"]:
        page.sees(text)
    page.click("Verify it in this browser")
    page.sees("Weakest link: unchecked")


def test_a_long_log_shows_the_end_that_is_saved(page, client):
    task = stretches.submit(client, stretches.program(10**6, logged=40_000), 1)
    stretches.reached(client, task, 2)
    page.open(f"tasks/{task}")
    page.sees("End of the saved log")
    ok(client.post(f"tasks/{task}/cancel"))


def test_a_large_gas_limit_is_not_shown_rounded(page, client):
    task = tasks.park(client, checkpoints=True, limits={"gas": 2**61 + 1})
    page.open(f"tasks/{task['task_id']}")
    page.sees(f"Gas limit\n{2**61 + 1:,}")


def test_tasks_are_found_by_parts_of_names_and_ids(page, client):
    module = name_module(client, "fit", modules.unlabelled())["module_id"]
    task = tasks.park(client, module, name="Northern sites")["task_id"]
    tasks.park(client, name="other")
    for query in ["module_id=fit", f"module_id={module[7:17]}", "name_contains=north"]:
        page.open(f"tasks?{query}")
        page.sees("Northern sites\nfit\npending")
        assert page.count("tbody tr") == 1
    page.fill("Open by id", f"{task[:-1]}\n")
    page.sees(task)
    page.sees("Northern sites", "h1")


def test_a_set_is_one_row_and_its_results_are_saved(page, client, tmp_path):
    tasks.park(client, name="older")
    sweep = new_set(client, "sweep", 60)
    name = "n" * 120
    tasks.completed(client, modules.writing(name), set_id=sweep, limits={"files_bytes": 100},
                    parameters={"title": 'a,"b"', "sum": " =1+1", "low": "-1e-3",
                                "min": "-inf", "max": "+Infinity", "odd": "-inf+1"})
    tasks.run(client, modules.trapping(), set_id=sweep)
    echo = tasks.upload(client, modules.echo())
    tasks.batch(client, tasks.lines(*[tasks.body(echo, set_id=sweep, input=b64(b"\xff"))] * 58))
    page.open("tasks")
    page.sees("59 of 60, 1 failed")
    assert page.count("tbody tr") == 2
    assert page.count(".bar .bad") == 1

    page.click("sweep")
    page.click("Save the results")
    with tarfile.open(page.save("Save the archive", tmp_path / f"{sweep}.tar")) as archive:
        saved = {each.name: archive.extractfile(each).read() for each in archive}
    index = list(csv.DictReader(saved.pop("index.csv").decode().splitlines()))
    assert (len(index), index[0]["title"], index[1]["reason"]) == (60, 'a,"b"', "trap")
    assert (index[0]["sum"], index[0]["low"]) == ("' =1+1", "-1e-3")
    assert [index[0][name] for name in ("min", "max", "odd")] == ["-inf", "+Infinity", "'-inf+1"]
    assert saved == {"0.stdout": b"done", f"0/{name}": b"aaaaa",
                     **{f"{i}.stdout": b"\xff" for i in range(2, 60)}}

    page.click("Delete")
    page.confirm("Delete the set")
    page.sees("There are no sets yet")


def test_the_overview_says_what_its_figures_cover(page, client):
    tasks.park(client)
    page.open("?hours=24")
    page.sees("These figures cover all owners.")
    page.sees("The charts have no data before")


def test_a_set_says_why_it_waits_and_what_its_buttons_change(page, client):
    stuck = new_set(client, "stuck", 1)
    member = tasks.park(client, set_id=stuck)["task_id"]
    report = tasks.submit(client, after=[stuck])["task_id"]
    page.open(f"sets/{stuck}")
    page.sees("Task #0: no node can run it")
    page.click("Cancel")
    page.sees("Later stages", "dialog")
    page.confirm("Cancel the set")
    page.sees("Run the cancelled tasks again")
    page.loses("Waiting for")
    page.open(f"tasks/{member}")
    page.sees("Run it again outside its set")
    page.open(f"tasks/{report}")
    page.click("Run it again")
    page.sees("An earlier stage did not complete", "dialog")


def test_a_retry_waits_for_room_and_a_set_shows_what_it_lacks(driver, start_daemon):
    daemon = start_daemon(args=["--max-pending-per-owner", "1"])
    played, of = FakeNode(daemon, "node"), new_set(daemon.admin, "stopped", 5)
    for _ in range(2):
        played.submit(daemon.admin, set_id=of)
        ok(played.result(played.lease_one(), status="trap"))
    ok(daemon.admin.post(f"sets/{of}/cancel"))
    page = Page(driver, daemon)
    try:
        page.sign_in(daemon.admin_token)
        page.sees("Newest tasks")
        page.open(f"sets/{of}")
        page.click("Run the failed tasks again")
        page.sees("The limit of pending tasks", "dialog")
        ok(played.result(played.lease_one()))
        page.loses("The limit of pending tasks")
        ok(played.result(played.lease_one()))
        page.sees("2 of 5")
        page.sees("Never submitted")
        assert page.complaints() == []
    finally:
        driver.get("about:blank")  # Otherwise the next test gets the errors of a lost connection.


def test_a_pipeline_is_one_graph_from_every_stage_and_can_be_run_again(page, client, node):
    split = node.submit(client, name="split")["task_id"]
    fits = new_set(client, "fits", 1)
    tasks.submit(client, set_id=fits, after=[split])
    tasks.park(client, name="unrelated")
    report = tasks.submit(client, name="report", after=[fits])["task_id"]
    for view in [f"tasks/{report}", f"sets/{fits}", f"tasks/{split}"]:
        page.open(view)
        stages = page.driver.find_elements("css selector", ".graph a")
        assert [each.text for each in stages] == ["split", "fits", "report"]
        assert page.count(".graph path") == 2
    ok(node.heartbeat())  # On a slow machine, the node is offline by now.
    ok(node.result(node.lease_one(), status="trap"))
    page.sees("report\ncancelled", ".graph")
    page.click("Run the pipeline again from here")
    page.loses(split)
    ok(node.heartbeat())
    ok(node.result(node.lease_one()))
    page.sees("report\ncompleted", ".graph")


def test_a_stalled_job_names_the_missing_site_and_goes_on_to_its_model(page, client, tmp_path):
    job = Job(client, model(w=[0.0]), name="digits")
    for site in ["north", "south"]:
        ok(job.update(1, site, model(w=[2.0])), 202)
    job.reach(2)
    evaluation = {"num_samples": 5, "metrics": {"auc": 0.75}}
    status(client.put(f"{job.path}/rounds/1/evaluation?client_id=north", json=evaluation), 204)
    ok(job.update(2, "north", model(w=[3.0])), 202)
    page.open(f"learning/{job.id}")
    page.sees("Evaluation: auc\n0.75 in round 1 (1 site)")
    page.click("Pause")
    page.sees("Round 2 has no update from south.", ".warning")
    page.click("Resume")
    page.sees("running")
    page.click("Stop")
    page.confirm("Stop the job")
    page.sees("completed")
    assert "Updates in round" not in page.text()
    saved = page.save("Save the model", tmp_path / "digits.safetensors")
    assert values(saved.read_bytes()) == {"w": [2.0]}
    assert "auc,0.75" in page.save("Save the metrics", tmp_path / "digits.csv").read_text()
    page.click("Extend")
    page.confirm("Extend the job")
    page.sees("1 of 4")


def test_a_secure_job_names_its_missing_sites_and_cannot_be_extended(page, client):
    keys = {site: b64(Ed25519PrivateKey.generate().public_key().public_bytes(*RAW_KEY))
            for site in ["north", "south"]}
    job = Job(client, model(w=[0.0]), max_samples_per_client=10, secure={"clients": keys})
    page.open(f"learning/{job.id}")
    page.sees("Secure aggregation\nyes")
    page.sees("Round 1 has no update from north, south.")
    page.sees("Stop")
    assert "Extend" not in page.text()


def test_a_circuit_is_registered_and_proofs_are_verified_and_made(page, tmp_path):
    files = zk.DATA / "snarkjs/product"
    wrong = tmp_path / "wrong.json"
    wrong.write_text(json.dumps(["1" for _ in zk.snarkjs("product", "public")]))
    page.open("circuits")
    page.click("Register a circuit")
    page.fill("Verification key", files / "verification_key.json")
    page.confirm("Register")
    for signals, verdict in [(files / "public.json", "✓"), (wrong, "✗")]:
        page.click("Verify a proof")
        page.fill("Proof", files / "proof.json")
        page.fill("Public signals", signals)
        page.click("Verify")
        page.sees(verdict, "dialog")
        page.click("Done")
    for kind, name in [("Proving key (.zkey)", "product.zkey"),
                       ("Witness generator (.wasm)", "product.wasm")]:
        (tmp_path / name).write_bytes(zk.file("product", name))
        page.click("Upload a file")
        page.choose("Kind", kind)
        page.fill("File", tmp_path / name)
        page.confirm("Upload")
    page.click("Make a proof")
    page.fill("Input signals", '{"a": 3, "b": 11}')
    page.confirm("Prove")
    assert '"33"' in page.save("Save the proof", tmp_path / "proof.json").read_text()


def test_gnarks_public_witness_is_sent_but_not_its_secrets(page, tmp_path):
    for name in ("key", "proof_sha256", "public_witness", "full_witness"):
        (tmp_path / name).write_bytes(base64.b64decode(zk.samples("gnark")["layered"][name]))
    page.open("circuits")
    page.click("Register a circuit")
    page.choose("Format", "gnark")
    page.choose("Hash of gnark’s commitments", "SHA-256")
    page.fill("Verification key", tmp_path / "key")
    page.confirm("Register")
    page.click("Verify a proof")
    page.fill("Proof", tmp_path / "proof_sha256")
    for name, answer in [("full_witness", "was not sent"), ("public_witness", "✓")]:
        page.fill("Public signals", tmp_path / name)
        page.click("Verify")
        page.sees(answer, "dialog")


def test_a_proof_of_zokrates_needs_no_file_of_signals(page, tmp_path):
    for name, content in zk.samples("zokrates")["g16"].items():
        (tmp_path / name).write_text(json.dumps(content))
    page.open("circuits")
    page.click("Register a circuit")
    page.choose("Format", "ZoKrates")
    page.fill("Verification key", tmp_path / "key")
    page.confirm("Register")
    page.click("Verify a proof")
    page.fill("Proof", tmp_path / "proof")
    page.click("Verify")
    page.sees("✓", "dialog")
    page.sees("The prover chose the inputs", "dialog")


def test_a_submitter_makes_a_token_of_its_own_owner(page, server, client):
    page.open("tokens")
    page.click("Create a token")
    page.choose("Role", "reader: only looks")
    page.click("Create")
    made = ok(server.client(page.copyable("Token")).get("whoami"))
    assert (made["role"], made["owner"]) == ("reader", ok(client.get("whoami"))["owner"])
