# SPDX-License-Identifier: Apache-2.0
"""Which test runs which page. A page that is on none of these lists fails test_manual.py."""


def _in(folder, names):
    return [f"{folder}/{name}.md" for name in names.split()]


# test_manual.py
QUICK = ["SECURITY.md", "examples/README.md", "docs/operating/load-tests.md",
         *_in("docs", "README concepts release-notes tutorial"),
         *_in("docs/guides",
              """checkpoints command-line many-tasks receipts replaying-in-a-browser rest
                 verification web-page"""),
         *_in("docs/operating",
              "browsers clusters installing machine-code security sharing witnesses"),
         *_in("docs/reference",
              """errors exec export-folders limits proof-formats python-checks python-compare
                 python-interpreter python-pools receipts rest sandbox segments threads""")]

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
INTERNALS = _in("docs/internals", """
    aggregation architecture browser checkpoints contributing dependencies groth16 inference
    performance placement python-calls sandbox secure-aggregation storage threads toolchain
    verification""")
