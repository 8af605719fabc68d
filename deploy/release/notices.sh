# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Writes NOTICES.txt, with the licences of what the files in $dist contain. To be sourced after
# libraries.sh.

# crate_notices FOLDER TARGET...: prints the licences of the crates that the one in FOLDER links.
crate_notices() (
  local name version licence folders file hash targets=("${@:2}")
  local -A first_with_text
  shopt -s nullglob nocaseglob
  cd "$1" || exit
  echo 'This contains the standard library of Rust (MIT OR Apache-2.0) and the crates below, all'
  echo 'unchanged. Their sources are at https://crates.io under these names and versions.'
  # Our own crates have their path in parentheses.
  PATH=$HOME/.cargo/bin:$PATH cargo tree --quiet --locked "${targets[@]/#/--target=}" --no-dedupe \
    --edges normal,no-proc-macro --prefix none --format '{p} {l}' | grep -v -e ' (/' -e '^$' |
    sort --unique | while read -r name version licence; do
    printf '\n-------- %s %s: %s\n' "$name" "$version" "$licence"
    folders=("${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"$name-${version#v}")
    for file in "${folders[0]}"/{licen[cs]e,copying,copyright,notice}*; do
      [ -f "$file" ] || continue
      hash=$(sha256sum <"$file")
      if [ -n "${first_with_text[$hash]:-}" ]; then
        echo "Its ${file##*/} is the same as that of ${first_with_text[$hash]}."
      else
        first_with_text[$hash]=$name
        cat "$file"
      fi
    done
  done
)

print_notices() {
  local interpreters=(python python-numpy)
  echo 'The files of Ambient VCP contain the software below. The sources of the C and C++ libraries in'
  echo 'the programs are in Debian 12, and those of GCC at https://gcc.gnu.org. To link the programs with'
  echo 'other versions, run scripts/release.'
  notice 'Ambient VCP' "$root/deploy/debian/copyright"
  crate_notices "$root/cmake/wasmtime" {x86_64,aarch64}-unknown-linux-gnu | notice Wasmtime -
  cat "$root/build/portable-amd64/libraries/notices"
  [ ! -f "$dist/python.wasm" ] || mapfile -t interpreters < <(basename -s .wasm "$dist"/python*.wasm)
  # This includes the C and C++ libraries for WASI, which the other modules contain too.
  "$root/clients/python/interpreter/notices" "${interpreters[@]}"
  [ ! -f "$dist/js.wasm" ] || notice QuickJS "$cache/javascript/quickjs/LICENSE"
  [ ! -f "$dist/infer.wasm" ] || crate_notices "$root/clients/inference" wasm32-wasip1 | notice infer.wasm -
}

write_notices() {
  local file
  print_notices >"$dist/NOTICES.txt"
  # Debian's copyright files only refer to the common licences, which other systems lack.
  for file in /usr/share/common-licenses/*; do
    if grep -qF "$file" "$dist/NOTICES.txt"; then notice "$file" "$file" >>"$dist/NOTICES.txt"; fi
  done
}
