# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Fetches Debian's packages and sources for scripts/release, and unpacks them in the cache. apt has a
# state of its own here, so it needs no root and the system never learns of arm64. It checks every
# download against the archive's signature. To be sourced after scripts/lib.sh.

work=$cache/release

private_apt() {
  apt-get -qq -o Acquire::Retries=3 -o APT::Architectures::=arm64 -o APT::Sandbox::User="$(id -un)" \
    -o Dir::State="$work/apt" -o Dir::State::status=/dev/null -o Dir::Cache="$work/apt" \
    -o Dir::Cache::pkgcache=pkgcache.bin -o Dir::Cache::srcpkgcache=srcpkgcache.bin \
    -o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts="$work/apt/sources" "$@"
}

# Reads the lists of Debian 12 and its security updates from the mirrors that the system uses.
update_lists() {
  local suite mirror
  mkdir -p "$work"/apt/{sources,lists/partial,archives/partial}
  for suite in bookworm bookworm-security; do
    # shellcheck disable=SC2016 # apt expands the field
    mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $suite" | sed -n 1p)
    [ -n "$mirror" ] || die "the system's package sources lack $suite; add it"
    printf '%s\n' 'Types: deb deb-src' "URIs: $mirror" "Suites: $suite" 'Components: main' \
      'Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg' >"$work/apt/sources/$suite.sources"
  done
  private_apt update --error-on=any
}

# Prints a short hash of standard input, to name a directory after everything that went into it.
key() {
  sha256sum | cut -c 1-16
}

# identify download|source PACKAGE...: prints the file names and hashes of the newest versions.
identify() {
  (cd "$work/apt/sources" && private_apt --print-uris "$@") | cut -d ' ' -f 2- | sort
}

unpack_into() {
  local directory=$1 file link
  mkdir -p "$directory/downloads"
  (cd "$directory/downloads" && private_apt download "${@:2}")
  for file in "$directory"/downloads/*.deb; do dpkg-deb --extract "$file" "$directory"; done
  rm -r "$directory/downloads"
  # Absolute links would lead out to the system's own files.
  find "$directory" -type l -lname '/*' | while read -r link; do
    ln -sfn "$directory$(readlink "$link")" "$link"
  done
}

# unpack VARIABLE PACKAGE...: unpacks the packages, without their dependencies, into one directory,
# and sets the variable to its path.
unpack() {
  local directory
  directory=$work/$1-$(identify download "${@:2}" | key)
  once "$directory" unpack_into "$directory" "${@:2}"
  printf -v "$1" %s "$directory"
}

# download_source PACKAGE: downloads a source package, and sets $description to its .dsc file.
download_source() {
  local wanted=$1
  mkdir -p "$work/sources"
  if ! (cd "$work/sources" && private_apt source --download-only "$wanted"); then
    say "WARNING: the mirror lacks the newest sources of $1; taking those of the last point release"
    wanted=$1/bookworm
    (cd "$work/sources" && private_apt source --download-only "$wanted")
  fi
  # shellcheck disable=SC2034 # libraries.sh reads it
  description=$work/sources/$(identify source "$wanted" | grep -o '^[^ ]*\.dsc')
}

# once DIRECTORY COMMAND...: like install_once, but `set -e` holds inside the command.
once() {
  [ ! -e "$1/installed" ] || return 0
  rm -rf "$1"
  "${@:2}"
  touch "$1/installed"
}

# logged COMMAND...: runs the command in a subshell, and shows its output only if it fails.
logged() {
  local log=$work/last-command.log status
  set +e # On the left of `||`, the subshell would ignore `set -e`.
  (set -e && "$@") >"$log" 2>&1
  status=$?
  set -e
  [ $status != 0 ] || return 0
  tail -n 40 "$log" >&2
  die "failed: $*; the whole output is in $log"
}
