# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# Shared functions for building interpreters for WASI. Source this file.

export LC_ALL=C TZ=UTC
ccache=
! command -v ccache >/dev/null || ccache='ccache '
cc="${ccache}clang-19 --target=wasm32-wasi"

# source_of SUITE PACKAGE DIRECTORY [PATTERN...]: unpacks the package's source from that Debian suite,
# or the parts that match, unless the directory exists. apt verifies the signature.
source_of() (
  [ ! -d "$3" ] || return 0
  local apt=$PWD/apt/$1
  local options=(-qq -o "Dir::Etc::sourcelist=$apt/sources.list" -o Dir::Etc::sourceparts=/dev/null
    -o "Dir::State::lists=$apt/lists" -o "Dir::Cache=$apt/cache")
  mkdir -p "$apt"/{lists,cache/archives}/partial
  exec 8>"$apt/lock" && flock 8
  [ ! -d "$3" ] || return 0
  echo "deb-src http://deb.debian.org/debian $1 main" >"$apt/sources.list"
  apt-get "${options[@]}" update
  rm -rf "$apt/download" && mkdir -p "$apt/download/unpacked"
  (cd "$apt/download" && apt-get "${options[@]}" --download-only --tar-only source "$2")
  tar -xf "$apt/download/$2"_*.orig.tar.* -C "$apt/download/unpacked" --strip-components=1 --wildcards "${@:4}"
  mv "$apt/download/unpacked" "$3"
  rm -r "$apt/download"
)
