# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Adds the WebAssembly modules of a release to $dist. To be sourced after debian.sh.

# scripts/quickstart --from unpacks these, because the manual uses them.
add_examples() (
  logged ninja -C "$root/build/portable-amd64" examples
  cd "$root/build/portable-amd64/examples" || exit
  tar --create --gzip --file "$dist/vcp-examples.tar.gz" --owner=0 --group=0 --numeric-owner \
    --mode=644 -- *.wasm *.wat *.py *.csv
)

add_inference_program() {
  say 'Building the inference program'
  logged "$root/clients/inference/build" "$dist"
  chmod -x "$dist/infer.wasm"
}

add_interpreters() {
  local option
  local lists=$root/clients/python/src/ambient_vcp/base/shared_lists.json
  local -a options
  mapfile -t options < <(grep -oP '"build_option": "\K[^"]+' "$lists")
  for option in '' "${options[@]}"; do
    say "Building the Python interpreter $option"
    # This also fails if the module lacks the hash that the package expects.
    logged "$root/clients/python/interpreter/build" ${option:+"$option"}
  done
  cp "$root"/clients/python/src/ambient_vcp/python*.wasm "$dist"
  say 'Building QuickJS'
  logged "$root/examples/javascript/build" "$cache/javascript"
  cp "$cache/javascript/js.wasm" "$dist"
}
