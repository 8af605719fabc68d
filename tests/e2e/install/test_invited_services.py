# SPDX-License-Identifier: Apache-2.0
"""Two machines with a real systemd on one LAN: one invites the other, which installs a service.

The invited machine has the libraries that vcp-node needs, but no program of ours.
"""

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from harness import modules
from harness.machines.machine import USER, Machine, link

pytest_plugins = ["harness.machines.machine_fixtures"]

START = "vcpd --auto-tls --listen 0.0.0.0:8080 --local-slots 1"
OUR_FILES = r"sudo find /etc /home /opt /root /tmp /usr/local /var/lib -name '*vcp*'"


@pytest.fixture
def garage(boot: Callable[[str], Machine]) -> Machine:
    return boot("garage")


@pytest.fixture
def coordinator(boot: Callable[[str], Machine], debs: list[Path], garage: Machine) -> Machine:
    """A machine on which vcpd has been started by hand, for the first time."""
    machine = boot("server")
    link((machine, "server"), (garage, "garage"))
    machine.copy(debs)
    machine.run('for deb in *.deb; do sudo dpkg-deb --extract "$deb" /tmp/debs; done')
    machine.run("sudo cp /tmp/debs/usr/bin/* /usr/local/bin")
    machine.write("hello.wat", modules.printing("hello"))
    machine.run(f"{START} </dev/null >vcpd.log 2>&1 &")
    machine.wait_until("grep 'listening on' vcpd.log")
    return machine


def run_quorum(coordinator: Machine) -> list[str]:
    """Runs a task on two nodes that must agree, and returns their names."""
    task = json.loads(coordinator.run("vcp submit hello.wat --verify quorum --json"))
    assert task["status"] == "completed"
    return sorted(answer["node_id"] for answer in task["answers"])


def node_names(coordinator: Machine) -> list[str]:
    return [row.split()[0] for row in coordinator.run("vcp nodes").splitlines()[1:]]


def test_three_commands_make_a_mesh_of_two_machines(coordinator: Machine, garage: Machine) -> None:
    line = coordinator.run("vcp nodes invite --service")
    assert " https://192.168.77.1:8080;" in line

    garage.run(f"sudo {line}")

    assert run_quorum(coordinator) == ["garage", "local"]
    assert garage.unit("vcp-node", "UnitFileState") == "enabled"
    process = garage.run(f"cat /proc/{garage.unit('vcp-node', 'MainPID')}/status")
    assert "Uid:\t0\t" not in process
    assert "Seccomp:\t2" in process
    assert garage.run("sudo systemd-analyze verify --man=no vcp-node.service 2>&1") == ""
    assert not garage.succeeds("grep -rs vcp_ /etc/systemd /opt/vcp-node/*.toml")
    assert not garage.succeeds("cat /opt/vcp-node/node.token")
    garage.wait_until("sudo vcp-node status | grep '^default  *1 '")

    assert "put sudo in front" in garage.run(f"! {line} 2>&1")
    assert "already the node garage" in garage.run(f"sudo {line} --threads 1 --grace-sec 100")
    assert garage.unit("vcp-node", "TimeoutStopUSec") == "2min"
    assert json.loads(coordinator.run("vcp nodes show garage --json"))["threads"] == 1

    coordinator.run("vcp nodes rm garage")
    garage.run(f"sudo {coordinator.run('vcp nodes invite')} --node-id shed")
    assert run_quorum(coordinator) == ["local", "shed"]

    garage.run("sudo vcp-node leave")

    assert node_names(coordinator) == ["local"]
    assert garage.unit("vcp-node", "LoadState") == "not-found"
    assert garage.run(OUR_FILES) == ""


def test_a_user_installs_and_removes_a_service(coordinator: Machine, garage: Machine) -> None:
    line = coordinator.run("vcp nodes invite --service")
    assert "cannot reach your user's systemd" in garage.run(f"! {line} 2>&1")
    garage.run("sudo systemctl start user@$UID")
    logged_in = "export XDG_RUNTIME_DIR=/run/user/$UID;"
    garage.wait_until(f"{logged_in} systemctl --user is-system-running")

    printed = garage.run(f"{logged_in} {line}")

    # Without polkit, only root can turn on lingering.
    garage.run(printed.partition("unless you run: ")[2].splitlines()[0])
    garage.run("sudo systemctl restart user@$UID")
    assert run_quorum(coordinator) == ["garage", "local"]

    garage.run(f"{logged_in} ~/.local/state/vcp-node/*/vcp-node leave")

    assert node_names(coordinator) == ["local"]
    assert garage.run(OUR_FILES) == ""
    assert garage.run(f"loginctl show-user {USER} --property=Linger") == "Linger=yes"
