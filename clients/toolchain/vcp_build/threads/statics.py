# SPDX-License-Identifier: Apache-2.0
"""Makes threads wait while another initialises a function's static variable, as C++ promises.

clang writes that guard only for a machine with shared memory, so its front end is told of one.
"""

import re

FEATURES = ["atomics", "bulk-memory"]
MACROS = ["__wasm_atomics__", "__wasm_bulk_memory__", "__STDCPP_THREADS__"]
OPTIONS = [
    word for one in FEATURES for word in ("-Xclang", "-target-feature", "-Xclang", f"+{one}")
]
OPTIONS += ["-Wno-builtin-macro-redefined", *(f"-U{one}" for one in MACROS)]
ATTRIBUTES = re.compile(r"^attributes .*\+atomics.*", re.M)
ADDED = re.compile(rf"\+(?={'|'.join(FEATURES)})")


def remove_features(module: str) -> str:
    return ATTRIBUTES.sub(lambda line: ADDED.sub("-", line[0]), module)
