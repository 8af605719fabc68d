# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Compiles the programs of a release in build/portable-ARCHITECTURE. To be sourced after libraries.sh.

oldest_glibc=2.34 # RHEL 9 has this version, and Ubuntu 22.04 the next.

# Sets $rustc to a compiler that can build Wasmtime for arm64. Rust's standard library works only
# with the compiler that built it, so both come from Debian, whichever Rust the system has.
unpack_rust() {
  local names rust
  names=$(private_apt --print-uris --no-install-recommends install rustc-web |
    awk '$2 ~ /rust|llvm/ { sub(/_.*/, "", $2); print $2 }')
  # shellcheck disable=SC2086 # a list of names
  unpack rust $names libstd-rust-web-dev:arm64
  rustc=$rust/rustc
  printf '#!/usr/bin/env bash\nLD_LIBRARY_PATH=%q exec %q "$@"\n' \
    "$rust/usr/lib/x86_64-linux-gnu" "$rust/usr/bin/rustc" >"$rustc"
  chmod +x "$rustc"
}

# build_programs ARCHITECTURE PROGRAM...: builds the programs and copies them to $dist.
build_programs() {
  local architecture=$1 directory=$root/build/portable-$1 options=() rustc program
  shift
  gather_libraries "$architecture" "$directory/libraries"
  if [ "$architecture" = arm64 ]; then
    unpack_rust
    options=(-DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 "-DRUSTC_EXECUTABLE=$rustc"
      -DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++)
  fi
  say "Configuring for $architecture"
  logged cmake -S "$root" -B "$directory" --preset release -DBUILD_TESTING=OFF -DVCP_OPTIMISE_ALL=ON \
    "-DCMAKE_PROJECT_INCLUDE=$root/deploy/release/portable.cmake" "${options[@]}"

  say "Building $* for $architecture"
  # Always link again: an updated archive keeps the date of its package, so Ninja would miss it.
  rm -rf "${directory:?}/bin"
  logged ninja -C "$directory" -j "$jobs" "$@"
  for program in "$@"; do cp "$directory/bin/$program" "$dist/$program-linux-$architecture"; done
}

# check_glibc PROGRAM: fails if the program would not start with the oldest glibc.
check_glibc() {
  local newest
  newest=$({ objdump --private-headers "$1" | grep -oP 'GLIBC_\K\S+' && echo $oldest_glibc; } |
    sort --version-sort | tail -n 1)
  [ "$newest" != $oldest_glibc ] || return 0
  objdump --dynamic-syms "$1" | grep -F "GLIBC_$newest" >&2 || true
  die "${1##*/} needs glibc $newest, but must run with $oldest_glibc; see deploy/release/older_glibc.cpp"
}
