# SPDX-License-Identifier: Apache-2.0
"""Which test runs which page. A page that is on none of these lists fails test_manual.py."""

# test_manual.py
QUICK = ["README.md", "examples/README.md", "docs/groth16.md", "docs/page.md", "docs/placement.md",
         "docs/proof-formats.md", "docs/rest.md", "docs/security.md", "docs/transparency-log.md",
         "docs/trust.md", "docs/witnesses.md"]

# test_manual_slow.py: these need an interpreter, snarkjs, pip or a C++ compiler.
SLOW = ["clients/python/README.md", "docs/circuits.md", "docs/cli.md", "docs/federated-learning.md",
        "docs/library.md", "docs/proving.md", "docs/python.md", "docs/wasm.md"]

# test_manual_operations.py: these need a machine with systemd.
OPERATIONS = ["docs/node.md", "docs/operations.md", "docs/postgresql.md"]

# Not run: these are for people who change the code, and their commands build, test or measure it.
INTERNALS = ["docs/architecture.md", "docs/clone-profiling.md", "docs/contributing.md",
             "docs/dependencies.md", "docs/http.md", "docs/json.md", "docs/performance.md",
             "docs/simulation.md", "docs/storage.md"]
