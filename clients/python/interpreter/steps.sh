# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Runs the steps of a build in the directory $work, and fetches from PyPI. ./build sources this file.

# once NAME FUNCTION [FILE...]: runs a step unless it has already succeeded with the same code and
# files. Waits if another build is running it. Shows the end of its log if it fails.
once() (
  local record=$work/steps/$1 recipe
  mkdir -p "$work/steps"
  exec 7>"$record.lock" && flock 7
  recipe=$({ declare -f "$2" && cat /dev/null "${@:3}"; } | sha256sum)
  [ "$(cat "$record" 2>/dev/null)" != "$recipe" ] || return 0
  say "Building $1" >&2
  rm -f "$record"
  # In the background, because a function that is part of a condition ignores errors.
  "$2" >"$record.log" 2>&1 &
  if ! wait $!; then
    tail -n 30 "$record.log" >&2
    die "building $1 failed; the whole log is $record.log"
  fi
  echo "$recipe" >"$record"
)

# edit SCRIPT FILE...: changes foreign files with `sed -E`, and fails if one of them stays the same.
edit() {
  local file before
  for file in "${@:2}"; do
    before=$(cksum <"$file")
    sed -i -E "$1" "$file"
    [ "$(cksum <"$file")" != "$before" ] || die "this edit no longer matches $file: $1"
  done
}

# update FROM TO [KEPT...]: moves a folder's contents to another, as update.py describes.
update() {
  "$debian_python" -B "$here/update.py" "$@"
}

make_environment() {
  "$debian_python" -m venv --clear environment
}

# from_pypi COMMAND REQUIREMENTS [OPTION...]: runs pip for packages that are pinned by their hashes.
from_pypi() {
  environment/bin/pip "$1" --disable-pip-version-check --no-deps --require-hashes --requirement "${@:2}"
}
