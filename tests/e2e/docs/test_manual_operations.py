# SPDX-License-Identifier: Apache-2.0
"""The examples of the operator's pages, taken from the pages and run on machines with systemd.

`@examples` gives a test the blocks of some sections, and `quoted` a command from the running text.
"""

import contextlib
import hashlib
import os
import re
import shlex
import ssl
import textwrap
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import modules, tasks
from harness.events import Stream
from harness.expect import ok
from harness.machines.machine import HOME, TIMEOUT_SEC, check, link
from harness.rest import Client
from manual import pages
from manual.shell import Shell

pytest_plugins = ["harness.machines.machine_fixtures"]

COORDINATOR = "docs/operating/coordinator.md"
MONITORING = "docs/operating/monitoring.md"
NODES = "docs/operating/nodes.md"
BACKUPS = "docs/operating/backups.md"
POSTGRESQL = "docs/operating/postgresql.md"
SECURITY = "docs/operating/security.md"
SERVICE = "docs/reference/operating/coordinator.md"
STORAGE = "docs/reference/operating/storage.md"
SETTINGS = "/etc/vcp/vcpd.toml"
CERTIFICATES = "/etc/letsencrypt/live/vcp.example.org"
COVERED = set()


def source(page):
    return (pages.ROOT / page).read_text(encoding="utf-8")


def section(page, heading):
    """Returns the blocks between a heading and the next one."""
    lines = source(page).splitlines()
    headings = [number for number, line in enumerate(lines, 1) if re.match("#+ ", line)]
    [start] = [number for number in headings if lines[number - 1].lstrip("# ") == heading]
    end = min([number for number in headings if number > start], default=len(lines))
    return [block for block in pages.blocks(page) if start < block.line < end]


def examples(page, *headings):
    """Passes the blocks of these sections as `blocks`. The test must unpack and run them all."""
    blocks = [block for heading in headings for block in section(page, heading)]
    COVERED.update(blocks)
    return pytest.mark.parametrize("blocks", [blocks], ids=[page.removeprefix("docs/")])


def quoted(page, start):
    """Returns the first `code` in the running text of a page that begins with `start`."""
    found = re.search(f"`({re.escape(start)}[^`\n]*)`", source(page))
    assert found, f"{page} no longer has `{start}…`"
    return found[1].replace(r"\|", "|")


def quoted_server(page, start):
    """Returns a command of the running text as a block that keeps running."""
    return pages.Block(page, 0, "sh", quoted(page, start), "keeps running")


# Several tests use these blocks, mostly through `Terminal`.
PACK, INSTALL = section(COORDINATOR, "Install")
[AUTOMATIC_TLS] = section(COORDINATOR, "Automatic TLS")
[TLS_DROP_IN] = section(COORDINATOR, "Your own certificate")
COVERED.update([PACK, INSTALL, AUTOMATIC_TLS, TLS_DROP_IN])


class Terminal(Shell):
    """The operator's shell on a machine, in a folder that has the packages as the page has them."""

    def __init__(self, machine, debs):
        super().__init__(machine.prefix(), timeout=TIMEOUT_SEC)
        self.machine = machine
        machine.copy(debs, "build/dist")
        machine.run("ln -s build/dist/*.deb .")

    def install_coordinator(self):
        """Also exports the token, because the login holds only for the coordinator's first URL."""
        self.run_block(INSTALL)
        self.run("export VCP_TOKEN=$(sudo cat /var/lib/vcpd/admin.token)")

    def will_edit(self, command):
        """Makes the editor run a command on its file "$1", in place of a person who types."""
        # The file is the last argument: newer versions of systemctl pass a line number first.
        self.machine.write("/usr/bin/editor", f"#!/bin/sh\nshift $(($# - 1))\n{command}\n")
        self.machine.run("sudo chmod +x /usr/bin/editor")

    def edit_unit(self, page, unit, text):
        self.will_edit(f'printf %s {shlex.quote(text)} >"$1"')
        # systemctl edits only on a terminal, which `script` provides.
        self.run(f"script -qec '{quoted(page, f'sudo systemctl edit {unit}')}' /dev/null")
        assert text.strip() in self.machine.run(f"systemctl cat {unit}")

    def add_settings(self, text):
        self.machine.run(f"sudo tee -a {SETTINGS}", stdin=text.encode())

    def serve_tls(self, certificate, more=""):
        """Follows the section on TLS, with a certificate that only root can read."""
        self.machine.copy(certificate.iterdir(), CERTIFICATES)
        self.machine.run("sudo chmod -R go= /etc/letsencrypt")
        self.edit_unit(COORDINATOR, "vcpd", TLS_DROP_IN.text + more)
        self.run(quoted(COORDINATOR, "sudo systemctl restart vcpd"))

    def trust(self, certificate):
        """Makes the certificate count as one from a public authority."""
        self.machine.run("sudo tee -a /etc/ssl/certs/ca-certificates.crt",
                         stdin=(certificate / "fullchain.pem").read_bytes())

    def admin(self, port=8080, certificate=None):
        """Returns a client with the shell's token, for use in the machine's network."""
        tls = certificate and ssl.create_default_context(cafile=certificate / "fullchain.pem")
        return Client("127.0.0.1", port, self.run('printf %s "$VCP_TOKEN"'), tls)

    def wait_until_ready(self, url="http://127.0.0.1:8080"):
        self.machine.wait_until(f"curl --fail {url}/readyz")

    def add_program(self):
        """Uploads a module, which is content, and so shows whether a mesh has kept its content."""
        self.write("hello.wat", modules.printing("hello"))
        self.run("vcp modules add hello.wat --name hello")

    def assert_program_runs(self):
        assert self.run("vcp submit hello 2>/dev/null") == "hello"


@pytest.fixture
def terminal(boot, debs):
    """Boots a machine with a given host name, and opens a terminal on it."""
    with contextlib.ExitStack() as shells:
        yield lambda name: shells.enter_context(Terminal(boot(name), debs))


@pytest.fixture
def coordinator(terminal):
    """A terminal on a newly installed coordinator, whose network the test is in."""
    shell = terminal("server")
    shell.install_coordinator()
    with shell.machine.network():
        yield shell


@pytest.fixture
def working_coordinator(coordinator):
    """A coordinator that runs tasks itself, and has a program."""
    coordinator.add_settings("local_slots = 1\n")
    coordinator.run("sudo systemctl restart vcpd")
    coordinator.add_program()
    return coordinator


@pytest.fixture
def garage(terminal, coordinator, certificate):
    """A terminal on a second machine, which knows the coordinator as vcp.example.org."""
    shell = terminal("garage")
    link((coordinator.machine, "vcp.example.org proxy.example.org"), (shell.machine, "garage"))
    shell.trust(certificate)
    coordinator.trust(certificate)
    return shell


@pytest.fixture
def checkout(programs, tmp_path):
    """A folder on the host that has the build where the pages expect it."""
    (tmp_path / "build").mkdir()
    (tmp_path / "build/release").symlink_to(programs.bin_dir.parent)
    return tmp_path


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    """A folder with a certificate for the names on the pages, and its key."""
    folder = tmp_path_factory.mktemp("certificate")
    check("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
          "-nodes", "-subj", "/CN=vcp.example.org", "-days", "2",
          "-addext", "subjectAltName=DNS:*.example.org,IP:127.0.0.1",
          "-out", folder / "fullchain.pem", "-keyout", folder / "privkey.pem")
    return folder


def test_every_block_has_a_test_or_a_reason():
    assert [str(block) for page in (COORDINATOR, MONITORING, NODES, BACKUPS, POSTGRESQL)
            for block in pages.blocks(page)
            if block not in COVERED and block.marker != "not run"] == []


def test_a_checkout_makes_the_packages(checkout, debs):
    check("bash", "-c", PACK.text, cwd=checkout, timeout=1200)

    made = sorted(checkout.glob("build/dist/*.deb"))
    assert [deb.name for deb in made] == [deb.name for deb in debs]


@examples(COORDINATOR, "Configure", "Publish modules", "Add users", "Quotas and retention")
def test_a_coordinator_is_installed_and_serves_a_user(blocks, terminal, programs):
    configure, publish, add_user, quotas = blocks
    shell = terminal("server")
    shell.machine.copy([pages.ROOT / "LICENSE"])
    shell.machine.copy([programs.bin_dir.parent / "examples/wordcount.wasm"],
                       "build/release/examples")

    for block in (INSTALL, configure, publish, AUTOMATIC_TLS, add_user):
        shell.run_block(block)

    shell.add_settings(quotas.text)
    shell.run(f"{quoted(SERVICE, 'VCP_OWNERS=')} vcpd --config {SETTINGS} --check-config")
    shell.run("sudo systemctl restart vcpd")
    waiting = shell.run("vcp submit wordcount --label nowhere=yes --no-wait 2>/dev/null").strip()
    explain = quoted(MONITORING, "vcp tasks explain").replace("ID", waiting)
    assert quoted(MONITORING, "eligible_nodes") in shell.run(explain)
    shell.run("VCP_TOKEN=$(cat physics.token) vcp submit wordcount --input LICENSE")
    assert "physics" in shell.run(quoted(COORDINATOR, "vcp usage"))
    assert "physics" in shell.run(quoted(SECURITY, "vcp tokens list"))
    log = shell.run(quoted(COORDINATOR, "sudo journalctl -u vcpd"))
    assert "settings other than the defaults:" in log
    assert "was created: submitter of physics by=admin" in log


@examples(NODES, "Invite a machine")
def test_an_invited_machine_joins_and_leaves(blocks, coordinator, garage):
    [invite] = blocks
    coordinator.run("unset VCP_TOKEN")
    coordinator.run_block(AUTOMATIC_TLS)

    coordinator.run_block(invite)
    assert " open " in coordinator.run(quoted(NODES, "vcp nodes invitations"))

    printed = coordinator.run(pages.commands(invite)[0].text)
    garage.run("sudo " + re.search(r"^VCP_INVITATION=.*", printed, re.MULTILINE)[0])
    list_nodes = quoted(NODES, "vcp nodes list")
    coordinator.machine.wait_until(f"{list_nodes} | grep '^garage  *online'")
    garage.run(quoted(NODES, "sudo vcp-node leave"))
    assert "garage" not in coordinator.run(list_nodes)


@examples(NODES, "Install the package", "Limit what it uses", "Reaching the coordinator")
def test_a_node_joins_over_tls_and_through_a_proxy(blocks, coordinator, garage, certificate):
    make_token, install, limits, proxy_drop_in = blocks
    url = "https://vcp.example.org:8443"
    coordinator.run_block(make_token)
    coordinator.add_program()
    coordinator.serve_tls(certificate)
    coordinator.run(f"export VCP_SERVER={url}")

    garage.write("join.token", coordinator.run("cat join.token"))
    garage.will_edit(f"""sed -i 's|^coordinator = .*|coordinator = "{url}"|' "$1" """)
    garage.run_block(install)

    coordinator.assert_program_runs()
    show_log = quoted(NODES, "sudo journalctl -u vcp-node")
    garage.machine.wait_until(f"{show_log} | grep 'ran task'")
    garage.machine.wait_until(f"{quoted(NODES, 'sudo vcp-node status')} | grep '^default  *1 '")

    coordinator.machine.write("/etc/tinyproxy/tinyproxy.conf", "Port 3128\nSyslog On\n")
    coordinator.run("sudo systemctl start tinyproxy")
    garage.run("sudo sed -i s/vcp.example.org// /etc/hosts")  # Now only the proxy can find it.
    garage.edit_unit(NODES, "vcp-node", proxy_drop_in.text)
    garage.run("sudo systemctl restart vcp-node")
    coordinator.assert_program_runs()

    coordinator.run(quoted(SERVICE, "sudo systemctl reload vcpd"))
    coordinator.machine.wait_until("sudo journalctl -u vcpd | grep 'certificate was reloaded'")

    garage.machine.run("sudo tee -a /etc/vcp/vcp-node.toml", stdin=limits.text.encode())
    garage.run("sudo systemctl restart vcp-node")
    garage.run(quoted(NODES, "sudo systemctl stop vcp-node"))


@examples(NODES, "Run it by hand", "Check on a node")
def test_a_node_runs_by_hand_and_shows_its_work(blocks, coordinator, garage, certificate):
    start, show_status = blocks
    garage.write("join.token", coordinator.run("vcp tokens create --role join 2>/dev/null"))
    low_port = [quoted(SERVICE, setting) for setting in
                ("AmbientCapabilities=", "CapabilityBoundingSet=", "PrivateUsers=")]
    coordinator.serve_tls(certificate, "\n".join(["Environment=VCP_LISTEN=0.0.0.0:443", *low_port]))
    garage.run("sudo apt install ./vcp-node_*.deb")

    garage.run_block(start)

    admin = coordinator.admin(443, certificate)
    for owner, program in [("surveys", modules.echo())] + 3 * [("physics", modules.late_echo())]:
        token = ok(admin.post("tokens", json={"role": "submitter", "owner": owner}), 201)["token"]
        tasks.completed(admin.using(token), program, wait=TIMEOUT_SEC,
                        requirements=tasks.requirements(max_execution_time_sec=TIMEOUT_SEC))
    garage.machine.wait_until("vcp-node status | grep '^physics  *3 '")
    garage.run_block(show_status)
    assert "--only-when" in garage.run("vcp-node --help")
    garage.interrupt()
    assert "has stopped" in garage.run("vcp-node status")
    coordinator.run(f"{quoted(NODES, 'vcp nodes rm')} garage --server https://vcp.example.org")
    assert admin.items("nodes") == []


def test_programs_run_without_a_package(terminal, checkout):
    shell = terminal("server")
    # The machine has no build tools, so the host installs into a folder that is then copied over.
    for start in ("cmake --install", "sudo cmake --install build/release --prefix"):
        check("bash", "-c", quoted(SERVICE, start).removeprefix("sudo "), cwd=checkout,
              env={**os.environ, "HOME": HOME, "DESTDIR": str(checkout / "root")}, umask=0o022)
    check("sh", "-c", 'tar -c --exclude "*.a" -C "$0" . | "$@"', checkout / "root",
          *shell.machine.prefix(), "sudo", "tar", "-x", "--no-overwrite-dir", "-C", "/")
    check("rm", "-r", checkout / "root")
    shell.run("sudo chown -R $USER ~/x")

    shell.run_block(quoted_server(SERVICE, "~/x/bin/vcpd"))
    shell.wait_until_ready()
    shell.run("~/x/bin/vcp --token-file ~/x/var/lib/vcpd/admin.token nodes list")
    shell.interrupt()

    shell.run(quoted(SERVICE, "sudo systemctl enable --now /opt"))
    shell.run("sudo /opt/vcp/bin/vcp --token-file /var/lib/vcpd/admin.token nodes list")
    settings = quoted(SERVICE, "/etc/opt") + "/vcpd.toml"
    assert settings in shell.machine.unit("vcpd", "ExecStart")

    shell.machine.wait_until("sudo journalctl -u vcpd | grep 'the data is in /var/lib/vcpd'")
    shell.run(f"echo 'retain_ended_days = 0' | sudo tee -a {settings}")
    shell.run(quoted(SERVICE, "sudo systemctl reload vcpd"))
    shell.machine.wait_until("sudo journalctl -u vcpd | grep 'need a restart: retain_ended_days'")


@examples(COORDINATOR, "A reverse proxy")
def test_nginx_passes_waits_events_and_uploads(blocks, coordinator):
    [location] = blocks
    coordinator.machine.write("/etc/nginx/sites-enabled/default",
                              f"server {{\nlisten 80;\n{location.text}}}\n")
    coordinator.run("sudo systemctl start nginx")
    client = coordinator.admin(port=80)

    waits = [parameter["schema"]["maximum"]
             for path in ok(client.get("/openapi.json"))["paths"].values()
             for operation in path.values() for parameter in operation.get("parameters", [])
             if parameter.get("name") == "wait"]
    timeout = int(re.search(r"proxy_read_timeout (\d+)s;", location.text)[1])
    assert timeout > max(waits), f"{location}: nginx cuts off waits longer than {timeout} s"

    # An event must arrive while the stream is open, and a long wait must end with its task.
    with Stream(client, timeout=TIMEOUT_SEC) as events, ThreadPoolExecutor() as pool:
        task_id = tasks.park(client)["task_id"]
        events.until(lambda event: event.data.get("task_id") == task_id)
        poll = pool.submit(client.get, f"tasks/{task_id}?wait={max(waits)}", timeout=TIMEOUT_SEC)
        assert ok(client.get(f"tasks/{task_id}?wait=1"))["status"] == "pending"
        coordinator.run(f"vcp --server http://127.0.0.1 tasks cancel {task_id}")
        assert ok(poll.result())["status"] == "cancelled"

    data = os.urandom(64 << 20)
    blob = ok(client.send("POST", "blobs", "application/octet-stream", data, timeout=TIMEOUT_SEC),
              201)
    with client.download(f"blobs/{blob['blob_id']}/content") as content:
        assert hashlib.sha256(content.read()).digest() == hashlib.sha256(data).digest()


@examples(MONITORING, "Set up Prometheus")
def test_prometheus_scrapes_the_metrics(blocks, coordinator):
    make_token, scrape = blocks
    coordinator.run_block(make_token)
    coordinator.machine.write("/etc/prometheus/prometheus.yml", scrape.text.replace("15s", "1s"))

    checked = coordinator.run("sudo promtool check config /etc/prometheus/prometheus.yml")
    assert "1 rule files found" in checked
    coordinator.run("sudo systemctl start prometheus")

    coordinator.machine.wait_until(
        "promtool query instant http://127.0.0.1:9090 vcp_build_info | grep 'job=\"vcp\"'")


@examples(BACKUPS, "Make a backup", "Restore")
def test_a_backup_is_checked_and_restored(blocks, working_coordinator):
    back_up, check_archive, unpack, start_service = blocks
    shell = working_coordinator

    shell.run_block(back_up)
    shell.run_block(check_archive)
    shell.run("age-keygen -o age.key")
    shell.run(quoted(BACKUPS, "set -o pipefail").replace("KEY", "$(age-keygen -y age.key)"))
    assert "backup.sha256" in shell.run("age -d -i age.key vcp.tar.zst.age | zstd -d | tar -t")
    shell.run("vcp modules rm hello")

    shell.run("sudo systemctl stop vcpd")
    shell.run_block(quoted_server(STORAGE, "mkdir -m 700 restored"))
    shell.wait_until_ready()
    shell.run("vcp modules show hello")
    shell.interrupt()

    shell.run_block(unpack)
    shell.run_block(start_service)
    shell.assert_program_runs()


def test_both_services_are_rated_as_the_page_says(terminal):
    shell = terminal("server")
    shell.install_coordinator()
    shown = float(re.search(r"rates both about (\d+\.\d)", source(SECURITY))[1])

    report = shell.run(quoted(SECURITY, "systemd-analyze security"))

    ratings = [float(rating) for rating in re.findall(r"Overall exposure level .*: (\S+)", report)]
    assert ratings == pytest.approx([shown, shown], abs=0.25)  # systemd versions differ a little.


@examples(POSTGRESQL, "Set up", "Move back to a directory")
def test_a_mesh_moves_into_postgresql_and_back(blocks, working_coordinator, terminal, certificate):
    create_database, move_in, settings, replace_directory, retry_drop_in, move_out = blocks
    first, second = working_coordinator, terminal("vcp-b")
    link((first.machine, "vcp-a.example.org db.example.org"),
         (second.machine, "vcp-b.example.org"))
    second.install_coordinator()
    second.add_settings("local_slots = 1\n")
    for shell in (first, second):
        shell.trust(certificate)
        shell.serve_tls(certificate)
    first.run(textwrap.dedent("""\
        sudo pg_conftool set listen_addresses '*'
        echo 'host all all samenet scram-sha-256' | sudo tee -a /etc/postgresql/*/main/pg_hba.conf
        sudo systemctl start postgresql"""))

    first.machine.run(f"{quoted(POSTGRESQL, 'sudo -u postgres psql')} -v ON_ERROR_STOP=1",
                      stdin=create_database.text.encode())
    first.run_block(move_in)
    first.add_settings(settings.text)
    first.run(quoted(POSTGRESQL, "sudo systemctl start vcpd"))
    urls = quoted(POSTGRESQL, "--coordinator ").removeprefix("--coordinator ")
    first_url, second_url = urls.split(",")
    first.wait_until_ready(first_url)
    first.run(f"export VCP_SERVER={urls}")
    first.assert_program_runs()

    for name in ("pgpass", "log.key"):
        second.write(name, first.run(f"sudo cat /var/lib/vcpd/{name}"))
    second.run_block(replace_directory)
    second.add_settings(settings.text.replace(first_url, second_url))
    second.run("sudo systemctl start vcpd")
    second.machine.wait_until(f"curl {second_url}/readyz | grep 'stands by for {first_url}'")
    second.run_block(retry_drop_in)
    assert second.machine.unit("vcpd", "StartLimitIntervalUSec") == "0"

    # The second coordinator can have the program only from the database.
    first.run("sudo systemctl stop vcpd")
    second.wait_until_ready(second_url)
    first.assert_program_runs()

    second.run("sudo systemctl stop vcpd")
    second.run_block(move_out)
    first.run("sudo systemctl stop postgresql")
    second.run(f"sudo sed -i '/^store = /d' {SETTINGS}; sudo systemctl start vcpd")
    first.assert_program_runs()
