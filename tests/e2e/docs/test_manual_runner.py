# SPDX-License-Identifier: Apache-2.0
"""The runner of the manual's examples notices what a reader would notice."""

import pytest

from manual import pages
from manual.shell import Shell


def run(source, **options):
    with Shell(**options) as shell:
        for block in pages.parse(source, "page.md"):
            shell.run_block(block)
        shell.interrupt()


def test_blocks_have_their_line_marker_and_output():
    first, second = pages.parse("Text\n<!-- file: a.toml -->\n```toml\na = 1\n```\n"
                                "1. A step\n   ```sh\n   ls\n   ```\n"
                                "<!-- output -->\n```text\na.toml\n```\n", "page.md")
    assert (str(first), first.marker, first.argument) == ("page.md:3", "file", "a.toml")
    assert (second.language, second.text, second.output.text) == ("sh", "ls\n", "a.toml\n")


@pytest.mark.parametrize("marker", ["skip", "not run", "not run: ", "output"])
def test_a_wrong_marker_is_refused(marker):
    with pytest.raises(ValueError, match=r"page\.md:2"):
        pages.parse(f"<!-- {marker} -->\n```sh\ntrue\n```\n", "page.md")


@pytest.mark.parametrize(("shown", "real", "equal"), [
    ("100 the\n…", "   100  the\n 69 or\n 67 of\n", True),
    ("100 the", "101 the", False),
    ("100 the", "100 the\n69 or", False),
    ("a\nb", "a b", False),
    ("OK", "vcp: running: n1 is still compiling\n\x1b[32mOK\x1b[0m", True),
    ("OK", "vcp: checking: the coordinator first verifies other tasks\nOK", True),
    ("OK", "vcp: repairing: 56 repairs are unfinished\nOK", True),
    ("OK", "vcp: trap: unreachable\nOK", False),
    ("019c13f0-7a52-7000-8f4e-2d6a51b0c9e1", "01a20f77-0000-7000-8000-000000000000", True),
    ("019c13f0-7a52-7000-8f4e-2d6a51b0c9e1", "none", False),
    ("at 2026-01-31T09:30:00.250Z", "at 2030-02-01T00:00:00.000Z", True),
    ("took 4 min 10 s", "took 3 ms", True),
    ("took 4 min 10 s", "took 2026-01-31T09:30:00.250Z", False),
    ("id: 41\nevent: task", "id: 7\nevent: task", True),
])
def test_output_is_compared_exactly_but_for_what_varies(shown, real, equal):
    assert pages.matches(shown, real) == equal


def test_json_may_be_broken_into_lines():
    assert pages.matches('{"a":1,…,\n "time_ms":0.52}', '{"a":1,"b":2,"time_ms":3}', "json")


def test_state_carries_over_and_a_prefix_is_used(tmp_path):
    run("<!-- file: in/a.txt -->\n```text\nit's HOST\n```\n```sh\ncd in\nname=a.txt\n```\n"
        '```console\n$ cat \\\n  "$name"\nit\'s here\n$ echo $WHERE\ninside\n```\n',
        prefix=["env", "WHERE=inside"], cwd=tmp_path, replacements={"HOST": "here"})


@pytest.mark.parametrize("script", ["false\ntrue", "false | cat", "export A=$(false)",
                                    "echo $(false) >/dev/null", "(false; true)", "false && true",
                                    "false && true\ntrue"])
def test_any_failing_command_fails_the_block(script):
    with pytest.raises(AssertionError, match=r"page\.md:1: a command exited with 1"):
        run(f"```sh\n{script}\n```\n")


def test_an_http_error_fails_unless_the_page_shows_it(server):
    block = f"```sh\ncurl {server.url}/api/v1/tasks\n```\n"
    with pytest.raises(AssertionError, match="exited with 22"):
        run(block)
    run(f'<!-- fails -->\n{block}<!-- output -->\n```json\n{{"type":…"status":401,…}}\n```\n')


@pytest.mark.parametrize(("source", "message"), [
    ("```console\n$ echo 1\n2\n```\n", "the page shows"),
    ("<!-- fails -->\n```console\n$ echo 1\n1\n```\n", "no command failed"),
    ("```yaml\na: 1\n```\n", "neither run nor marked"),
])
def test_a_page_that_is_wrong_fails(source, message):
    with pytest.raises(AssertionError, match=message):
        run(source)


def test_a_block_must_end():
    with Shell() as shell:
        shell.timeout = 0.1
        with pytest.raises(AssertionError, match="did not end"):
            shell.run("sleep 1000")


def test_a_block_that_keeps_running_is_checked_and_stopped():
    run("<!-- keeps running -->\n```console\n$ echo ready; sleep 1000\nready\n```\n")
