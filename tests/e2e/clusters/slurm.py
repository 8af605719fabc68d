# SPDX-License-Identifier: Apache-2.0
"""A real Slurm with four hosts on this machine, and `vcp nodes launch slurm` as a process."""

import os
import signal
import tempfile
from pathlib import Path

from harness import modules, tasks
from harness.expect import ok
from harness.programs import Process
from harness.tools.packages import run, succeed
from harness.wait import eventually

from .network import Daemons

HOSTS = ["n1", "n2", "n3", "n4"]

CONFIGURATION = """\
ClusterName=test
SlurmctldHost=localhost
AuthInfo=socket={directory}/socket
StateSaveLocation={directory}
SlurmdSpoolDir={directory}/%n
SlurmctldPidFile={directory}/controller.pid
SlurmdPidFile={directory}/%n.pid
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
SchedulerParameters=sched_interval=1,batch_sched_delay=0
PreemptType=preempt/partition_prio
PreemptMode=CANCEL
NodeName=n[1-4] NodeHostname=localhost Port=[17001-17004] CPUs=2 RealMemory=4000
PartitionName=low Nodes=ALL Default=YES PriorityTier=1
PartitionName=high Nodes=ALL PriorityTier=2
PartitionName=closed Nodes=ALL State=DOWN
PartitionName=short Nodes=ALL MaxTime=30 DefMemPerNode=700
"""


class Slurm:
    """Needs a private network. Jobs of the partition `high` pre-empt those of `low`, and those of
    `closed` stay queued."""

    def __init__(self):
        self._folder = tempfile.TemporaryDirectory(prefix="vcp-slurm-")  # for a short socket path
        directory = Path(self._folder.name)
        (directory / "slurm.conf").write_text(CONFIGURATION.format(directory=directory))
        self.env = {"SLURM_CONF": str(directory / "slurm.conf")}
        self._env = {**os.environ, **self.env, "PATH": os.environ["PATH"] + ":/usr/sbin"}
        self._daemons = Daemons(directory, self._env)
        succeed("/usr/sbin/mungekey", "--create", "--keyfile", directory / "key")
        self._daemons.start("munged", "munged", "--foreground", "--force", "--key-file=key",
                            f"--socket={directory}/socket", "--pid-file=munged.pid",
                            "--seed-file=seed")
        eventually((directory / "socket").exists, "munged listens")
        self._daemons.start("slurmctld", "slurmctld", "-D")
        for host in HOSTS:
            self._daemons.start(host, "unshare", "--uts", "sh", "-c",
                                f"hostname {host} && exec slurmd -D -N {host}")
        eventually(lambda: run("sinfo", "-hNp", "low", "-o", "%t", env=self._env).stdout.split()
                   == ["idle"] * len(HOSTS), "Slurm's hosts are idle", 120, interval=0.5)

    def run(self, *command):
        return succeed(*command, env=self._env, cwd=self._folder.name)

    def jobs(self, states="PENDING,RUNNING,COMPLETING"):
        return sorted(map(int, self.run("squeue", "-h", "-t", states, "-o", "%A").split()))

    def node_process(self, job):
        """Returns the process id of a job's vcp-node, or None."""
        wanted = [f"SLURM_JOB_ID={job}".encode(), f"SLURM_CONF={self.env['SLURM_CONF']}".encode()]
        for process in Path("/proc").glob("[0-9]*"):
            try:
                if (b"--ephemeral" in (process / "cmdline").read_bytes().split(b"\0") and
                        set(wanted) <= set((process / "environ").read_bytes().split(b"\0"))):
                    return int(process.name)
            except OSError:
                continue  # It has ended.
        return None

    def kill(self, job):
        """Ends a job's node without a warning. Returns whether it had one."""
        process = self.node_process(job)
        if process:
            os.kill(process, signal.SIGKILL)
        return process is not None

    def clear(self):
        for job in self.jobs():
            run("scancel", job, env=self._env)
            self.kill(job)
        eventually(lambda: not self.jobs(), "all jobs have ended", 90, interval=0.5)

    def end(self):
        try:
            self.clear()
        finally:
            self._daemons.end()
            self._folder.cleanup()


class Launcher(Process):
    """A launcher for one daemon, with the administrator's token unless `env` has another."""

    def __init__(self, programs, work_dir, daemon, env):
        super().__init__(programs, "vcp", work_dir,
                         {"VCP_SERVER": daemon.url, "VCP_TOKEN": daemon.admin_token, **env})
        self.state = self.work_dir / "state"

    def start(self, *flags, max_jobs=3, time_limit="30m"):
        self.launch(["nodes", "launch", "slurm", "--max-jobs", max_jobs, "--time-limit", time_limit,
                     "--interval", "1s", "--state-dir", self.state, *flags])
        return self

    def says(self, text, timeout=30):
        eventually(lambda: text in self.log(), f"the launcher says {text!r}", timeout)


def submit_set(client, count, rounds):
    """Submits a set of tasks that each loop `rounds` times, and returns its id."""
    spin = modules.command(f"""
        (local.set $left (i64.const {rounds}))
        (loop $again
          (local.set $left (i64.sub (local.get $left) (i64.const 1)))
          (br_if $again (i64.ne (local.get $left) (i64.const 0))))""", locals_="(local $left i64)")
    set_id = ok(client.post("sets", json={"tasks": count}), 201)["set_id"]
    body = tasks.body(tasks.upload(client, spin), set_id=set_id, max_retries=0)
    tasks.batch(client, tasks.lines(*[body] * count), timeout=60)
    return set_id
