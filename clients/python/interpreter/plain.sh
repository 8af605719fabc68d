# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2086,SC2154
# Builds the interpreter that has only the standard library. ./build sources this file.

link_plain() {
  freeze "$target"
  $cc -O2 -s "--embed-dir=$target" "$here/main.c" "${cpython[@]}" -Wl,-z,stack-size=4194304 \
    -o "$target/linked.wasm"
  take_snapshot "$target/linked.wasm"
}

build_plain() {
  build_python
  once python.wasm link_plain "${python_inputs[@]}"
}
