# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# What the scripts share: where things are, and how they tell what they do. To be sourced.

unset CDPATH # With it, cd prints the folder.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/ambient-vcp
toolchains=${XDG_DATA_HOME:-$HOME/.local/share}/ambient-vcp/toolchains # install-toolchains fills it.
PATH=$toolchains/bin:$PATH
jobs=$(nproc)
python=$root/scripts/python
# Builds whose bytes are pinned take the same Python on every machine.
debian_python=/usr/bin/python3

# say TEXT: one line, with the minutes and seconds since the script started.
say() {
  printf '[%2d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"
}

# die TEXT: says what is wrong and ends the script.
die() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

# sources PATTERN...: the files of the project that match, one a line.
sources() {
  local file
  git -C "$root" -c safe.directory="$root" ls-files --cached --others --exclude-standard -- "$@" |
    while read -r file; do [ ! -f "$root/$file" ] || printf '%s\n' "$file"; done
}

# install_once DIRECTORY COMMAND...: has the command fill a directory of the cache, unless that was
# done before. The marker is written last, so that an interrupted installation starts over; the lock
# is for checkouts that share the cache.
install_once() (
  mkdir -p "$cache"
  exec 9>"$1.lock"
  flock 9
  [ -e "$1/installed" ] || { rm -rf "$1" && "${@:2}" && touch "$1/installed"; }
)

# build PRESET [TARGET...]: builds the targets of a preset, all if none is named.
build() {
  local preset=$1
  shift
  configure "$preset" && ninja -C "$root/build/$preset" -j "$jobs" "$@"
}

# configure PRESET: configures once; afterwards Ninja does it when a CMake file has changed.
configure() {
  [ -e "$root/build/$1/build.ninja" ] || reconfigure "$1"
}

# reconfigure PRESET [OPTION...]
reconfigure() {
  local options=("${@:2}")
  # After a failed attempt, CMake would keep to the compiler that it found then.
  [ -e "$root/build/$1/build.ninja" ] || options+=(--fresh)
  # Other compilers warn of other things, which should not stop their users.
  is_debian 'bookworm|trixie' || options+=(-DCMAKE_COMPILE_WARNING_AS_ERROR=OFF)
  (cd "$root" && cmake --preset "$1" "${options[@]}")
}

# Prints docker or podman, whichever works first, and fails if neither does.
container_engine() {
  local program
  for program in docker podman; do
    "$program" info >/dev/null 2>&1 && echo "$program" && return
  done
  return 1
}

# is_at_least VERSION COMMAND...: whether the command prints this version or a later one.
is_at_least() {
  local version
  version=$("${@:2}" 2>/dev/null | grep -oE '[0-9]+\.[0-9]+' | sed -n 1p) &&
    printf '%s\n' "$1" "$version" | sort --version-sort --check=quiet
}

# is_debian CODENAMES: whether this is one of these releases, which "|" separates.
is_debian() {
  grep -qsxE "VERSION_CODENAME=($1)" /etc/os-release
}

# programs PRESET PATTERN: the programs of a configured preset whose names match, as targets of build.
programs() {
  ninja -C "$root/build/$1" -t targets all | sed -nE "s,^(bin/($2)): .*,\1,p"
}
