# SPDX-License-Identifier: Apache-2.0
"""Machines that boot Debian with a real systemd, in namespaces, without a container engine.

A machine's only network is its loopback device and the links that a test adds. It shuts down when
the process that booted it exits, for whatever reason. See `machine_fixtures` for the fixtures.
"""

import contextlib
import ctypes
import fcntl
import hashlib
import itertools
import os
import platform
import shlex
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness.tools.packages import CACHE
from harness.wait import Deadline, eventually

HERE = Path(__file__).resolve().parent
USER = "ann"  # An ordinary user, who may use sudo.
HOME = f"/home/{USER}"
LIFETIME_SEC = 1800
TIMEOUT_SEC = 180
CGROUP_PREFIX = "vcp-test-"
# The packages on every machine, including the programs that the operator's manual uses.
TOOLS = ["systemd", "systemd-sysv", "dbus", "sudo", "curl", "procps", "iproute2", "openssl",
         "age", "zstd", "nginx", "postgresql", "prometheus", "tinyproxy", "libpam-systemd"]

_serials = itertools.count(1)


def check(*command, stdin=None, timeout=TIMEOUT_SEC, **options):
    """Runs a command on the host, which must succeed, and returns its output."""
    done = subprocess.run([str(word) for word in command], input=stdin or b"", capture_output=True,
                          timeout=timeout, check=False, **options)
    output = done.stdout.decode(errors="replace")
    assert done.returncode == 0, (f"exit status {done.returncode}: {command[-1]}\n{output[-3000:]}"
                                  f"{done.stderr.decode(errors='replace')[-3000:]}")
    return output


def own_cgroup():
    """Returns this process's cgroup v2 directory, or None if that hierarchy is not mounted."""
    mounts = [line.split() for line in Path("/proc/mounts").read_text().splitlines()]
    roots = [fields[1] for fields in mounts if fields[2] == "cgroup2"]
    paths = [line.removeprefix("0::/") for line in
             Path("/proc/self/cgroup").read_text().splitlines() if line.startswith("0::/")]
    return Path(roots[0], paths[0]) if roots and paths else None


def skip_unless_permitted():
    """Skips the test if this process is not allowed to create namespaces, mounts and cgroups."""
    if os.geteuid() != 0:
        pytest.skip("no root")
    probe = subprocess.run(["unshare", "--fork", "--pid", "--mount", "--net", "--uts", "--ipc",
                            "--cgroup", "mount", "-t", "tmpfs", "tmpfs", "/tmp"],
                           capture_output=True, check=False)
    cgroup = own_cgroup()
    if probe.returncode != 0 or cgroup is None or not os.access(cgroup, os.W_OK):
        pytest.skip("no namespaces")


def debian_tree(dependencies):
    """Returns the cache directory that holds the host's Debian release with these packages."""
    script = HERE / "make-machine-tree"
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    packages = ", ".join(sorted({*TOOLS, *dependencies}))
    key = hashlib.sha256(f"{platform.machine()} {packages}".encode() + script.read_bytes())
    trees = CACHE / "machines"
    trees.mkdir(mode=0o700, parents=True, exist_ok=True)  # The trees have set-user-ID programs.
    place = trees / f"{release}-{key.hexdigest()[:16]}"
    with place.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (place / "complete").exists():
            check("rm", "-rf", "--one-file-system", place, timeout=None)
            (place / "layer").mkdir(parents=True)
            # The script inherits the lock, so a tree cannot be removed while it is being written.
            check("setpriv", "--pdeathsig", "KILL", "unshare", "--kill-child", "--pid", "--mount",
                  script, place / "root", release, packages,
                  timeout=3600, pass_fds=[lock.fileno()], umask=0o022)
            (place / "complete").write_text(packages + "\n")
    return place


def remove_abandoned_cgroups():
    """Removes the empty cgroups of a test process that was killed together with `boot-machine`."""
    for cgroup in own_cgroup().glob(f"{CGROUP_PREFIX}*"):
        owner = cgroup.name.removeprefix(CGROUP_PREFIX).partition("-")[0]
        if not Path("/proc", owner).exists():
            for directory, _, _ in os.walk(cgroup, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(directory)


class Machine:
    """A booted machine. Its commands run as USER, in HOME."""

    def __init__(self, tree, name):
        self.name = name
        self.cgroup = own_cgroup() / f"{CGROUP_PREFIX}{os.getpid()}-{next(_serials)}"
        self._log = tempfile.TemporaryFile()
        # In a separate session, the script survives a signal to our process group and cleans up.
        self._supervisor = subprocess.Popen(
            [HERE / "boot-machine", tree, self.cgroup, name, str(LIFETIME_SEC)],
            stdin=subprocess.PIPE, stdout=self._log, stderr=self._log, start_new_session=True)
        try:
            self.init = eventually(self._find_init, f"systemd starts on {name}", TIMEOUT_SEC)
            eventually(lambda: self.succeeds("test -S /run/dbus/system_bus_socket"),
                       f"systemd answers on {name}", TIMEOUT_SEC)
            self.run("sudo systemctl is-system-running --wait || { systemctl --failed; false; }")
        except BaseException:
            self.end()
            raise

    def end(self):
        """Shuts the machine down, and waits until it has been cleaned up."""
        self._supervisor.stdin.close()
        self._supervisor.wait(TIMEOUT_SEC)
        self._log.close()

    def prefix(self):
        """Returns the command prefix that runs a command inside the machine."""
        # On the host's cgroup, a process would be outside the machine's cgroup namespace.
        enter_cgroup = 'mkdir -p "$0" && echo $$ >"$0/cgroup.procs" && exec "$@"'
        return ["sh", "-c", enter_cgroup, str(self.cgroup / "login"),
                "nsenter", "--target", str(self.init), "--all", "--root", "--wd",
                "/usr/bin/setpriv", "--reuid", USER, "--regid", USER, "--init-groups",
                "/usr/bin/env", "-i", "-C", HOME, f"HOME={HOME}", f"USER={USER}", "LANG=C.UTF-8",
                "PATH=/usr/local/bin:/usr/bin:/bin"]

    def run(self, script, stdin=None):
        """Runs shell commands, all of which must succeed, and returns their output."""
        return check(*self.prefix(), "bash", "-euo", "pipefail", "-c", script, stdin=stdin,
                     umask=0o022).strip()

    def succeeds(self, script):
        return subprocess.run([*self.prefix(), "bash", "-c", script], stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=TIMEOUT_SEC, check=False).returncode == 0

    def wait_until(self, script):
        """Repeats shell commands until they succeed."""
        try:
            eventually(lambda: self.succeeds(script), f"{self.name}: {script}", TIMEOUT_SEC, 0.2)
        except Deadline:
            self.run(script)  # The last attempt reports what the commands print.
            raise

    def write(self, path, content):
        """Writes a file as root. A new file is world-readable."""
        self.run(f"sudo mkdir -p {shlex.quote(str(Path(HOME, path).parent))};"
                 f"sudo tee {shlex.quote(path)} >/dev/null",
                 stdin=content if isinstance(content, bytes) else content.encode())

    def copy(self, files, directory="."):
        """Copies files of the host into a directory of the machine."""
        for file in files:
            self.write(f"{directory}/{file.name}", file.read_bytes())

    def unit(self, name, setting):
        """Returns a property of a unit, such as `ActiveState`."""
        return self.run(f"systemctl show --value --property {setting} {name}")

    def journal(self, *units):
        options = " ".join(f"--unit {unit}" for unit in units)
        return self.run(f"sudo journalctl --no-pager --lines 60 {options}")

    @contextlib.contextmanager
    def network(self):
        """Moves this thread, and the threads that it starts, into the machine's network."""
        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.init}/ns/net") as other:
            _setns(other)
            try:
                yield
            finally:
                _setns(own)

    def _find_init(self):
        if self._supervisor.poll() is not None:
            self._log.seek(0)
            raise AssertionError(f"{self.name} did not boot:\n{self._log.read().decode()}")
        with contextlib.suppress(FileNotFoundError, IndexError):
            return int((self.cgroup / "init.scope/cgroup.procs").read_text().split()[0])
        return None


def link(first, second):
    """Connects two machines. Each argument pairs a Machine with its host names."""
    check("ip", "link", "add", "lan", "netns", first[0].init, "type", "veth",
          "peer", "name", "lan", "netns", second[0].init)
    hosts = f"192.168.77.1 {first[1]}\n192.168.77.2 {second[1]}\n".encode()
    for number, (machine, _) in enumerate((first, second), 1):
        machine.run(f"sudo ip address add 192.168.77.{number}/24 dev lan;"
                    "sudo ip link set lan up; sudo tee -a /etc/hosts", stdin=hosts)


def _setns(namespace):
    # os.setns needs Python 3.12.
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")
