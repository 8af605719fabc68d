# SPDX-License-Identifier: Apache-2.0
"""Which test runs which page."""

from .pages import ROOT

PAGES = sorted(str(path.relative_to(ROOT)) for path in (ROOT / "docs").rglob("*.md"))


def _in(folder, names):
    return [f"{folder}/{name}.md" for name in names.split()]


# test_manual_slow.py: these need an interpreter, snarkjs, pip or a C++ compiler.
SLOW = ["README.md", "clients/python/README.md", "docs/reference/libraries.md",
        *_in("docs/guides", """checking-rounds circuits federated-learning flower programs proving
                               python record-privacy replaying secure-aggregation statistics
                               webhooks""")]

# real_mesh_suite.py, clients_suite.py, test_real_packages.py and scipy_guide_suite.py: these
# need clang 22, the inference program and its models, packages from PyPI, or large interpreters.
LONG = _in("docs/guides", "existing-programs models python-packages scipy")

# test_manual_operations.py: these need a machine with systemd.
OPERATIONS = _in("docs/operating", "backups coordinator monitoring nodes postgresql")

# test_reference.py compares these with the programs' --help.
GENERATED = _in("docs/reference", "vcp vcp-load vcp-node vcpd")

# Not run: these are for people who change the code, and their commands build, test or measure it.
INTERNALS = [page for page in PAGES if page.startswith("docs/internals/")]

# test_manual.py runs every other page.
QUICK = [page for page in ["SECURITY.md", "examples/README.md", *PAGES]
         if page not in SLOW + LONG + OPERATIONS + GENERATED + INTERNALS]
