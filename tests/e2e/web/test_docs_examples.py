# SPDX-License-Identifier: Apache-2.0
"""Every command of /docs, as a browser renders it, run in bash on a mesh that is in use."""

import json
import os
import re
import signal
import subprocess
import tempfile
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import pytest

from harness import modules, tasks, zk
from harness.authority import with_auto_tls
from harness.document import Document
from harness.expect import ok
from harness.fakes.receiver import Receiver
from harness.fakes.recorder import Recorder
from harness.models import Job, model
from harness.programs import Daemon, NodeAgent
from harness.tools.browser import Page, start_browser
from harness.tools.packages import succeed
from harness.tools.snarkjs import powers_of_tau
from harness.tools.typescript import compile_with_api
from harness.wait import eventually

TIMEOUT = 180

READ_PAGE = """
const texts = (parent, selector) =>
  [...parent.querySelectorAll(selector)].map((each) => each.textContent);
return [...document.querySelectorAll("article:has(.method)")].map((article) => ({
  section: texts(article.parentElement, "h2")[0],
  method: texts(article, ".method")[0].toUpperCase(),
  path: texts(article, "h3 code")[0],
  statuses: texts(article, ":scope > div > .answers th").map(Number),
  note: texts(article, ".note").join(),
  files: texts(article, ".note code"),
  command: texts(article, ".example pre").join(),
}));
"""

# With `verbose`, curl reports each request and its status, and the command can stay as it is.
CURLRC = 'verbose\nno-progress-meter\nnoproxy = "*"\n'
EXCHANGE = re.compile(r"^> ([A-Z]+) (\S+) HTTP/.*?^< HTTP/\S+ ([2-5]\d\d)", re.M | re.S)

# Texts that show a failure in a response whose status indicates success.
DISAPPOINTMENTS = [b'"problem":{"type"', b'"valid":false', b'"status":"failed"']


@dataclass
class Example:
    """The example that the page shows for one route."""

    section: str
    method: str
    path: str
    statuses: list[int]
    note: str
    files: list[str]
    command: str

    def __str__(self):
        return f"{self.method} {self.path}"

    def is_route_of(self, method, target):
        pattern = re.sub(r"\\{\w+\\}", "[^/]+", re.escape(self.path).replace(r"\{path\}", ".+"))
        return method == self.method and re.fullmatch(pattern, target.partition("?")[0])


@dataclass(repr=False)
class Run:
    """The outcome of pasting a command."""

    example: Example
    exit_code: int
    output: bytes
    exchanges: list[tuple[str, str, int]]  # method, target and status of each request
    saved: dict[str, bytes]
    damaged: list[str]

    def __repr__(self):
        return (f"{self.example}: exit code {self.exit_code}, requests {self.exchanges}, "
                f"output {self.output[-300:]!r}")

    def succeeded(self):
        """Returns whether all requests succeeded and the last matches the documented route."""
        if self.exit_code != 0 or not self.exchanges:
            return False
        method, target, status = self.exchanges[-1]
        return (self.example.is_route_of(method, target) and status in self.example.statuses
                and all(status < 300 for _, _, status in self.exchanges)
                and not any(text in self.output for text in DISAPPOINTMENTS))


class Reader:
    """Pastes commands into bash, each in a new folder with the files that its note names."""

    def __init__(self, sign_in, token, files, home, authority=None):
        self.sign_in = sign_in
        self.token = token
        self.files = files
        self.home = home
        self.authority = {"vcp-data/authority.pem": authority} if authority else {}
        (home / ".curlrc").write_text(CURLRC)

    def paste(self, example, *, token=None, more_files=None, strict=True):
        """Runs an example. Unless `strict`, bash continues after an error, as at a prompt."""
        before = {"vcp-data/admin.token": (token or self.token).encode(), **self.authority,
                  **{name: self.files[name] for name in example.files}, **(more_files or {})}
        place = Path(tempfile.mkdtemp(dir=self.home))
        folder = place / "folder"
        for name, content in before.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
        exit_code = self._run(example, place, ["-euo", "pipefail"] if strict else [])
        after = {str(path.relative_to(folder)): path.read_bytes()
                 for path in folder.rglob("*") if path.is_file()}
        return Run(example, exit_code, (place / "stdout").read_bytes(), exchanges_in(place),
                   saved={name: after[name] for name in after.keys() - before.keys()},
                   damaged=[name for name in before if after.get(name) != before[name]])

    def _run(self, example, place, options):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home)}
        with (place / "stdout").open("wb") as stdout, (place / "stderr").open("wb") as stderr:
            shell = subprocess.Popen(
                ["bash", *options, "-c", f"{self.sign_in}\n{example.command}"],
                cwd=place / "folder", env=environment, stdin=subprocess.DEVNULL, stdout=stdout,
                stderr=stderr, start_new_session=True)
        try:
            if "Ctrl-C" not in example.note:
                return shell.wait(TIMEOUT)
            eventually(lambda: exchanges_in(place), f"a response to {example}", TIMEOUT)
            return shell.poll() or 0
        finally:
            if shell.poll() is None:
                os.killpg(shell.pid, signal.SIGKILL)
                shell.wait()


def exchanges_in(place):
    trace = (place / "stderr").read_text(errors="replace")
    return [(method, target, int(status)) for method, target, status in EXCHANGE.findall(trace)]


def assert_none(findings):
    __tracebackhide__ = True
    if findings:
        pytest.fail("\n".join(map(str, findings)))


@pytest.fixture(scope="module")
def files(programs, tmp_path_factory):
    """The files that notes on the page may name, as circom, snarkjs and vcp wrote them."""
    place = tmp_path_factory.mktemp("score")
    (place / "score.wasm").write_bytes(
        (programs.bin_dir.parent / "examples" / "score.wasm").read_bytes())
    for arguments in (
            ["compile", "score.wasm", "--function", "score", "--private", "1,2", "-o", "score"],
            ["setup", "score.r1cs", "first.zkey", "--ptau", powers_of_tau()],
            ["contribute", "first.zkey", "score.zkey"],
            ["export-key", "score.zkey", "score.key.json"]):
        succeed(programs.path("vcp"), "circuits", *arguments, cwd=place,
                env=programs.environment({"XDG_CACHE_HOME": str(place / "cache")}))
    return {**{path.name: path.read_bytes() for path in place.glob("score.*")},
            **{name: zk.file("product", name)
               for name in ["verification_key.json", "proof.json", "public.json"]},
            "circuit.zkey": zk.file("product", "product.zkey"),
            "circuit.wasm": zk.file("product", "product.wasm"),
            "input.json": b'{"a": 3, "b": 11}\n'}


@pytest.fixture(scope="module")
def receiver():
    with Receiver() as listening:
        yield listening


@pytest.fixture(scope="module")
def mesh(server, real_node, receiver, programs, tmp_path_factory):
    """A coordinator with a node. It is restored from a backup, so it also has an ended log."""
    place = tmp_path_factory.mktemp("restored")
    task = tasks.completed(server.admin, modules.echo())
    ok(server.admin.get(f"tasks/{task['task_id']}/receipt"))
    programs.end(real_node)
    succeed(programs.path("vcp"), "--server", server.url, "--token-file", server.token_file(),
            "backup", place / "backup.tar", env=programs.environment())
    (place / "data").mkdir(mode=0o700)
    succeed("tar", "-xf", place / "backup.tar", "-C", place / "data")
    for name in ["vcp-node-linux-amd64", "vcp-machine-code-amd64.tar.gz"]:
        (place / name).write_text("a file of a release")
    settings = ["--webhook-hosts", "127.0.0.1", "--node-programs", place]
    restored = Daemon(programs, place, args=settings).start(TIMEOUT)
    node = NodeAgent(programs, place / "node", restored, node_id="worker").start(TIMEOUT)
    yield restored
    programs.end(node)
    programs.end(restored)


@pytest.fixture(scope="module")
def page(mesh):
    """The commands that sign in, and the examples."""
    driver = start_browser()
    try:
        driver.get(f"{mesh.url}/docs")
        Page(driver, mesh).sees("WhoAmI", timeout=TIMEOUT)
        sign_in, *commands = driver.execute_script(
            "return [...document.querySelectorAll('pre')].map((each) => each.textContent)")
        examples = [Example(**each) for each in driver.execute_script(READ_PAGE)]
    finally:
        driver.quit()
    assert commands == [example.command for example in examples if example.command]
    return sign_in, examples


@pytest.fixture(scope="module")
def recorder(mesh):
    with Recorder(mesh.port) as recording:
        yield recording


@pytest.fixture(scope="module")
def reader(page, mesh, recorder, files, receiver, tmp_path_factory):
    sign_in = f"{page[0].replace(mesh.url, recorder.url)}\nRECEIVER={receiver.url}"
    return Reader(sign_in, mesh.admin_token, files, tmp_path_factory.mktemp("home"))


@pytest.fixture(scope="module")
def tls_reader(page, mesh, programs, tmp_path_factory):
    """A reader whose coordinator has its own certificate authority."""
    home = tmp_path_factory.mktemp("auto-tls")
    daemon = with_auto_tls(partial(Daemon, programs, home / "vcpd")).start(TIMEOUT)
    yield Reader(page[0].replace(mesh.url, daemon.url), daemon.admin_token, {}, home,
                 daemon.ca_file.read_bytes())
    programs.end(daemon)


@pytest.fixture(scope="module")
def belongings(mesh, files):
    """Creates one resource of each kind. Returns a function that reads their current state."""
    admin = mesh.admin
    ended = tasks.completed(admin, modules.echo())
    blob = ok(admin.send("POST", "blobs", "application/octet-stream", b"hello"), 201)
    group = ok(admin.post("sets", json={"name": "example", "tasks": 1}), 201)
    circuits = [ok(admin.send("POST", "circuits", "application/json", files[key]), 201)
                for key in ["verification_key.json", "score.key.json"]]
    paths = [f"tasks/{ended['task_id']}", f"tasks/{tasks.park(admin)['task_id']}",
             f"modules/{ended['module_id']}", f"blobs/{blob['blob_id']}",
             f"sets/{group['set_id']}", Job(admin, model(w=[1.0]), round_timeout_sec=86_400).path,
             *[f"circuits/{circuit['circuit_id']}" for circuit in circuits]]
    colleague = mesh.role("reader")

    def read():
        return {"token": colleague.get("whoami").status,
                "node is draining": ok(admin.get("nodes/worker"))["status"] == "draining",
                **{path: admin.get(path).json() for path in paths}}

    return read


@pytest.fixture(scope="module")
def before(belongings):
    return belongings()


@pytest.fixture(scope="module")
def runs(page, reader, tls_reader, before):
    """The result of pasting each example once, after `before` was read."""
    return [(tls_reader if example.path == "/authority.pem" else reader).paste(example)
            for example in page[1]]


@pytest.fixture(scope="module")
def downloads(runs):
    found = [run for run in runs if run.saved]
    assert found
    return found


def test_every_route_has_an_example(page, mesh):
    paths = ok(mesh.anonymous.get("/openapi.json"))["paths"]
    routes = {f"{method.upper()} {path}" for path in paths for method in paths[path]}
    assert {str(example) for example in page[1] if example.command} == routes


def test_every_example_ends_with_the_success_that_the_page_shows(runs):
    assert_none([run for run in runs if not run.succeeded()])


def test_the_examples_work_on_a_mesh_with_its_own_authority(page, tls_reader):
    """Those of nodes and tokens stand for all, because they need no node that runs tasks."""
    examples = [each for each in page[1] if re.search("/(nodes|tokens|sign-)", each.path)]
    assert examples
    assert_none([run for run in map(tls_reader.paste, examples) if not run.succeeded()])


def test_every_json_body_has_the_type_from_openapi_typescript(runs, recorder, mesh, tmp_path):
    described = ok(mesh.anonymous.get("/openapi.json"))
    document = Document(described)
    bodies = {(document.operation(method, path)[0]["operationId"], media_type, value)
              for method, path, media_type, body in recorder.requests()
              if media_type.endswith("json")
              for value in (body.splitlines() if media_type.endswith("ndjson") else [body])}
    needed = {operation["operationId"]
              for operations in described["paths"].values() for operation in operations.values()
              if (body := operation.get("requestBody")) and body["required"]
              and any(media_type.endswith("json") for media_type in body["content"])}
    assert needed <= {name for name, _, _ in bodies}

    (tmp_path / "openapi.json").write_text(json.dumps(described))
    (tmp_path / "bodies.ts").write_text('import type { operations } from "./vcp";\n' + "".join(
        f'({value.decode()}) satisfies '
        f'NonNullable<operations["{name}"]["requestBody"]>["content"]["{media_type}"];\n'
        for name, media_type, value in sorted(bodies)))
    compile_with_api(tmp_path / "bodies.ts", tmp_path / "openapi.json")


def test_no_example_changes_a_file_that_it_is_given(runs):
    assert_none([f"{run.example} changed {run.damaged}" for run in runs if run.damaged])


def test_a_download_replaces_no_file_of_the_same_name(downloads, reader):
    for first in downloads:
        mine = {name: b"the reader's own" for name in first.saved}
        again = reader.paste(first.example, more_files=mine)
        assert not again.damaged, f"{again.example} overwrote {again.damaged}"
        assert again.succeeded(), str(again)


def test_a_download_that_is_refused_saves_nothing(downloads, reader):
    for first in downloads:
        refused = reader.paste(first.example, token="expired", strict=False)
        assert refused.exchanges[-1][2] >= 400, str(refused)
        assert not refused.saved, f"{refused.example} saved {refused.saved}"
        assert not refused.damaged, f"{refused.example} overwrote {refused.damaged}"


def test_what_was_on_the_mesh_stays_as_it_was(runs, belongings, before):
    assert belongings() == before


def test_no_example_changes_something_that_it_has_looked_up(runs):
    """An example that reads nothing before it writes knows only the ids of what it has created."""
    for run in runs:
        # Only a new job accepts its first model, so reading that job looks nothing up.
        own_jobs = tuple(target.removesuffix("/model") for method, target, status in run.exchanges
                         if (method, status) == ("PUT", 201) and target.endswith("/model"))
        reads = [method == "GET" and not target.startswith(own_jobs)
                 for method, target, _ in run.exchanges]
        assert reads == sorted(reads), str(run)


def test_an_example_deletes_something_new_each_time(runs, reader):
    """With a fixed name or content, it could delete a resource of the reader's with the same id."""
    deletions = [run for run in runs if run.example.method == "DELETE"]
    assert deletions
    for first in deletions:
        again = reader.paste(first.example)
        assert again.succeeded() and again.exchanges[-1] != first.exchanges[-1], str(again)


def test_the_nodes_of_examples_take_no_task_of_the_mesh(page, mesh, start_daemon, tmp_path):
    sign_in, examples = page
    idle = start_daemon()
    waiting = [tasks.submit(idle.admin, priority=9),
               tasks.submit(idle.admin, priority=8, limits={"memory_mb": 1})]
    reader = Reader(sign_in.replace(mesh.url, idle.url), idle.admin_token, {}, tmp_path)
    of_nodes = [each for each in examples if each.section == "Nodes" and each.method != "GET"]
    assert of_nodes
    for example in of_nodes:
        run = reader.paste(example)
        for task in waiting:
            attempts = ok(idle.admin.get(f"tasks/{task['task_id']}"))["attempts"]
            assert attempts == 0, f"{example} took the reader's task"
        assert run.succeeded(), str(run)
