# SPDX-License-Identifier: Apache-2.0
"""What ../linker.py adds to wasm-ld: shared libraries, and calls of another type."""
