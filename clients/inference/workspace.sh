# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Enters a copy of the sources in the user's cache, where all checkouts share what cargo has built,
# and locks it. To be sourced after scripts/lib.sh.

here=$root/clients/inference
target=wasm32-wasip1
mkdir -p "$cache/inference" && cd "$cache/inference" || exit
exec 9>lock
flock --nonblock 9 || { say 'Waiting for another build of the inference program' >&2 && flock 9; }

if [ ! -d "$(rustc --print target-libdir --target $target 2>/dev/null)" ]; then
  command -v rustup >/dev/null || die "this needs Rust for $target; install it from https://rustup.rs"
  rustup target add $target >&2
fi

# Cargo goes by the dates of files, which are all new in a fresh clone. In this copy, only what has
# really changed gets a new date.
for part in Cargo.lock Cargo.toml fuzz shims src; do
  diff --recursive --brief "$here/$part" $part &>/dev/null || { rm -rf $part && cp -r "$here/$part" .; }
done

# Panic messages name source files, and must not reveal the user's home directory to nodes.
flags=(-Ctarget-feature=+simd128 "--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo")
CARGO_ENCODED_RUSTFLAGS=$(IFS=$'\x1f' && echo "${flags[*]}")
export CARGO_ENCODED_RUSTFLAGS

# run_cargo COMMAND [ARGUMENT...]
run_cargo() {
  cargo "$1" --release --locked --target $target --target-dir target "${@:2}"
}
