# SPDX-License-Identifier: Apache-2.0
"""`vcp nodes launch slurm` with a real Slurm and real nodes. The step `clusters` runs this."""

from pathlib import Path

import pytest

from clusters.network import enter_private_network
from clusters.slurm import Launcher, Slurm, submit_set
from harness import modules, tasks
from harness.expect import ok
from harness.wait import eventually


@pytest.fixture(scope="module")
def slurm():
    enter_private_network()
    cluster = Slurm()
    yield cluster
    cluster.end()


@pytest.fixture
def mesh(slurm, start_daemon):
    return start_daemon()


@pytest.fixture
def launcher(programs, tmp_path, slurm, mesh):
    # The nodes hand their tasks back soon, and leave the processors to the test.
    (tmp_path / "node.toml").write_text("grace_sec = 1\ncpu_percent = 10\n")
    made = Launcher(programs, tmp_path / "launcher", mesh,
                    {**slurm.env, "AWS_SECRET_ACCESS_KEY": "key-of-the-bucket"})
    yield made
    programs.end(made)
    slurm.clear()


def wait_for(condition, what, timeout=60):
    return eventually(condition, what, timeout, interval=0.3)


def status_of(mesh, task):
    return ok(mesh.admin.get(f"tasks/{task['task_id']}"))["status"]


def job_running(mesh, task):
    """Returns the job whose node holds the task, or None."""
    for node_id in ok(mesh.admin.get(f"tasks/{task['task_id']}"))["assigned_nodes"]:
        node = mesh.admin.get(f"nodes/{node_id}")
        if node.status == 200 and node.json()["leases"]:
            return int(node.json()["labels"]["slurm_job"])
    return None


def submit_endless(mesh):
    return tasks.submit(mesh.admin, tasks.upload(mesh.admin, modules.endless()), max_retries=0,
                        requirements=tasks.requirements(max_execution_time_sec=600))


def test_jobs_come_with_the_work_and_go_with_it(slurm, mesh, launcher):
    launcher.start("--idle-exit", "3s", "--", "--cpus-per-task=2", "--mem=1000")
    set_id = submit_set(mesh.admin, 200, rounds=1_000_000)
    wait_for(lambda: ok(mesh.admin.get(f"sets/{set_id}"))["completed"] == 200, "the set completes")
    wait_for(lambda: not slurm.jobs() and not mesh.admin.items("nodes"), "jobs and nodes are gone")
    launcher.says("has ended as COMPLETED")
    assert "submitting nothing" not in launcher.log()


def test_a_dry_run_knows_the_limits_of_the_partition(launcher: Launcher) -> None:
    launcher.start("--dry-run", "--memory-mb", 800, "--", "-p", "short", time_limit="04:00:00")
    assert launcher.wait() == 0
    assert "partition short, 30 minutes" in launcher.log()
    assert "job's 700 MiB" in launcher.log()


def test_a_job_gets_no_secret(slurm, mesh, launcher, tmp_path):
    task = submit_endless(mesh)
    launcher.start("--node-config", tmp_path / "node.toml")
    job = wait_for(lambda: job_running(mesh, task), "a job runs the task")
    process = Path("/proc", str(slurm.node_process(job)))
    visible = "".join([(process / "environ").read_text(), (process / "cmdline").read_text(),
                       slurm.run("scontrol", "show", "job", job),
                       slurm.run("scontrol", "write", "batch_script", job, "-")])
    [token_file] = launcher.state.glob("*/join.token")
    for secret in (mesh.admin_token, token_file.read_text().strip(), "key-of-the-bucket"):
        assert secret not in visible


def test_a_quorum_gets_two_jobs_although_one_has_the_threads(mesh, launcher):
    task = tasks.submit(mesh.admin, verification={"mode": "quorum", "agree": 2})
    launcher.start("--", "--cpus-per-task=2")
    wait_for(lambda: status_of(mesh, task) == "completed", "the quorum agrees")


def test_a_task_that_is_too_large_for_a_job_stops_calling_for_jobs(slurm, mesh, launcher):
    tasks.submit(mesh.admin, limits={"memory_mb": 2000})
    launcher.start("--idle-exit", "4s", "--", "--mem=500")
    launcher.says("has ended as COMPLETED", 60)
    launcher.says("0 jobs running, 0 queued; the demand is 0 threads")
    assert launcher.log().count("submitted job") == 1


def test_a_restart_finds_the_queued_jobs_and_withdraws_them_without_demand(slurm, mesh, launcher):
    set_id = submit_set(mesh.admin, 50, rounds=1)
    flags = ["--backlog", 2, "--", "--partition=closed"]
    launcher.start(*flags).says("2 queued (PartitionDown)")
    queued = slurm.jobs()
    launcher.kill()
    launcher.start(*flags).says("2 queued")
    assert slurm.jobs() == queued
    ok(mesh.admin.post(f"sets/{set_id}/cancel"))
    wait_for(lambda: not slurm.jobs(), "the jobs are withdrawn")


def test_a_dry_run_asks_slurm(slurm, launcher):
    assert launcher.start("--dry-run").wait() == 0
    assert not slurm.jobs()
    assert launcher.start("--dry-run", "--", "--partition=none").wait() == 1
    assert "invalid partition" in launcher.log().lower()


def test_the_error_of_a_failing_node_is_shown(mesh, launcher, tmp_path):
    (tmp_path / "node.toml").write_text("colour = 'blue'\n")
    tasks.submit(mesh.admin)
    launcher.start("--node-config", tmp_path / "node.toml").says("submitting nothing for 4 s", 60)
    assert "colour: is not a setting" in launcher.log()


@pytest.mark.parametrize("how", ["scancel", "pre-emption", "time limit"])
def test_a_task_without_retries_moves_on_when_its_job_ends(slurm, mesh, launcher, tmp_path, how):
    task = submit_endless(mesh)
    launcher.start("--node-config", tmp_path / "node.toml", "--", "--cpus-per-task=2", max_jobs=1,
                   time_limit="1m" if how == "time limit" else "30m")
    first = wait_for(lambda: job_running(mesh, task), "a job runs the task")
    if how == "scancel":
        slurm.run("scancel", first)
    elif how == "pre-emption":
        slurm.run("sbatch", "--partition=high", "--nodes=4", "--exclusive", "--wrap=sleep 3")
    launcher.says(f"job {first} has ended", 120)
    if how == "time limit":  # The node has left by itself, and the task needs a longer job.
        assert f"job {first} has ended as COMPLETED" in launcher.log()
        assert launcher.terminate() < 0
        launcher.start("--node-config", tmp_path / "node.toml", max_jobs=2)
    wait_for(lambda: job_running(mesh, task) not in (None, first), "another job runs the task", 90)
    assert status_of(mesh, task) == "running"
