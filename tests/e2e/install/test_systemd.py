# SPDX-License-Identifier: Apache-2.0
"""The Debian packages under a real systemd: installed, restarted, upgraded, removed and purged.

The upgrade starts from the same build with a lower version. To start from an earlier release, set
VCP_OLD_PACKAGES to a folder with its .deb files.
"""

import contextlib
import http.client
import itertools
import os
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import modules, tasks
from harness.expect import b64, ok, output_of, status
from harness.machines.machine import TIMEOUT_SEC
from harness.rest import Client
from harness.wait import eventually

pytest_plugins = ["harness.machines.machine_fixtures"]

UNITS = ("vcpd", "vcp-node")
# --force-confold gives dpkg's default answer when it asks about edited settings.
APT = "sudo apt-get --yes -o Dpkg::Options::=--force-confold"
# An echo program that computes for a few milliseconds first, so that restarts interrupt tasks.
BUSY_ECHO = modules.echo("""
    (loop $again
      (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
      (br_if $again (i32.ne (i32.load (i32.const 0)) (i32.const 10000000))))""")


class Mesh:
    """The packaged coordinator and node on one machine, whose network the test has entered."""

    def __init__(self, machine, debs):
        self.machine = machine
        self.install(debs)
        self.admin = Client("127.0.0.1", 8080, machine.run("sudo cat /var/lib/vcpd/admin.token"))
        self.alice = self.admin.using(self.token("submitter"))
        machine.run("sudo install -m 0600 /dev/stdin /etc/vcp/node.token",
                    stdin=self.token("join").encode())
        machine.run("sudo systemctl enable --now vcp-node")

    def token(self, role):
        return ok(self.admin.post("tokens", json={"role": role, "owner": "alice"}), 201)["token"]

    def install(self, debs):
        self.machine.run("sudo rm -rf debs")
        self.machine.copy(debs, "debs")
        # Until the next release, the build has the same version as the last one.
        self.machine.run(f"{APT} install --reinstall ./debs/*.deb")
        self.settle()

    def settle(self):
        """Waits for the restarts that the packages have left to systemd."""
        self.machine.wait_until('[ -z "$(systemctl list-jobs --no-legend)" ]')

    def states(self, setting="ActiveState"):
        return [self.machine.unit(unit, setting) for unit in UNITS]

    def run_task(self):
        """Runs a task, checks its output, and returns it."""
        data = os.urandom(16)
        task = tasks.completed(self.alice, modules.echo(), wait=TIMEOUT_SEC, input=b64(data))
        assert output_of(task) == data
        return task

    def assert_no_unit_failed(self):
        journal = self.machine.run("sudo journalctl _PID=1")
        assert "Failed with result" not in journal, journal

    def files(self):
        """Returns the paths of all files on the machine that belong to the project."""
        return set(self.machine.run(
            "sudo find /etc /usr /var/lib -path /var/lib/dpkg -prune -o "
            r"\( -name '*vcp*' -o -path '/etc/vcp/*' \) -print").split())


@pytest.fixture
def machine(boot):
    booted = boot("garage")
    with booted.network():
        yield booted


@pytest.fixture
def mesh(machine, debs):
    return Mesh(machine, debs)


@contextlib.contextmanager
def load(client, module_id, clients=6):
    """Keeps submitting tasks; yields the input of each acknowledged one, by task id."""
    acknowledged = {}
    stop = threading.Event()
    numbers = itertools.count()

    def submit():
        while not stop.is_set():
            data = b"task %d" % next(numbers)
            try:
                task = tasks.body(module_id, input=b64(data))
                answer = status(client.post("tasks", json=task), 201, 503)
                if answer.status == 201:
                    acknowledged[answer.json()["task_id"]] = data
                    # Waiting for the task keeps the backlog short on a slow machine.
                    client.get(f"tasks/{answer.json()['task_id']}?wait=1")
                    continue
            except (OSError, http.client.HTTPException):
                pass
            stop.wait(0.02)  # The coordinator is restarting.

    with ThreadPoolExecutor(clients) as pool:
        submitters = [pool.submit(submit) for _ in range(clients)]
        try:
            yield acknowledged
        finally:
            stop.set()
        for submitter in submitters:
            submitter.result()


def test_installing_starts_the_coordinator_but_not_the_node(machine, debs):
    machine.copy(debs)
    machine.run(f"{APT} install ./*.deb")

    assert [machine.unit(unit, "UnitFileState") for unit in UNITS] == ["enabled", "disabled"]
    assert [machine.unit(unit, "ActiveState") for unit in UNITS] == ["active", "inactive"]
    status(Client("127.0.0.1", 8080).get("/readyz"), 200)
    assert machine.run("sudo systemd-analyze verify --man=no vcp{d,-node}.service 2>&1") == ""


def test_a_node_joins_and_runs_a_task_without_privileges(mesh):
    assert mesh.run_task()["assigned_nodes"] == ["garage"]

    for pid in mesh.states("MainPID"):
        process = mesh.machine.run(f"sudo cat /proc/{pid}/status")
        assert "Uid:\t0\t" not in process
        assert "CapEff:\t0000000000000000" in process
        assert "Seccomp:\t2" in process
    assert not mesh.machine.succeeds("cat /var/lib/vcpd/admin.token")
    assert not mesh.machine.succeeds("cat /var/lib/vcp-node/node.token")


def test_a_node_with_training_data_starts(mesh):
    mesh.machine.run("sudo install -d -m 0755 /srv/digits")
    mesh.machine.run("sudo tee -a /etc/vcp/vcp-node.toml",
                     stdin=b'fl_data = ["digits=/srv/digits"]\n')
    mesh.machine.run("sudo systemctl restart vcp-node")

    mesh.run_task()
    assert "training will fail" not in mesh.machine.run("sudo journalctl -u vcp-node")
    mesh.assert_no_unit_failed()


def test_restarts_under_load_lose_no_acknowledged_task(mesh):
    module_id = tasks.completed(mesh.alice, BUSY_ECHO, wait=TIMEOUT_SEC)["module_id"]

    with load(mesh.alice, module_id) as acknowledged:
        def wait_for_more_tasks():
            wanted = len(acknowledged) + 30
            eventually(lambda: len(acknowledged) >= wanted, "more tasks", TIMEOUT_SEC)

        for units in ("vcpd", "vcp-node", "vcpd vcp-node"):
            wait_for_more_tasks()
            mesh.machine.run(f"sudo systemctl restart {units}")
        wait_for_more_tasks()

    for task_id, data in acknowledged.items():
        task = ok(mesh.alice.get(f"tasks/{task_id}?wait={TIMEOUT_SEC}", timeout=2 * TIMEOUT_SEC))
        assert task["status"] == "completed", task
        assert output_of(task) == data
    mesh.assert_no_unit_failed()


def test_killed_services_are_started_again(mesh):
    before = mesh.run_task()

    mesh.machine.run("sudo systemctl kill --signal KILL vcpd vcp-node")

    eventually(lambda: mesh.states("NRestarts") == ["1", "1"] and mesh.states() == ["active"] * 2,
               "both units run again", TIMEOUT_SEC, 0.5)
    assert output_of(ok(mesh.alice.get(f"tasks/{before['task_id']}"))) == output_of(before)
    mesh.run_task()


def test_services_that_end_on_a_signal_are_started_again(mesh):
    mesh.machine.run(f"sudo kill -TERM {' '.join(mesh.states('MainPID'))}")

    eventually(lambda: mesh.states("NRestarts") == ["1", "1"] and mesh.states() == ["active"] * 2,
               "both units run again", TIMEOUT_SEC, 0.5)
    mesh.run_task()


def test_a_compiler_process_is_left_to_its_service(mesh):
    # A real out-of-memory kill cannot be tested if the memory controller uses cgroup v1.
    assert mesh.states("OOMPolicy") == ["continue"] * 2
    assert mesh.states("KillMode") == ["mixed"] * 2


def test_the_coordinator_outlasts_an_address_that_comes_up_late(mesh):
    machine = mesh.machine
    assert mesh.states("StartLimitIntervalUSec") == ["0"] * 2
    machine.write("/etc/systemd/system/vcpd.service.d/late.conf",
                  "[Service]\nRestartSec=100ms\n"
                  "Environment=VCP_LISTEN=192.168.78.1:8080 VCP_BEHIND_PROXY=true\n")
    machine.run("sudo systemctl daemon-reload; sudo systemctl restart --no-block vcpd")
    eventually(lambda: int(machine.unit("vcpd", "NRestarts")) > 6, "more than five starts",
               TIMEOUT_SEC, 0.5)

    machine.run("sudo ip address add 192.168.78.1/32 dev lo")

    machine.wait_until("systemctl is-active vcpd")
    status(Client("192.168.78.1", 8080).get("/readyz"), 200)


def test_a_wrong_setting_is_logged_as_an_error_and_not_tried_again(mesh):
    machine = mesh.machine
    machine.run("echo 'no_such_setting = 1' | sudo tee -a /etc/vcp/vcp{d,-node}.toml")

    assert not machine.succeeds("sudo systemctl restart vcpd vcp-node")

    eventually(lambda: mesh.states() == ["failed"] * 2, "both units fail", TIMEOUT_SEC, 0.5)
    assert mesh.states("ExecMainStatus") == ["2"] * 2
    for unit in UNITS:
        # Filter by identifier: the journal may miss the unit of a short-lived process.
        machine.wait_until(f"sudo journalctl -t {unit} -p err -o cat | grep '^{unit}: .*no_such'")


def test_an_upgrade_keeps_the_mesh_and_runs_the_new_programs(machine, old_debs, debs):
    mesh = Mesh(machine, old_debs)
    before = mesh.run_task()
    machine.run("""echo 'max_body_mb = 1' | sudo tee -a /etc/vcp/vcpd.toml
                   echo 'region = "edited"' | sudo tee -a /etc/vcp/vcp-node.toml""")
    kept = ("sudo sha256sum /etc/vcp/{vcpd.toml,vcp-node.toml,node.token} "
            "/var/lib/vcpd/{admin.token,log.key} /var/lib/vcp-node/node.token")
    digests = machine.run(kept)
    old_pids = mesh.states("MainPID")

    mesh.install(debs)

    assert mesh.states() == ["active"] * 2
    assert mesh.states("UnitFileState") == ["enabled"] * 2
    assert mesh.states("NeedDaemonReload") == ["no"] * 2
    for unit, pid in zip(UNITS, mesh.states("MainPID"), strict=True):
        assert pid not in old_pids, f"{unit} was not restarted"
        # The link of a process whose program has been replaced ends in "(deleted)".
        assert machine.run(f"sudo readlink /proc/{pid}/exe") == f"/usr/bin/{unit}"
    assert machine.run(kept) == digests
    assert output_of(ok(mesh.alice.get(f"tasks/{before['task_id']}"))) == output_of(before)
    assert mesh.run_task()["assigned_nodes"] == before["assigned_nodes"]
    eventually(lambda: [node["region"] for node in mesh.admin.items("nodes")] == ["edited"],
               "the same node has its edited setting", TIMEOUT_SEC)
    status(mesh.alice.post("tasks", json={"input": "A" * (2 << 20)}), 413)
    mesh.assert_no_unit_failed()


def test_an_upgrade_does_not_start_stopped_services(machine, old_debs, debs):
    mesh = Mesh(machine, old_debs)
    machine.run("sudo systemctl stop vcpd vcp-node")

    mesh.install(debs)

    assert mesh.states() == ["inactive"] * 2


def test_removed_packages_keep_the_mesh_for_the_next_installation(mesh, debs):
    before = mesh.run_task()

    mesh.machine.run(f"{APT} remove vcpd vcp-node vcp")

    assert not mesh.machine.succeeds("pgrep '^vcp'")
    left = mesh.files()
    assert {"/etc/vcp/vcpd.toml", "/etc/vcp/vcp-node.toml", "/etc/vcp/node.token",
            "/var/lib/vcpd", "/var/lib/vcp-node"} <= left
    assert not [name for name in left if name.startswith("/usr")]

    mesh.install(debs)

    assert mesh.states() == ["active"] * 2
    assert output_of(ok(mesh.alice.get(f"tasks/{before['task_id']}"))) == output_of(before)
    mesh.run_task()


def test_purging_one_service_leaves_the_other_working(mesh):
    before = mesh.run_task()

    mesh.machine.run(f"{APT} purge vcp-node")

    manual = "/usr/share/doc/vcpd/"  # It belongs to the coordinator, and has pages about nodes.
    assert not [name for name in mesh.files() if "node" in name and not name.startswith(manual)]
    mesh.machine.run("sudo systemctl restart vcpd")
    assert output_of(ok(mesh.alice.get(f"tasks/{before['task_id']}"))) == output_of(before)


def test_purging_leaves_only_the_operators_own_files(mesh):
    mesh.run_task()
    mesh.machine.write("/etc/systemd/system/vcpd.service.d/override.conf", "[Service]\n")

    mesh.machine.run(f"{APT} purge vcpd vcp-node vcp")

    assert not mesh.machine.succeeds("pgrep '^vcp'")
    assert mesh.files() == {"/etc/systemd/system/vcpd.service.d"}
    assert mesh.machine.run("systemctl list-units --all --no-legend 'vcp*'") == ""
    mesh.assert_no_unit_failed()
