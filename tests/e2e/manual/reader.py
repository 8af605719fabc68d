# SPDX-License-Identifier: Apache-2.0
"""A reader of the manual who has run scripts/quickstart and follows a page in another terminal."""

import os
import shutil
import sys
from pathlib import Path

from harness import zk
from harness.programs import SHARING

from . import pages
from .pages import ROOT
from .shell import Shell

END_OF_BLOCK = "\x1e"


class Reader:
    """A scratch checkout and a home directory, with the variables that the quickstart prints.

    A test puts into `checkout` the files that a page says its reader has, and calls `follow`.
    """

    def __init__(self, programs, daemon, start_node, directory):
        start_node(daemon, node_id="quickstart", args=SHARING)
        self.checkout = directory / "ambient-vcp"
        self.home = directory / "home"
        self.home.mkdir()
        _make_checkout(self.checkout, programs.bin_dir.parent)
        self.replacements = {}
        self.env = {name: value for name, value in programs.environment().items()
                    if not name.startswith(("XDG_", "PYTHON", "PIP_"))}
        self.env |= {"HOME": str(self.home), "VCP_SERVER": daemon.url,
                     "VCP_TOKEN_FILE": str(daemon.token_file())}
        # `python3` is the interpreter of the tests, which has the packages that the client needs.
        self.add_to_path(Path(sys.executable).parent)
        self.add_to_path(programs.bin_dir)

    def add_to_path(self, directory):
        self.env["PATH"] = f"{directory}{os.pathsep}{self.env['PATH']}"

    def has(self, name, content):
        """Gives the reader a file: text, bytes, or a copy of a path."""
        path = self.checkout / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if isinstance(content, Path):
            content = content.read_bytes()
        path.write_bytes(content.encode() if isinstance(content, str) else content)

    def has_circuit(self):
        """Gives the reader what circom and snarkjs made of a circuit that multiplies a and b."""
        for name, source in {"circuit.r1cs": "product.r1cs", "circuit.zkey": "product.zkey",
                             "circuit_js/circuit.wasm": "product.wasm",
                             "verification_key.json": "verification_key.json"}.items():
            self.has(name, zk.file("product", source))

    def has_python_package(self):
        """Stands in for `pip install ./clients/python` on pages that only mention it."""
        self.env["PYTHONPATH"] = str(self.checkout / "clients/python/src")

    def compares_calls(self):
        """Adds the option `compare` to all Python examples. It does not change what they submit,
        and a false alarm or a warning would change what they print."""
        self.replacements |= {"Mesh()": "Mesh(compare=5)", "Pool()": "Pool(compare=5)",
                              'backend="vcp"': 'backend="vcp", compare=5'}

    def follow(self, page, after_block=None, **shell_options):
        """Runs a page. `after_block` does for each block what the page says only in words.

        The Python blocks run as one script, after the shell blocks that install what it needs.
        """
        blocks = pages.blocks(page)
        python = [block for block in blocks if block.language == "python" and not block.marker]
        with Shell(cwd=self.checkout, env=self.env, replacements=self.replacements,
                   **shell_options) as shell:
            for block in blocks:
                if block not in python:
                    shell.run_block(block)
                if after_block:
                    after_block(block)
            if python:
                _run_python(shell, python)
            shell.interrupt()


def _make_checkout(checkout, build):
    """Copies what examples may change or commit, and links to the rest."""
    (checkout / "build").mkdir(parents=True)
    (checkout / "build/release").symlink_to(build)
    shutil.copytree(ROOT / "clients", checkout / "clients",
                    ignore=shutil.ignore_patterns("python*.wasm*", "__pycache__", ".*"))
    for name in ("CMakeLists.txt", "LICENSE", "README.md"):
        shutil.copy(ROOT / name, checkout)
    for name in ("cmake", "docs", "examples", "include", "src"):
        (checkout / name).symlink_to(ROOT / name)


def _run_python(shell, blocks):
    """Runs the blocks in a script whose line numbers, and so its tracebacks, are the page's."""
    lines = []
    for block in blocks:
        lines += [""] * (block.line - len(lines))
        lines += [*shell.adapt(block.text).splitlines(), f"print(end={END_OF_BLOCK!r})"]
    shell.write("page.py", "\n".join(lines) + "\n")
    *outputs, at_exit = shell.run("python3 -u page.py", blocks[0].page).split(END_OF_BLOCK)
    for block, printed in zip(blocks, outputs, strict=True):
        pages.check_output(block, printed)
    assert not at_exit, f"{blocks[0].page}: at its exit, the script printed\n{at_exit}"
