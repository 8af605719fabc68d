# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Compiles modules ahead of time, so that the programs of a release need not. To be sourced after
# debian.sh.

# add_machine_code ARCHITECTURE MODULE...: writes the code to $scratch/ARCHITECTURE/vcp-machine-code
# for the packages, and as an archive to $dist.
add_machine_code() {
  local architecture=$1 vcp=("$dist/vcp-linux-$1") module
  shift
  # Wasmtime compiles only for the architecture that it runs on.
  if [ "$architecture" = arm64 ] && ! "${vcp[@]}" --version &>/dev/null; then
    vcp=("$root/deploy/release/emulate-arm64" "${vcp[@]}")
    if ! "${vcp[@]}" --version >/dev/null; then
      say 'WARNING: this release will lack machine code for arm64, which needs qemu-user-binfmt'
      return
    fi
  fi
  [ "$(ulimit -v)" = unlimited ] || die 'machine code made under ulimit -v would not suit most nodes'
  say "Compiling machine code for $architecture"
  for module in "$@"; do
    logged "${vcp[@]}" modules compile "$module" --out "$scratch/$architecture/vcp-machine-code"
  done
  tar --create --gzip --file "$dist/vcp-machine-code-$architecture.tar.gz" --sort=name \
    --owner=0 --group=0 --numeric-owner --directory "$scratch/$architecture" vcp-machine-code
}

# copy_machine_code ARCHITECTURE PREFIX PACKAGE: replaces the code that a package has below PREFIX.
copy_machine_code() {
  local from=$scratch/$1/vcp-machine-code to=$2/lib/$3/machine-code
  rm -rf "$to"
  [ ! -d "$from" ] || install -D --mode=644 --target-directory="$to" "$from"/*
}
