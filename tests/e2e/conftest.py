# SPDX-License-Identifier: Apache-2.0
"""Fixtures: a server for each file, extra servers on demand, nodes that are real or played."""

import itertools
import os

import pytest

pytest.register_assert_rewrite("harness.expect", "harness.tasks", "harness.node", "harness.rest")

from harness.identity import Identity  # noqa: E402
from harness.node import FakeNode  # noqa: E402
from harness.programs import NO_LOGIN, SHARING, Daemon, NodeAgent, Programs  # noqa: E402
from harness.postgresql.shared import Database  # noqa: E402
from harness.tools.s3 import SERVERS  # noqa: E402

pytest_plugins = ["harness.addresses", "harness.verdicts", "timing"]

os.environ.update(NO_LOGIN)  # for the Python package in this process and in its children


def pytest_addoption(parser):
    parser.addoption("--bin-dir", default="build/release/bin",
                     help="where vcpd, vcp-node and vcp are")
    parser.addoption("--tls", action="store_true", help="the programs speak TLS to one another")
    parser.addoption("--postgresql", action="store_true",
                     help="each vcpd has a database in place of its own store")
    parser.addoption("--s3", choices=SERVERS, default="minio", help="the server of the buckets")
    parser.addoption("--kills", type=int, default=25, help="kills of the kill test")
    parser.addoption("--seed", type=int, default=None, help="seed of the kill and pair tests")
    parser.addoption("--share", default="1/1", metavar="K/N",
                     help="run the K-th of N disjoint shares of the tests")


def pytest_collection_modifyitems(config, items):
    number, count = map(int, config.getoption("--share").split("/"))
    if not 1 <= number <= count:
        raise pytest.UsageError("--share K/N needs 1 <= K <= N")
    chosen = set(sorted(item.nodeid for item in items)[number - 1::count])
    items[:] = [item for item in items if item.nodeid in chosen]


@pytest.fixture(scope="session")
def programs(request, tmp_path_factory):
    """The programs under test; whatever was started is ended with the session."""
    tls = request.config.getoption("--tls")
    identity = Identity(tmp_path_factory.mktemp("tls") / "identity") if tls else None
    found = Programs(request.config.getoption("--bin-dir"), identity)
    request.config.programs = found
    database = Database() if request.config.getoption("--postgresql") else None
    if database:
        found.store_of = database.store_of
    yield found
    for process in list(found.started):
        found.end(process)
    if database:
        database.end()


@pytest.fixture(scope="session")
def s3(request, tmp_path_factory):
    """An S3 server that the tests of a session share."""
    started = SERVERS[request.config.getoption("--s3")](tmp_path_factory.mktemp("s3")).start()
    yield started
    started.stop()


@pytest.fixture
def bucket(s3):
    """An empty bucket."""
    return s3.new_bucket()


@pytest.fixture(scope="session")
def names():
    """Names that no other test of the session uses: names('node') -> 'node-7'."""
    counter = itertools.count(1)
    return lambda prefix: f"{prefix}-{next(counter)}"


@pytest.fixture(scope="module")
def server(programs, tmp_path_factory):
    """A vcpd that the tests of one file share. It makes no audits, which would repeat a refereed
    quorum at random. A test of audits starts a vcpd with `--audit-percent 100`."""
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"), args=["--audit-percent", "0"])
    daemon.start()
    yield daemon
    programs.end(daemon)


@pytest.fixture
def make_daemon(programs, tmp_path):
    """Makes a vcpd that is not started; killed at the end of the test."""
    made = []

    def make(**options):
        daemon = Daemon(programs, tmp_path / f"vcpd-{len(made)}", **options)
        made.append(daemon)
        return daemon

    yield make
    for daemon in made:
        programs.end(daemon)


@pytest.fixture
def start_daemon(make_daemon):
    """Starts a vcpd of the test's own."""
    return lambda **options: make_daemon(**options).start()


@pytest.fixture
def client(server, names):
    """A submitter whose owner has nothing yet."""
    return server.submitter(names("owner"))


@pytest.fixture
def node(server, names):
    """A played node that takes whatever is submitted; deleted at the end of the test."""
    played = FakeNode(server, names("node"))
    yield played
    server.admin.delete(f"nodes/{played.node_id}")


@pytest.fixture
def make_node(server, names):
    """Registers played nodes with chosen properties; deleted at the end of the test."""
    made = []

    def make(**options):
        made.append(FakeNode(server, names("node"), **options))
        return made[-1]

    yield make
    for played in made:
        server.admin.delete(f"nodes/{played.node_id}")


@pytest.fixture(scope="module")
def real_node(server, programs, tmp_path_factory):
    """A vcp-node that serves the shared server."""
    agent = NodeAgent(programs, tmp_path_factory.mktemp("node"), server, args=SHARING)
    agent.start()
    yield agent
    programs.end(agent)


@pytest.fixture
def start_node(programs, tmp_path):
    """Starts a vcp-node for a given daemon; killed at the end of the test."""
    made = []

    def start(daemon, **options):
        agent = NodeAgent(programs, tmp_path / f"node-{len(made)}", daemon, **options)
        made.append(agent)
        return agent.start()

    yield start
    for agent in made:
        programs.end(agent)


@pytest.fixture(scope="module")
def vcp(server, programs):
    """Runs vcp against the shared server with the administrator's token."""
    def run(*arguments, **options):
        return programs.run("vcp", "--server", server.url, "--token-file", server.token_file(),
                            *arguments, **options)
    return run


@pytest.fixture
def wat(tmp_path):
    """Writes a module to a file and returns its path."""
    def write(source):
        path = tmp_path / ("module.wasm" if isinstance(source, bytes) else "module.wat")
        path.write_bytes(source if isinstance(source, bytes) else source.encode())
        return path
    return write


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """A failed test shows the ends of the logs of the programs that ran."""
    outcome = yield
    report = outcome.get_result()
    running = getattr(item.config, "programs", None)
    if report.failed and running:
        report.sections += [(f"log of {name}", text) for name, text in running.logs()]
