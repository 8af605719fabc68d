# SPDX-License-Identifier: Apache-2.0
"""The line that `vcp nodes invite` prints, `vcp-node join` and `vcp-node leave`, without systemd.

The services are tested in install/test_invited_services.py.
"""

import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import textwrap
import threading
from collections.abc import Callable, Iterator
from functools import partial
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from harness import modules, restrict, tasks
from harness.authority import carrying, fingerprint_of, with_auto_tls
from harness.expect import ok, problem
from harness.fakes.coordinator import FakeCoordinator
from harness.machines.computer import SCRIPT_TOOLS, TIMEOUT_SEC, Computer
from harness.node import FakeNode
from harness.programs import Daemon, Process, Programs
from harness.wait import eventually

Json = dict[str, Any]
StartDaemon = Callable[..., Daemon]

YEAR_SEC = 365 * 86_400


@pytest.fixture(scope="module")
def offered(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with vcp-node. Without debugging information, it is copied much faster."""
    folder = tmp_path_factory.mktemp("programs")
    subprocess.run(["strip", "-o", folder / "vcp-node", programs.path("vcp-node")], check=True)
    return folder


@pytest.fixture(scope="module")
def server(
    programs: Programs, offered: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Daemon]:
    make = partial(Daemon, programs, tmp_path_factory.mktemp("vcpd"))
    daemon = with_auto_tls(make, "--node-programs", offered).start()
    yield daemon
    programs.end(daemon)


@pytest.fixture
def computer(programs: Programs, tmp_path: Path, names: Callable[[str], str]) -> Iterator[Computer]:
    made = Computer(programs, tmp_path, names("computer"))
    yield made
    made.stop()


@pytest.fixture
def join(offered: Path) -> Callable[..., str]:
    """Returns the line for a machine that has vcp-node already."""

    def line(invitation: str, url: str, prefix: str = "") -> str:
        return f"VCP_INVITATION={invitation} {prefix} {offered}/vcp-node join --coordinator {url}"

    return line


def invite(daemon: Daemon, *flags: object) -> Json:
    access = ["--server", daemon.url, "--token-file", daemon.token_file()]
    done = daemon.programs.run("vcp", *access, "nodes", "invite", "--json", *flags)
    assert done.returncode == 0, done.stderr
    invitation = json.loads(done.stdout)
    return {**invitation, "text": invitation["command"].split()[0].partition("='")[2]}


def uses(daemon: Daemon, invitation: Json) -> int:
    listed = daemon.admin.items("invitations")
    return {each["invitation_id"]: each["joined"] for each in listed}[invitation["invitation_id"]]


# --- Joining and leaving


@pytest.mark.parametrize("downloader", ["curl", "wget", "busybox"])
def test_a_machine_joins_works_and_leaves(
    server: Daemon, computer: Computer, downloader: str
) -> None:
    (computer.tools / "curl").unlink()
    if downloader == "busybox":
        for tool in [*SCRIPT_TOOLS, "wget"]:
            (computer.tools / tool).unlink(missing_ok=True)
            (computer.tools / tool).symlink_to(shutil.which("busybox"))
        computer.add_tool("openssl")
    else:
        computer.add_tool(downloader)
    invitation = invite(server, "--from", "the lab's admin")

    computer.start(f"{invitation['command']} --threads 1 --label room={downloader}", server)

    assert "is from the lab's admin" in computer.log.read_text()
    requirements = tasks.requirements(labels={"room": downloader})
    tasks.completed(server.admin, modules.echo(), wait=TIMEOUT_SEC, requirements=requirements)
    assert ok(server.admin.get(f"nodes/{computer.name}"))["owner"] == invitation["owner"]
    show_status = computer.hint("To see its work")
    eventually(lambda: computer.name in computer.run(show_status), "the status", TIMEOUT_SEC)
    process = Path("/proc", str(computer.node.pid))
    for file in [process / "cmdline", process / "environ", *computer.home.rglob("*.toml")]:
        assert invitation["secret"].encode() not in file.read_bytes()

    assert "has left" in computer.run(computer.hint("To remove everything"))

    computer.node.wait(TIMEOUT_SEC)
    problem(server.admin.get(f"nodes/{computer.name}"), 404)
    assert computer.files() == []


@pytest.mark.parametrize("source", ["archive", "changed archive", "own installation"])
def test_machine_code_is_installed_with_the_program(
    start_daemon: StartDaemon, offered: Path, computer: Computer, wat: Any, source: str
) -> None:
    module = wat(modules.echo())
    release = module.with_name("release")
    code = release / "vcp-machine-code"
    computer.programs.run("vcp", "modules", "compile", module, "--out", code).check_returncode()
    os.link(offered / "vcp-node", release / "vcp-node")
    archives = [release / f"vcp-machine-code-{name}.tar.gz" for name in ["amd64", "arm64"]]
    for archive in archives:
        subprocess.run(["tar", "-czf", archive, "-C", release, code.name], check=True)
    computer.add_tool("tar")
    computer.add_tool("gzip")
    daemon = start_daemon(args=["--node-programs", release])
    invitation = invite(daemon)
    line = invitation["command"]
    if source == "changed archive":
        for archive in archives:  # It stays valid, because this byte is part of a time stamp.
            content = archive.read_bytes()
            archive.write_bytes(content[:4] + bytes([content[4] ^ 1]) + content[5:])
    if source == "own installation":
        line = f"VCP_INVITATION={invitation['text']} {release}/vcp-node join"
        line += f" --coordinator {daemon.url}"

    computer.start(line, daemon)

    tasks.completed(daemon.admin, modules.echo(), wait=TIMEOUT_SEC)
    log, is_intact = computer.log.read_text(), source != "changed archive"
    assert ("loaded the installed machine code" in log) == is_intact
    assert ("did not arrive intact" in log) != is_intact
    computer.stop()
    computer.run(computer.hint("To remove everything"))
    assert computer.files() == []


def test_pasting_again_keeps_the_node_and_its_settings(
    server: Daemon, computer: Computer, join: Callable[..., str]
) -> None:
    first, second = invite(server), invite(server)
    computer.start(f"{join(first['text'], server.url)} --threads 1 --cpu-percent 50.5", server)
    assert "already running" in computer.run(first["command"], 1)
    computer.stop()

    computer.start(f"{second['command']} --threads 2", server)

    assert f"already the node {computer.name}" in computer.log.read_text()
    assert (uses(server, first), uses(server, second)) == (1, 0)
    assert (computer.settings()["threads"], computer.settings()["cpu_percent"]) == (2, 50.5)


def test_a_removed_node_joins_again_only_with_a_new_invitation(
    server: Daemon, computer: Computer, join: Callable[..., str]
) -> None:
    line = join(invite(server)["text"], server.url)
    # The administrator's own variables must not become settings of the node.
    computer.variables["VCP_TOKEN_FILE"] = str(server.token_file())
    computer.start(line, server)
    server.admin.delete(f"nodes/{computer.name}")
    assert computer.node.wait(TIMEOUT_SEC) == 1

    assert "is used up" in computer.run(line, 1)
    computer.start(join(invite(server)["text"], server.url), server)


def test_a_node_of_one_mesh_does_not_join_another(
    server: Daemon, computer: Computer, join: Callable[..., str], start_daemon: StartDaemon
) -> None:
    other = start_daemon()
    created = ok(other.admin.post("invitations", json={}), 201)
    computer.start(join(created["secret"], other.url), other)
    computer.stop()
    other.terminate()

    assert "Leave that mesh first" in computer.run(join(invite(server)["text"], server.url), 1)

    leave = computer.hint("To remove everything")
    assert "Nothing was removed" in computer.run(leave, 1)
    assert "was not told" in computer.run(f"{leave} --force")
    assert computer.files() == []


def test_a_node_follows_a_new_authority(
    computer: Computer, join: Callable[..., str], make_daemon: StartDaemon
) -> None:
    def paste() -> int:
        secret = ok(daemon.admin.post("invitations", json={}), 201)["secret"]
        computer.start(join(carrying(fingerprint_of(daemon), secret), daemon.url), daemon)
        computer.stop()
        assert computer.settings()["ca_fingerprint"] == fingerprint_of(daemon)
        return daemon.admin.items("invitations")[-1]["joined"]

    daemon = with_auto_tls(make_daemon).start()
    paste()
    old = fingerprint_of(daemon)
    daemon.terminate()
    daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, "--replace-authority", old)
    daemon.start()
    assert fingerprint_of(daemon) != old
    assert paste() == 0


@pytest.mark.parametrize("has_authority", [True, False])
def test_another_mesh_at_the_same_address_does_not_replace_the_node(
    computer: Computer, offered: Path, make_daemon: StartDaemon, has_authority: bool
) -> None:
    flags = ["--node-programs", offered]
    daemon = with_auto_tls(make_daemon, *flags) if has_authority else make_daemon(args=flags)
    computer.start(invite(daemon.start())["command"], daemon)
    computer.stop()
    before = computer.settings(), computer.token()
    daemon.terminate()
    shutil.rmtree(daemon.data_dir)
    line = invite(daemon.start())["command"]

    printed = computer.run(line, 1)

    assert "another mesh now answers" in printed
    assert (computer.settings(), computer.token()) == before
    computer.run(printed.split("`")[1])
    computer.start(line, daemon)


def test_a_restart_without_auto_tls_is_named(
    computer: Computer, offered: Path, make_daemon: StartDaemon
) -> None:
    daemon = with_auto_tls(make_daemon, "--node-programs", offered).start()
    line = invite(daemon)["command"]
    computer.start(line, daemon)
    computer.stop()
    daemon.terminate()
    plain = make_daemon(data_dir=daemon.data_dir)
    plain.port = daemon.port
    plain.start()

    assert "with --auto-tls?" in computer.run(line, 1)
    assert "restarted without --auto-tls?" in computer.run(computer.hint("To remove everything"), 1)


def test_a_node_stops_with_its_terminal_unless_under_nohup(
    server: Daemon, computer: Computer
) -> None:
    computer.start(invite(server)["command"], server)
    computer.node.send_signal(signal.SIGHUP)
    assert computer.node.wait(TIMEOUT_SEC) == 0
    assert ok(server.admin.get(f"nodes/{computer.name}"))["status"] == "offline"

    computer.add_tool("nohup")
    computer.start(f"nohup {computer.hint('To start it again')}", server)
    computer.node.send_signal(signal.SIGHUP)
    eventually(lambda: "SIGHUP is ignored" in computer.log.read_text(), "the log", TIMEOUT_SEC)


def test_a_clone_neither_runs_nor_removes_the_original_node(
    server: Daemon, computer: Computer
) -> None:
    line = invite(server, "--max-nodes", 2)["command"]
    computer.become("lab", card=1)
    computer.start(line, server)
    computer.stop()
    original = server.client(computer.token())

    computer.become("lab", card=2)
    assert "joined on another machine" in computer.run(line, 1)
    assert "joined on another machine" in computer.run(computer.hint("To remove everything"), 1)
    advice = computer.run(computer.hint("To start it again"), 2).split("`")[1]
    assert "stays in the mesh" in computer.run(advice)

    assert computer.files() == []
    computer.name += "-clone"
    computer.start(line, server)
    ok(original.get("whoami"))


@pytest.mark.parametrize("cards", [(1, 2), (None, None)])
def test_machines_with_one_home_and_one_machine_id_are_two_nodes(
    server: Daemon, computer: Computer, cards: tuple[int | None, int | None]
) -> None:
    line = invite(server, "--max-nodes", 2)["command"]
    first, second = computer.name, computer.name + "-2"
    for name, card in zip([first, second], cards, strict=True):
        computer.name = name
        computer.become(name, card)
        computer.start(line, server)
        computer.stop()

    assert f"{second} has left" in computer.run(computer.hint("To remove everything"))

    assert computer.settings()["node_id"] == first
    ok(server.client(computer.token()).get("whoami"))


def test_a_renamed_machine_stays_the_same_node(server: Daemon, computer: Computer) -> None:
    line = invite(server)["command"]
    for host in ["before", "after"]:
        computer.become(host, card=1)
        computer.start(line, server)
        computer.stop()
    assert "already the node" in computer.log.read_text()


def test_a_node_that_was_set_up_by_hand_is_left_alone(
    server: Daemon, computer: Computer, join: Callable[..., str], offered: Path, tmp_path: Path
) -> None:
    token = tmp_path / "node/node.token"
    token.parent.mkdir()
    token.write_text("vcp_of_another_mesh\n")
    line = f"{join(invite(server)['text'], server.url)} --data-dir {token.parent}"

    assert "may belong to another node" in computer.run(line, 1)
    computer.run(f"{offered}/vcp-node leave --force --data-dir {token.parent}", 1)

    assert list(token.parent.iterdir()) == [token]


def test_a_folder_with_files_that_leaving_would_remove_is_refused(
    server: Daemon, computer: Computer, join: Callable[..., str], tmp_path: Path
) -> None:
    page = tmp_path / "site/content/index.md"
    page.parent.mkdir(parents=True)
    page.write_text("mine")
    line = f"{join(invite(server)['text'], server.url)} --data-dir {tmp_path / 'site'}"

    assert "content is in the way" in computer.run(line, 1)

    assert page.read_text() == "mine"


def test_a_lost_response_does_not_use_the_invitation_twice(
    computer: Computer, join: Callable[..., str], start_daemon: StartDaemon
) -> None:
    daemon = start_daemon()
    invitation = ok(daemon.admin.post("invitations", json={}), 201)
    is_lossy = True

    class LossyProxy(BaseHTTPRequestHandler):
        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            upstream = HTTPConnection(daemon.host, daemon.port)
            upstream.request(self.command, self.path, body, dict(self.headers))
            with upstream.getresponse() as response:
                content = response.read()
            upstream.close()
            if is_lossy and self.path.endswith("/redeem"):
                return
            self.send_response(response.status)
            self.send_header("Content-Type", response.getheader("Content-Type"))
            self.end_headers()
            self.wfile.write(content)

        do_POST = do_PUT = forward

    with ThreadingHTTPServer(("127.0.0.1", 0), LossyProxy) as proxy:
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        line = join(invitation["secret"], f"http://127.0.0.1:{proxy.server_port}")
        assert "Paste the line again" in computer.run(f"{line} --node-id {computer.name}", 1)
        assert uses(daemon, invitation) == 1

        is_lossy = False
        computer.start(line, daemon)
        computer.stop()
        proxy.shutdown()

    assert uses(daemon, invitation) == 1


def test_a_node_says_when_a_newer_version_is_offered(programs: Programs, tmp_path: Path) -> None:
    coordinator = FakeCoordinator(tmp_path)
    coordinator.answers["heartbeat"] = 200, {"node_status": "online", "version": "100.0.0"}
    node = Process(programs, "vcp-node", tmp_path)
    place = ["--data-dir", tmp_path / "node"]
    token_file = coordinator.token_file("vcp_joining")
    node.launch(["--coordinator", coordinator.url, "--token-file", token_file, *place])

    notice = b"offers the newer version 100.0.0"
    eventually(lambda: notice in programs.run("vcp-node", "status", *place).stdout, "the notice")

    assert node.stderr().count(notice) == 1
    programs.end(node)
    coordinator.stop()


# --- Bad input


def test_an_expired_or_revoked_invitation_is_refused(
    server: Daemon, computer: Computer, join: Callable[..., str]
) -> None:
    invitation = invite(server, "--valid-for", "1s")
    line = join(invitation["text"], server.url)
    eventually(lambda: server.admin.items("invitations")[-1]["status"] == "expired", "the expiry")
    assert f"expired at {invitation['expires_at']}. Ask for a new one" in computer.refusal(line)

    server.admin.delete(f"invitations/{invitation['invitation_id']}")
    assert "was revoked" in computer.refusal(line)


def test_a_truncated_invitation_is_refused(
    server: Daemon, computer: Computer, join: Callable[..., str]
) -> None:
    invitation = invite(server)
    for text in (invitation["text"][:-1], invitation["text"][:70], invitation["secret"][:-1]):
        assert "Copy the whole line again" in computer.refusal(join(text, server.url))
    assert "Paste the whole line" in computer.refusal(join("", server.url))


def test_a_name_that_is_taken_does_not_use_the_invitation(
    server: Daemon, computer: Computer, join: Callable[..., str], node: Any
) -> None:
    invitation = invite(server)
    line = f"{join(invitation['text'], server.url)} --node-id {node.node_id}"
    assert "`--node-id NAME` at its end" in computer.refusal(line)
    assert uses(server, invitation) == 0


def test_a_host_name_that_is_taken_gets_a_number_that_lasts(
    server: Daemon, computer: Computer
) -> None:
    host = computer.name
    for taken in (host, f"{host}-2"):
        FakeNode(server, taken)
    invitation = invite(server)
    computer.become(host, card=1)
    computer.name = f"{host}-3"
    computer.start(invitation["command"], server, gives_name=False)
    again = computer.hint("To start it again")
    for line in (again, invitation["command"]):
        computer.stop()
        computer.start(line, server, gives_name=False)
    assert computer.settings()["node_id"] == f"{host}-3"
    assert uses(server, invitation) == 1


def test_a_server_with_another_fingerprint_gets_no_secret(
    server: Daemon, computer: Computer, join: Callable[..., str]
) -> None:
    invitation = invite(server)
    assert invitation["text"] == carrying(fingerprint_of(server), invitation["secret"])
    line = join(carrying("sha256:" + "ab" * 32, invitation["secret"]), server.url)
    assert "is not from the authority with the fingerprint" in computer.refusal(line)
    assert uses(server, invitation) == 0


@pytest.mark.parametrize("years", [-1, 1])
def test_a_clock_that_is_off_by_a_year_is_named(
    server: Daemon, computer: Computer, tmp_path: Path, years: int
) -> None:
    library = tmp_path / "shifted_clock.so"
    source = Path(modules.__file__).with_name("shifted_clock.c")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
    (tmp_path / "clock").symlink_to(str(years * YEAR_SEC))
    computer.variables |= {
        "LD_PRELOAD": str(library),
        "SHIFTED_CLOCK": str(tmp_path / "clock"),
        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
    }
    assert "correct this clock" in computer.refusal(invite(server)["command"])


def test_a_kernel_on_which_the_sandbox_fails_does_not_use_the_invitation(
    server: Daemon, computer: Computer, join: Callable[..., str]
) -> None:
    invitation = invite(server)
    restricted = f"{sys.executable} -B {restrict.__file__} socketpair=ENOSYS --"
    printed = computer.refusal(join(invitation["text"], server.url, restricted))
    assert "the sandbox does not work on this machine" in printed
    assert uses(server, invitation) == 0


@pytest.mark.parametrize(
    "system, processor, advice",
    [
        ("Linux", "armv7l", "needs 64-bit Linux"),
        ("Darwin", "arm64", "needs 64-bit Linux"),
        ("Linux", "aarch64", "put vcp-node-linux-arm64 into the folder"),
        ("Linux", "x86_64", "cannot start on this machine"),
    ],
)
def test_a_machine_without_a_working_program_is_told_so(
    start_daemon: StartDaemon,
    computer: Computer,
    tmp_path: Path,
    system: str,
    processor: str,
    advice: str,
) -> None:
    (tmp_path / "vcp-node-linux-amd64").write_text("#!/no/such/loader\n")
    (computer.tools / "uname").unlink()
    (computer.tools / "uname").write_text(
        f'#!/bin/sh\n[ "$1" = -s ] && echo {system} || echo {processor}\n'
    )
    (computer.tools / "uname").chmod(0o755)
    daemon = start_daemon(args=["--node-programs", tmp_path])
    assert advice in computer.refusal(invite(daemon)["command"])


def test_nothing_with_a_wrong_hash_is_run(
    start_daemon: StartDaemon, computer: Computer, tmp_path: Path
) -> None:
    program = tmp_path / "vcp-node"
    program.write_text('#!/bin/sh\n: >"$HOME/original"\n')
    daemon = start_daemon(args=["--node-programs", tmp_path])
    line = invite(daemon)["command"]

    program.write_text('#!/bin/sh\n: >"$HOME/replaced"\n')
    assert "does not have the right hash" in computer.refusal(line)

    ok(daemon.admin.get("installer"))  # Now the script has the hash of the new program.
    assert "The script has changed" in computer.refusal(line)


def test_an_unreachable_coordinator_is_named_and_the_next_is_tried(
    server: Daemon, computer: Computer
) -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        url = f"https://127.0.0.1:{unused.getsockname()[1]}"
        assert f"Cannot reach {url}" in computer.refusal(invite(server, "--url", url)["command"])

        both = f"{url},{server.url}"
        computer.start(invite(server, "--url", both)["command"], server)
        assert computer.settings()["coordinator"] == both


def wrapped(line: str, width: int, breaks_words: bool = False) -> str:
    return textwrap.fill(line, width, break_long_words=breaks_words, break_on_hyphens=False)


@pytest.mark.parametrize("has_authority", [True, False])
def test_a_line_that_mail_has_wrapped_runs_the_same_command(
    computer: Computer, make_daemon: StartDaemon, tmp_path: Path, has_authority: bool
) -> None:
    (tmp_path / "vcp-node").write_text('#!/bin/sh\necho $VCP_INVITATION "$VCP_COORDINATOR" "$@"\n')
    flags = ["--node-programs", tmp_path]
    daemon = with_auto_tls(make_daemon, *flags) if has_authority else make_daemon(args=flags)
    line = invite(daemon.start(), "--service")["command"]
    expected = computer.run(f"{line} --threads 1")
    assert expected.endswith(f" {daemon.url} join --service --threads 1\n")

    for width in range(72, 81):
        assert computer.run(f"{wrapped(line, width)} --threads 1") == expected


def test_a_line_break_inside_the_secret_does_no_harm(server: Daemon, computer: Computer) -> None:
    computer.start(wrapped(invite(server)["command"], 76, breaks_words=True), server)


@pytest.mark.parametrize("tool, advice", [("sha256sum", "sha256sum"), ("curl", "curl or wget")])
def test_a_missing_tool_is_named(
    server: Daemon, computer: Computer, tool: str, advice: str
) -> None:
    (computer.tools / tool).unlink()
    assert computer.refusal(invite(server)["command"]) == f"Install {advice} first.\n"


def test_busybox_is_told_what_it_needs_for_https(server: Daemon, computer: Computer) -> None:
    """Whether BusyBox's own TLS is enough depends on its version, so this wget always fails."""
    (computer.tools / "curl").unlink()
    (computer.tools / "wget").symlink_to(shutil.which("false"))
    assert "BusyBox may need openssl" in computer.refusal(invite(server)["command"])


def test_tcsh_says_what_to_do(server: Daemon, computer: Computer) -> None:
    computer.shell = [shutil.which("tcsh"), "-fc"]
    assert "start sh first" in computer.refusal(invite(server)["command"])


def test_a_home_that_cannot_run_programs_is_named(
    server: Daemon, computer: Computer, tmp_path: Path
) -> None:
    home = shlex.quote(str(computer.home))
    computer.prepare(f"mount -t tmpfs -o noexec none {home}")
    line = invite(server)["command"]

    assert "noexec. Paste the line again with `--data-dir" in computer.run(line, 1)

    computer.start(f"{line} --data-dir {tmp_path / 'elsewhere'}", server)


def test_the_name_of_the_coordinators_own_node_is_reserved(
    server: Daemon, computer: Computer
) -> None:
    invitation = invite(server)
    assert "local is reserved" in computer.refusal(f"{invitation['command']} --node-id local")
    assert uses(server, invitation) == 0
