# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Runs the steps of a build in the directory $work, and fetches from PyPI. ./build sources this file.

# once NAME FUNCTION [FILE...]: runs a step unless it has already succeeded with the same code and
# files. Shows the end of its log if it fails.
once() {
  local record=$work/steps/$1 recipe
  recipe=$({ declare -f "$2" && cat /dev/null "${@:3}"; } | sha256sum)
  [ "$(cat "$record" 2>/dev/null)" != "$recipe" ] || return 0
  say "Building $1" >&2
  mkdir -p "$work/steps" && rm -f "$record"
  # In the background, because a function that is part of a condition ignores errors.
  "$2" >"$record.log" 2>&1 &
  if ! wait $!; then
    tail -n 30 "$record.log" >&2
    die "building $1 failed; the whole log is $record.log"
  fi
  echo "$recipe" >"$record"
}

make_environment() {
  "$python" -m venv --clear environment
}

# from_pypi COMMAND REQUIREMENTS [OPTION...]: runs pip for packages that are pinned by their hashes.
from_pypi() {
  environment/bin/pip "$1" --disable-pip-version-check --no-deps --require-hashes --requirement "${@:2}"
}
