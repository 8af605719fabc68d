# SPDX-License-Identifier: Apache-2.0
"""The real parts of scripts/test run again after a change to what they use, and not otherwise."""

import os
import re
import shutil
import sys
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import pytest

from harness.tools import interpreters
from harness.tools.packages import succeed

ROOT = Path(__file__).resolve().parents[3]
PACKAGE = "clients/python/src/ambient_vcp"

REQUIRED = "sources site build quick api.*"
WHOLE_TREE = "sources site build quick *.manual package release.build release.files"
PACKAGE_SUITES = "science.numpy science.pandas scipy.scipy-* scipy.sklearn-*"
VCP_BUILD = """vcp-build.comparisons vcp-build.threads comparisons.* libraries.*
    programs.comparisons tools.comparisons"""
MODELS = """inference.* models.generation models.images models.operators models.speech
    models.tensors models.text"""
CPP = "asan.build asan.units-* tsan.build tsan.units tidy.* fuzz"
SANDBOX = f"{PACKAGE_SUITES} {VCP_BUILD} {MODELS}"


def in_scripts(commands: str, *arguments: object) -> str:
    """Runs commands in a shell that has loaded the real parts."""
    start = f'cd "{ROOT}"; . scripts/lib.sh; . scripts/testing/inputs.sh; fuzz_seconds=60'
    return str(succeed("bash", "-euc", f"{start}; load_parts scripts; {commands}", "-", *arguments))


def for_each_part(expression: str) -> dict[str, list[str]]:
    lines = in_scripts(f'for part in "${{!commands[@]}}"; do echo "$part {expression}"; done')
    return {name: words for name, *words in map(str.split, lines.splitlines())}


def parts(patterns: str) -> set[str]:
    names = for_each_part("")
    found = [{name for name in names if fnmatchcase(name, one)} for one in patterns.split()]
    assert all(found), f"one of these names no part: {patterns}"
    return set().union(*found)


@pytest.fixture(scope="module")
def files() -> list[str]:
    return in_scripts("sources .").splitlines()


@pytest.fixture
def assert_read(tmp_path: Path) -> Callable[[str, set[str]], None]:
    def check(patterns: str, names: set[str]) -> None:
        (tmp_path / "names").write_text("".join(f"{name}\n" for name in names))
        each = 'for part in "${@:2}"; do filter_inputs unread $part "$1" | sed "s/^/$part: /"; done'
        assert names
        assert in_scripts(each, tmp_path / "names", *parts(patterns)) == ""

    return check


# --- What a change costs


@pytest.fixture(scope="module")
def checkout(files: list[str], tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Returns a repository whose only commit has the present files."""
    copy = tmp_path_factory.mktemp("checkout")
    for name in files:
        (copy / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, copy / name, follow_symlinks=False)
    identity = "-c user.name=test -c user.email=test@test.invalid -c commit.gpgSign=false"
    succeed("sh", "-ec", f"git init -q; git add -A; git {identity} commit -qnm all", cwd=copy)
    return copy


@pytest.fixture
def after_changing(checkout: Path, tmp_path: Path) -> Iterator[Callable[..., set[str]]]:
    def listed(*patterns: str) -> set[str]:
        for pattern in patterns:
            assert (changed := [path for path in checkout.glob(pattern) if path.is_file()]), pattern
            for path in changed:
                path.write_bytes(path.read_bytes() + b"\n")
        table = succeed(checkout / "scripts/test", "--long", "--since", "HEAD", "--list",
                        env=os.environ | {"XDG_CACHE_HOME": str(tmp_path)})
        return {line.split()[0] for line in table.splitlines()[1:-1]}

    yield listed
    succeed("git", "checkout", "--quiet", ".", cwd=checkout)


def test_a_page_concerns_only_the_readers_of_the_manual(after_changing: Any) -> None:
    assert after_changing("docs/concepts.md", "docs/guides/scipy.md") == parts(
        f"{WHOLE_TREE} scipy.guide")


def test_the_site_concerns_only_the_readers_of_the_whole_tree(after_changing: Any) -> None:
    assert after_changing("scripts/manual", "deploy/manual_site/*", "deploy/reference_pages.py",
                          "tests/e2e/docs/site_suite.py") == parts(WHOLE_TREE)


def test_suppressions_concern_only_the_thread_sanitizer(after_changing: Any) -> None:
    assert after_changing("scripts/tsan.suppressions") == parts(
        f"{WHOLE_TREE} tsan.units tsan.lifetimes tsan-api.*")


def test_the_server_and_other_commands_do_not_concern_the_sandbox(after_changing: Any) -> None:
    listed = after_changing(
        "src/scheduler/**/*", "include/vcp/scheduler/*", "src/server/**/*", "src/cli/exec/*",
        "src/cli/commands/[!cr]*", "src/cli/commands/*/*", "src/node/leases/prefetch.cpp",
        "tests/scheduler/**/*", "tests/e2e/tasks/*")
    assert not listed & parts(SANDBOX)
    assert listed >= parts(f"{REQUIRED} {CPP} slow.* pgo.* asan-api.* models.mesh programs.mesh")


def test_the_python_client_concerns_neither_sandbox_nor_cpp(after_changing: Any) -> None:
    listed = after_changing(f"{PACKAGE}/__init__.py", f"{PACKAGE}/functions/**/*",
                            f"{PACKAGE}/sets/*", f"{PACKAGE}/tasks/*.py")
    assert not listed & parts(f"{SANDBOX} {CPP}")
    assert listed >= parts(f"{REQUIRED} slow.* wheels.* learning.* scipy.mesh models.clients")


def test_the_toolchain_concerns_only_its_own_comparisons(after_changing: Any) -> None:
    listed = after_changing("clients/toolchain/**/*.c", "clients/toolchain/vcp_build/*.py")
    assert not listed & parts(f"{PACKAGE_SUITES} {MODELS} {CPP}")
    assert listed >= parts(f"{VCP_BUILD} vcp-build.* workflows release.*")


def test_neither_a_version_nor_the_runner_concerns_the_sandbox(after_changing: Any) -> None:
    listed = after_changing("clients/python/pyproject.toml", "deploy/debian/changelog",
                            "deploy/helm/*/*.yaml", "scripts/test", "scripts/steps.sh")
    assert not listed & parts(SANDBOX)


def test_the_sandbox_concerns_everything(after_changing: Any) -> None:
    assert after_changing("src/lib/wasm/rewrite/*.cpp") == parts("*")


# --- The claims of unread.sh


def ninja_sources(build: Path, *targets: str) -> set[str]:
    """Returns the project's files from which Ninja has built the targets."""
    ninja = ["ninja", "-n", "-C", build, "-t"]
    names = set(succeed(*ninja, "inputs", *targets).splitlines())
    for entry in succeed(*ninja, "deps").split("\n\n"):
        output, *headers = entry.split("\n")
        if output.partition(":")[0] in names:
            names.update(map(str.strip, headers))
    # Public headers are included through links in the build.
    paths = {(build / name).resolve() for name in names if not name.startswith("/usr/")}
    return {str(path.relative_to(ROOT)) for path in paths
            if path.is_relative_to(ROOT) and not path.is_relative_to(build)}


def used_by(start: set[str], candidates: set[str]) -> set[str]:
    """Follows includes, and goes from each header to the sources of its name in its module.

    Ninja cannot tell one command's files from another's, because they are compiled as one.
    """
    found, pending = set(start), list(map(Path, start))
    while pending:
        file = pending.pop()
        near = {str(folder / name) for folder in (*file.parents, Path("include"))
                for name in re.findall(r'#include "(.*)"', (ROOT / file).read_text())}
        near.add(str(file.with_suffix(".cpp")))
        if file.is_relative_to("include"):
            source = re.compile(rf"src/(lib/)?{file.parts[2]}/(.*/)?{file.stem}\.cpp")
            near.update(filter(source.fullmatch, candidates))
        pending += map(Path, near & candidates - found)
        found |= near & candidates
    return found


def test_the_sandbox_and_vcp_run_are_inputs(programs: Any, assert_read: Any) -> None:
    build = programs.bin_dir.parent
    whole = ninja_sources(build, "vcp_wasm", "vcp_model", "vcp_bundler_files", "vcp_shared_files")
    assert {"include/vcp/wasm/engine.hpp", f"{PACKAGE}/base/shared_lists.json"} <= whole
    # main.cpp includes all commands, so only its other headers are followed.
    others = {name for name in ninja_sources(build, "vcp")
              if not re.fullmatch(r"src/cli/commands/(completion|help)\.hpp", name)}
    run = used_by({"src/cli/main.cpp", "src/cli/commands/run.cpp"}, others)
    assert {"src/node/run/wasm_execute.cpp", "src/cli/tasks/local/saved_run.cpp"} <= run
    assert_read(f"{SANDBOX} toolchain vcp-build.* scipy.pins", whole | run)


def test_the_sandbox_of_tabs_is_an_input(files: list[str], assert_read: Any) -> None:
    folders = ("src/lib/base/", "src/lib/wasm/", "web/tab/")
    assert_read("inference.tiny models.operators", {it for it in files if it.startswith(folders)})


def test_what_the_programs_are_built_from_is_an_input(programs: Any, assert_read: Any) -> None:
    build = programs.bin_dir.parent
    built = ninja_sources(build, "vcpd", "vcp", "vcp-node", "vcp-load", "examples")
    assert {"web/page.js", "deploy/install.sh"} <= built
    builds = "toolchain vcp-build.projects vcp-build.recipes"
    others = parts("*") - parts(f"{SANDBOX} {builds} scipy.pins")
    assert_read(" ".join(others), built)
    assert_read(f"{CPP} compile conda.* suites.core", ninja_sources(build, "unit_tests"))


def test_the_interpreters_and_their_runner_are_inputs(files: list[str], assert_read: Any) -> None:
    builder = ROOT / "clients/python/interpreter"
    paths = [path for pattern in interpreters.SKLEARN_INPUTS for path in builder.glob(pattern)]
    imports = """import sys, package_suite
print(*(getattr(module, "__file__", "") for module in sys.modules.values()), sep="\\n")"""
    paths += succeed(sys.executable, "-Bc", imports, cwd=ROOT / "tests/e2e/interpreter").split("\n")
    used = {os.path.relpath(path, ROOT) for path in paths if path} & set(files)
    assert {f"{PACKAGE}/guest.py", f"{PACKAGE}/calls/runtime.py"} <= used
    assert "tests/e2e/harness/tools/packages.py" in used
    assert_read(PACKAGE_SUITES, used | {"scripts/lib.sh", "scripts/wasi.sh"})
    for name in filter(re.compile("tests/e2e/interpreter/.*_failures.txt").fullmatch, files):
        package = Path(name).name.partition("_")[0]
        assert_read(PACKAGE_SUITES if package == "sandbox" else f"*.{package}*", {name})


def test_vcp_build_reads_what_it_borrows(files: list[str], assert_read: Any) -> None:
    own = [name for name in files if name.startswith(("clients/toolchain/", "clients/c/"))]
    borrowed = {"scripts/wasi.sh", "clients/python/interpreter/steps.sh"}
    assert_read(VCP_BUILD, borrowed | {os.path.relpath((ROOT / it).resolve(), ROOT) for it in own})


def test_every_rule_names_something_that_exists(files: list[str]) -> None:
    """An exception for a file that has moved would leave the file out."""
    tools = succeed(ROOT / "scripts/install-dependencies", "--list").split()
    tools += "go java node".split()
    known = {*files, *(f"@tool/{tool}" for tool in tools), "*.cpp", "*.hpp"}
    known |= {f"{folder}/" for name in files for folder in Path(name).parents}
    lists = for_each_part("${rules_of[$part]}").values()
    rules = {rule.lstrip("!") for each in lists for rule in each}
    assert {rule for rule in rules - known if not rule.startswith(("@cpu/", "@setting/"))} == set()


# --- The parts as a whole


def test_only_builds_take_over_twenty_minutes() -> None:
    minutes = for_each_part("${usual_minutes[$part]}")
    assert {name for name, [usual] in minutes.items() if int(usual) > 20} <= parts("*.build")


def test_every_suite_that_ctest_leaves_out_belongs_to_a_part() -> None:
    tests = ROOT / "tests/e2e"
    long = re.findall(r"^set\(long ([^)]*)\)", (tests / "CMakeLists.txt").read_text(), re.M)[0]
    patterns = ["**/*_suite.py", *(f"*/test_{subject}.py" for subject in long.split())]
    suites = {str(path.relative_to(tests)) for pattern in patterns for path in tests.glob(pattern)}
    named = {word for words in for_each_part("${commands[$part]}").values() for word in words}
    assert suites - named == {"interpreter/package_suite.py"}


def test_every_step_belongs_to_the_long_run() -> None:
    steps = {step for [step] in for_each_part("${step_of[$part]}").values()}
    assert sorted(in_scripts('echo "${long_steps[@]}"').split()) == sorted(steps)
