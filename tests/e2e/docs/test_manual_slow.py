# SPDX-License-Identifier: Apache-2.0
"""The pages of the manual whose examples need an interpreter, snarkjs, pip or a C++ compiler."""

import socket
import sys

import httpx
import pytest

from harness.fakes.receiver import packages_of_the_service
from harness.tools.interpreters import javascript_interpreter, python_interpreter
from harness.tools.packages import CACHE, FOR_THE_PACKAGE, installed, succeed
from harness.tools.snarkjs import snarkjs_program
from harness.wait import eventually
from manual import contents
from manual.pages import ROOT
from manual.reader import Reader

WHEELS = [*FOR_THE_PACKAGE, "flwr==1.47.0", "scikit-learn==1.10.0", "scipy==1.18.1",
          "prv-accountant==0.2.0"]


@pytest.fixture
def reader(programs, start_daemon, start_node, tmp_path):
    return Reader(programs, start_daemon(), start_node, tmp_path)


def give_wheels(reader):
    """Lets the page's `pip install` take pinned versions from the cache, without a network."""
    place = CACHE / "manual-wheels"
    installed(place, WHEELS, [sys.executable, "-m", "venv", "venv"],
              [place / "venv/bin/pip", "download", "--quiet", "--dest", "wheels", *WHEELS])
    reader.env |= {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(place / "wheels"),
                   "PIP_COMPILE": "0"}


def give_python_interpreter(reader):
    interpreter = python_interpreter()
    reader.has("clients/python/src/ambient_vcp/python.wasm", interpreter)
    reader.env["VCP_PYTHON"] = str(interpreter)  # Only Debian 12's tools give the pinned bytes.


def test_every_slow_page_has_a_test():
    source = (ROOT / "tests/e2e/docs/test_manual_slow.py").read_text()
    assert [page for page in contents.SLOW if f'reader.follow("{page}"' not in source] == []


def test_the_readme(reader):
    built = reader.checkout / "build/release"
    succeed(built / "bin/vcp", "modules", "add", built / "examples/wordcount.wasm",
            "--name", "wordcount", env=reader.env)
    reader.follow("README.md")


def test_the_readme_of_the_python_package(reader):
    give_python_interpreter(reader)
    reader.has_python_package()
    reader.has("wordcount.wasm", reader.checkout / "build/release/examples/wordcount.wasm")
    reader.compares_calls()
    reader.follow("clients/python/README.md")


def test_replaying(reader):
    give_python_interpreter(reader)
    reader.has_python_package()
    reader.follow("docs/guides/replaying.md")


def test_writing_programs(reader):
    give_python_interpreter(reader)
    reader.has("build/javascript/js.wasm", javascript_interpreter())
    reader.follow("docs/guides/programs.md")


def test_python(reader):
    give_wheels(reader)
    give_python_interpreter(reader)
    reader.compares_calls()
    reader.follow("docs/guides/python.md")


def test_federated_learning(reader):
    give_wheels(reader)
    reader.env["OPENBLAS_NUM_THREADS"] = "1"  # The clients are threads already.
    reader.follow("docs/guides/federated-learning.md")


def test_flower(reader):
    give_wheels(reader)
    reader.env["FLWR_TELEMETRY_ENABLED"] = "0"
    reader.follow("docs/guides/flower.md")


def test_secure_aggregation(reader):
    give_wheels(reader)
    reader.follow("docs/guides/secure-aggregation.md")


def test_statistics(reader):
    give_wheels(reader)
    reader.follow("docs/guides/statistics.md")


def test_record_privacy(reader):
    give_wheels(reader)
    reader.follow("docs/guides/record-privacy.md")


def test_checking_rounds(reader):
    give_wheels(reader)
    reader.follow("docs/guides/checking-rounds.md")


def test_proving(reader):
    reader.add_to_path(snarkjs_program().parent)
    reader.has_circuit()
    reader.follow("docs/guides/proving.md")


def test_circuits(reader):
    reader.add_to_path(snarkjs_program().parent)
    reader.follow("docs/guides/circuits.md")


def test_webhooks_and_the_example_service(programs, start_daemon, start_node, tmp_path):
    assert len((ROOT / "examples/service/service.py").read_text().splitlines()) < 50
    packages = packages_of_the_service()
    # Binding without listening reserves the port, and lets the service bind it too.
    with socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        port = reserved.getsockname()[1]
        daemon = start_daemon(env={"VCP_WEBHOOK_HOSTS": f"127.0.0.1:{port}"})
        reader = Reader(programs, daemon, start_node, tmp_path)
        reader.env |= {"PYTHONPATH": str(packages), "no_proxy": "*"}
        reader.replacements["9000"] = str(port)

        def refuses_an_unsigned_call():
            try:
                response = httpx.post(f"http://127.0.0.1:{port}/webhook", trust_env=False)
            except httpx.TransportError:
                return False
            return response.status_code == 401

        def wait_as_a_person_would(block):
            if block.marker == "keeps running":
                eventually(refuses_an_unsigned_call, "the service", 120, 0.2)
            elif block.text.startswith("RESULT="):
                eventually(lambda: daemon.admin.get("webhooks").json()["items"][0]["delivered"],
                           "the call", 120, 0.1)

        reader.follow("docs/guides/webhooks.md", after_block=wait_as_a_person_would)


def test_the_libraries(reader):
    reader.follow("docs/reference/libraries.md")
