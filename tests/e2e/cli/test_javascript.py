# SPDX-License-Identifier: Apache-2.0
"""JavaScript programs, run by the interpreter in examples/javascript."""

import pytest

from harness.tools.interpreters import javascript_interpreter


@pytest.fixture(scope="module")
def interpreter():
    return javascript_interpreter()


@pytest.fixture
def run(programs, interpreter, tmp_path):
    """Runs a script locally, in the same sandbox that nodes use."""
    def start(*arguments, **options):
        return programs.run("vcp", "run", interpreter, *arguments, cwd=tmp_path, timeout=600,
                            **options)
    return start


def test_a_script_runs_on_a_node(server, real_node, vcp, interpreter, tmp_path):
    del real_node, server
    added = vcp("modules", "add", interpreter, "--name", "js")
    assert added.returncode == 0, added
    (tmp_path / "data.csv").write_text("x,y\n1,10\n2,30\n")
    (tmp_path / "lines.js").write_text("""
export const rows = (text) => text.trim().split("\\n").slice(1).map((row) => row.split(","));
""")
    (tmp_path / "fit.js").write_text("""
import { rows } from "./lines.js";
const sum = rows(std.loadFile("data.csv")).reduce((sum, [x, y]) => sum + x * y, 0);
const model = std.open("/out/model.json", "w");
model.puts(JSON.stringify({ sum, note: "f\u00fcr alle" }));
model.close();
print(scriptArgs.join(" "), std.in.readAsString());
console.error("done");
""")
    done = vcp("submit", "js", "fit.js", "--file", "lines.js", "--file", "data.csv", "--out",
               "results", "--max-time-sec", "600", "--", "--alpha", "0.1", stdin=b"from a pipe",
               cwd=tmp_path, timeout=600)
    assert (done.returncode, done.stdout) == (0, b"fit.js --alpha 0.1 from a pipe\n"), done
    assert b"done" in done.stderr
    assert (tmp_path / "results" / "model.json").read_text() == '{"sum":70,"note":"f\u00fcr alle"}'


def test_chance_and_time_follow_from_the_seed(run):
    code = "print(Math.random(), Math.random(), Date.now())"
    first, again, other = (run("--seed", seed, "--", "-e", code).stdout for seed in (1, 1, 2))
    assert first == again and first != other
    one, two, now = first.split()
    assert one != two and now.startswith(b"9466848")  # the year 2000


@pytest.mark.parametrize("code, error", [
    ("const f = () => { throw new Error('here') }; f()", "Error: here\n    at f (<code>:1"),
    ("await 0; throw new Error('here')", "Error: here\n    at <eval> (<code>:1"),
    ("setTimeout(() => { throw Error('here') }, 5)", "Error: here\n    at <anonymous> (<code>:1"),
    ("const f = () => f() + 1; f()", "InternalError: stack overflow\n    at f (<code>:1"),
    ("import './absent.js'", "could not load module filename 'absent.js'"),
    ("await new Promise(() => {})", "awaits a promise that nothing will settle"),
    ("const", "SyntaxError"),
])
def test_an_error_that_nothing_catches_ends_a_script(run, code, error):
    done = run("--", "-e", f"{code}\n; setTimeout(() => print('went on'), 1000)")
    assert (done.returncode, done.stdout) == (1, b""), done
    assert error in done.stderr.decode() and b"exited with code 1" in done.stderr


def test_a_rejection_may_be_handled_late_but_must_be(run):
    done = run("--", "-e", "Promise.reject(new Error('here')); print('went on')")
    assert (done.returncode, done.stdout) == (1, b"went on\n")
    assert b"Error: here\n    at <eval> (<code>:1" in done.stderr
    done = run("--", "-e", "const late = Promise.reject(1); setTimeout(() => late.catch(print))")
    assert (done.returncode, done.stdout) == (0, b"1\n"), done


def test_a_script_chooses_its_exit_code(run):
    done = run("--", "-e", "print('all'); std.exit(7)")
    assert b"exited with code 7" in done.stderr


def test_a_script_may_come_as_the_input(run):
    assert run("-", "a", "b", stdin=b"print(scriptArgs)").stdout == b"-,a,b\n"
    assert run(stdin=b"import 'std'; print(await 42)").stdout == b"42\n"


def test_what_cannot_run_is_named(run):
    assert b"js: absent.js: No such file" in run("absent.js").stderr
    assert b"usage: js FILE" in run("--", "--module", "fit.js").stderr
