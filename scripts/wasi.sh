# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# Shared functions for building interpreters for WASI. Source this file.

export LC_ALL=C TZ=UTC
cc='clang-19 --target=wasm32-wasi'
! command -v ccache >/dev/null || cc="ccache $cc"

# source_of SUITE PACKAGE DIRECTORY: unpacks the package's source from that Debian suite, unless the
# directory exists. apt verifies the signature.
source_of() {
  [ ! -d "$3" ] || return 0
  mkdir -p apt/lists/partial apt/cache/archives/partial
  echo "deb-src http://deb.debian.org/debian $1 main" >apt/sources.list
  local options=(-qq -o "Dir::Etc::sourcelist=$PWD/apt/sources.list" -o Dir::Etc::sourceparts=/dev/null
    -o "Dir::State::lists=$PWD/apt/lists" -o "Dir::Cache=$PWD/apt/cache")
  apt-get "${options[@]}" update
  apt-get "${options[@]}" --download-only --tar-only source "$2"
  mkdir -p unpack && tar -xf "$2"_*.orig.tar.* -C unpack && mv unpack/* "$3"
}
