# SPDX-License-Identifier: Apache-2.0
"""`vcp nodes launch slurm` with stand-ins for Slurm's commands. slurm_suite.py has the real one."""

import os
import re
import shlex
import signal
from pathlib import Path

import pytest

from clusters.slurm import Launcher, submit_set
from harness import tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.programs import Daemon
from harness.wait import eventually

# Each job is a file with its line of squeue. A file `refusal` makes sbatch fail.
STAND_INS = {
    "sbatch": """{ printf '%s\\n' "$@"; env; } >>seen
        [ ! -e refusal ] || { cat refusal >&2; exit 1; }
        [ "$1" != --test-only ] || exit 0
        echo >>count; id=$(wc -l <count)
        echo "$id|PENDING|4|Priority" >new; mv new "$id.job"; echo "$id;cluster" """,
    "squeue": "cat ./*.job 2>/dev/null; true",
    "scontrol": """[ "$2" != config ] || exec echo 'DefMemPerCPU     = 300'
        echo PartitionName=long Default=YES MaxTime=1-00:00:00 DefMemPerNode=UNLIMITED
        echo PartitionName=short Default=NO MaxTime=00:30:00 DefMemPerNode=700""",
    "scancel": 'shift 2; for id; do sed -i s/PENDING/CANCELLED/ "$id.job"; done',
}


class StandIns:
    def __init__(self, directory):
        self.directory = directory
        directory.mkdir()
        for name, script in STAND_INS.items():
            (directory / name).write_text(f"#!/bin/sh\ncd {directory}\n{script}\n")
            (directory / name).chmod(0o755)

    def jobs(self, state=""):
        return sorted(int(job.stem) for job in self.directory.glob("*.job")
                      if state in job.read_text())

    def move(self, job, state):
        (self.directory / "moved").write_text(f"{job}|{state}|4|None\n")
        (self.directory / "moved").replace(self.directory / f"{job}.job")


@pytest.fixture
def mesh(start_daemon):
    return start_daemon()


@pytest.fixture
def slurm(tmp_path):
    return StandIns(tmp_path / "slurm")


@pytest.fixture
def launcher(programs, tmp_path, mesh, slurm):
    made = Launcher(programs, tmp_path / "launcher", mesh, {
        "PATH": f"{slurm.directory}:{os.environ['PATH']}", "AWS_SECRET_ACCESS_KEY": "secret-1",
        "SLURM_JWT": "secret-2", "OTHER_TOKEN": "secret-3"})
    yield made
    programs.end(made)


def test_jobs_follow_the_demand_within_the_limits_and_across_a_restart(mesh, slurm, launcher):
    set_id = submit_set(mesh.admin, 100, rounds=1)
    launcher.start("--backlog", 2).says("0 jobs running, 2 queued (Priority)")
    launcher.kill()
    slurm.move(1, "RUNNING")
    slurm.move(2, "RUNNING")
    launcher.start("--backlog", 2).says("2 jobs running, 1 queued")
    assert slurm.jobs() == [1, 2, 3]
    assert len(mesh.admin.items("tokens?role=join")) == 1
    ok(mesh.admin.post(f"sets/{set_id}/cancel"))
    launcher.says("withdrew job 3")
    assert (slurm.jobs("RUNNING"), slurm.jobs("CANCELLED")) == ([1, 2], [3])


def test_one_job_takes_four_tasks_and_gets_only_a_private_join_token(mesh, slurm, launcher):
    submit_set(mesh.admin, 4, rounds=1)
    tasks.park(mesh.admin)
    launcher.start("--label", "site=it's $HOME", "--", "-p", "short").says("1 queued")
    [token_file] = launcher.state.glob("*/join.token")
    token = token_file.read_text().strip()
    assert token_file.stat().st_mode & 0o077 == 0
    assert ok(mesh.client(token).get("whoami"))["role"] == "join"
    seen = (slurm.directory / "seen").read_text()
    assert not [secret for secret in (token, mesh.admin_token, "secret-") if secret in seen]
    assert "\n-p\nshort\n" in seen
    [command] = [line for line in seen.splitlines() if line.startswith("--wrap=exec ")]
    assert "site=it's $HOME" in shlex.split(command)

    second = launcher.programs.run("vcp", "nodes", "launch", "slurm", "--max-jobs", 1,
                                   "--time-limit", "1h", "--state-dir", launcher.state,
                                   env=launcher.env)
    assert (second.returncode, b"already running" in second.stderr) == (1, True)
    assert launcher.terminate() == -signal.SIGTERM
    assert slurm.jobs() == slurm.jobs("CANCELLED") == [1]


def test_a_failed_job_shows_its_log_and_is_followed_by_one_until_that_joins(mesh, slurm, launcher):
    submit_set(mesh.admin, 100, rounds=1)
    launcher.start("--backlog", 1, max_jobs=9).says("submitted job 1")
    [directory] = launcher.state.glob("vcp-*")
    (directory / "1.log").write_text("vcp-node: no such \x1b[2Jthing\n")
    slurm.move(1, "FAILED")
    launcher.says("submitted job 2")
    assert "submitting nothing for 2 s\n  vcp-node: no such \\x1b[2Jthing" in launcher.log()
    slurm.move(2, "RUNNING")
    launcher.says("1 jobs running, 0 queued")
    assert slurm.jobs() == [1, 2]
    FakeNode(mesh, "job-2", labels={"launcher": "slurm", "slurm_job": "2"})
    launcher.says("submitted job 3")


def test_refusals_of_sbatch_are_shown_and_double_the_pause(mesh, slurm, launcher):
    (slurm.directory / "refusal").write_text("sbatch: error: invalid account\n")
    tasks.submit(mesh.admin)
    launcher.start().says("sbatch failed; submitting nothing for 4 s")
    assert launcher.log().count("invalid account") == 2


def test_it_outlasts_the_coordinator_but_not_its_own_token(mesh, slurm, launcher):
    reader = ok(mesh.admin.post("tokens", json={"role": "reader"}), 201)
    launcher.env["VCP_TOKEN"] = reader["token"]
    assert launcher.start().wait() == 1
    assert launcher.start("--join-token-file", mesh.token_file()).wait() == 1
    assert "has the role admin" in launcher.log()
    join = ok(mesh.admin.post("tokens", json={"role": "join", "ephemeral": True}), 201)["token"]
    launcher.start("--join-token-file", mesh.token_file(join)).says("0 queued")
    mesh.crash()
    tasks.submit(mesh.admin)
    eventually(slurm.jobs, "a job")
    mesh.admin.delete(f"tokens/{reader['token_id']}")
    assert launcher.wait() == 1
    assert slurm.jobs("CANCELLED") == [1]


def test_a_suspended_job_is_replaced_within_the_limit(mesh: Daemon, slurm: StandIns,
                                                      launcher: Launcher) -> None:
    tasks.submit(mesh.admin)
    launcher.start(max_jobs=2).says("submitted job 1")
    slurm.move(1, "SUSPENDED")
    launcher.says("submitted job 2")
    slurm.move(2, "STOPPED")
    launcher.says("0 jobs running, 0 queued, 2 suspended")
    launcher.terminate()
    assert slurm.jobs() == [1, 2]


def test_a_task_that_began_late_in_a_short_job_gets_another(mesh: Daemon,
                                                            launcher: Launcher) -> None:
    # Such a task asks for up to 45 s, of the 50 s for which the node of a one-minute job works.
    node = FakeNode(mesh, "ending", time_left_sec=5)
    lease = node.leased(mesh.admin, requirements=tasks.requirements(max_execution_time_sec=45))
    ok(node.result(lease, status="handed_back"))
    [group] = eventually(lambda: ok(mesh.admin.get("cluster/demand"))["groups"], "it waits again")
    assert group["constraints"] == "time_left_sec=45"
    launcher.start(time_limit="1m").says("submitted job 1")


def test_settings_that_sbatch_will_not_get_are_named(launcher: Launcher) -> None:
    dropped = ["SLURM_CLUSTERS", "SBATCH_MEM_PER_NODE", "SBATCH_GRES"]
    launcher.env |= dict.fromkeys([*dropped, "SBATCH_ACCOUNT", "SLURM_JOB_ID"], "secret-4")
    launcher.start("--", "--ntasks-per-node=8").says("0 queued")
    warned = re.findall(r"(\S+) is ignored", launcher.log())
    assert sorted(warned) == sorted([*dropped, "SLURM_JWT", "--ntasks-per-node"])
    assert "secret-" not in launcher.log()


def test_a_dry_run_warns_of_more_time_or_memory_than_a_job_gets(mesh: Daemon, launcher: Launcher,
                                                                tmp_path: Path) -> None:
    del launcher.env["SLURM_JWT"]
    tasks.submit(mesh.admin)
    (tmp_path / "node.toml").write_text("memory_mb = 2000\n")
    for time_limit, flags, warning in [
            ("04:00:00", "-- -p short", "partition short, 30 minutes"),
            ("1-1", "", "partition long, 1440 minutes"),
            ("4h", "-- --partition=short,long", None),
            ("30:00", "--memory-mb 2000 -- -pshort", "job's 700 MiB"),
            ("1h", "--memory-mb 2000 -- -c2", "job's 600 MiB"),
            ("1h", "--memory-mb 2000 -- --mem 1G", "job's 1024 MiB"),
            ("1h", "--memory-mb 2000 -- --mem-per-cpu=1G --cpus-per-task=4", None),
            ("1h", "--memory-mb 2000 -- --mem=0", None),
            ("1h", f"--node-config {tmp_path}/node.toml", "job's 300 MiB"),
            ("1h", "-- --mem=100", "some tasks need 256 MiB")]:
        launcher.start("--dry-run", "--url", mesh.url, *flags.split(), time_limit=time_limit)
        assert launcher.wait() == 0
        assert warning in launcher.log() if warning else "warning" not in launcher.log()


def test_a_dry_run_changes_nothing(mesh, slurm, launcher):
    tasks.submit(mesh.admin)
    assert launcher.start("--dry-run", time_limit="90").wait() == 0
    assert "--time=2" in shlex.split(launcher.stdout().decode())
    assert "1 would be queued" in launcher.log()
    assert not (slurm.jobs() or launcher.state.exists() or mesh.admin.items("tokens?role=join"))


def test_a_dry_run_finds_what_would_stop_the_nodes(mesh, launcher, tmp_path):
    (tmp_path / "node.toml").write_text("slotz = 1\n")
    (tmp_path / "open").mkdir()
    (tmp_path / "open").chmod(0o777)
    for flag, value, status, complaint in [
            ("--join-token-file", mesh.token_file(mesh.token("join")), 1, "--ephemeral"),
            ("--join-token-file", mesh.admin_token, 1, "a token and not a file"),
            ("--shared-dir", tmp_path / "open", 1, "chmod go-w"),
            ("--shared-dir", tmp_path / "open" / "new", 1, "chmod go-w"),
            ("--node-config", tmp_path / "node.toml", 1, "slotz"),
            ("--node-program", tmp_path / "absent", 0, "is no program on this machine")]:
        assert launcher.start("--dry-run", flag, value).wait() == status
        assert complaint in launcher.log()
        assert mesh.admin_token not in launcher.log()


def test_the_token_is_not_kept_below_a_folder_that_others_can_write(launcher, tmp_path):
    launcher.state.mkdir(parents=True)
    launcher.state.chmod(0o777)
    assert launcher.start("--shared-dir", tmp_path / "shared").wait() == 1
    assert f"cannot hold a token: {launcher.state} can be written" in launcher.log()
    assert not list(launcher.state.iterdir())


def test_it_reports_tasks_that_do_not_fit_and_jobs_that_change_nothing(mesh, slurm, launcher):
    sbatch = slurm.directory / "sbatch"
    sbatch.write_text(sbatch.read_text().replace("$id;", "Submitted batch job $id on cluster "))
    tasks.park(mesh.admin)
    tasks.submit(mesh.admin)
    launcher.start(max_jobs=1)
    for job in (1, 2, 3):
        launcher.says(f"submitted job {job}")
        slurm.move(job, "COMPLETED")
    launcher.says("3 jobs have ended without changing the demand")
    assert launcher.log().count("do not fit these jobs") == 1


@pytest.mark.parametrize(("flags", "complaint"), [
    (["--", "--export=ALL,A=b"], "--export cannot be given"),
    (["--", "--job=other"], "use --name"), (["--", "-t5"], "use --time-limit"),
    (["--idle-exit", "0s"], "at least 1s"), (["--label", "launcher=x"], "set by the launcher"),
    (["--", "--dry-run"], "must come before --"),
    (["--name", "../x"], "letters, digits")])
def test_what_would_defeat_the_launcher_is_refused(programs, flags, complaint):
    ran = programs.run("vcp", "nodes", "launch", "slurm", "--max-jobs", 1, "--time-limit", "1h",
                       "--dry-run", *flags)
    assert (ran.returncode, complaint in ran.stderr.decode()) == (2, True), ran.stderr
