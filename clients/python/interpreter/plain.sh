# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2086,SC2154
# Builds the interpreters that have only the standard library. ./build sources this file.

link_plain311() {
  freeze "$target"
  $cc -O2 -s "--embed-dir=$target" "$here/main.c" "${cpython[@]}" -Wl,-z,stack-size=4194304 \
    -o "$target/linked.wasm"
  take_snapshot "$target/linked.wasm"
}

link_plain313() {
  freeze "$target"
  $cc -O2 -fno-builtin -mbulk-memory -mbulk-memory-opt -c "$here/with_numpy/memory.c" -o "$target/memory.o"
  $cc -O2 -DNDEBUG -s "$here/main.c" "$target/memory.o" "${cpython[@]}" \
    -Wl,-z,stack-size=8388608,--compress-relocations,--fatal-warnings -o "$target/linked.wasm"
  take_snapshot "$target"/{linked.wasm,frozen.bin}
}

build_plain() {
  build_python
  once "$module" "link_plain${version/./}" "${python_inputs[@]}"
}
