# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Compiles the programs of a release in build/portable-ARCHITECTURE. To be sourced after libraries.sh.

oldest_glibc=2.34 # RHEL 9 has this version, and Ubuntu 22.04 the next.

# build_programs ARCHITECTURE PROGRAM...: builds the programs and copies them to $dist.
build_programs() {
  local architecture=$1 directory=$root/build/portable-$1 options=() program
  shift
  gather_libraries "$architecture" "$directory/libraries"
  if [ "$architecture" = arm64 ]; then
    logged rustup target add aarch64-unknown-linux-gnu
    options=(-DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64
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
