#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: pkg-config.sh PKG_CONFIG [ARGUMENT...]
# Notes the libraries that are missing, and those among them that a native build would find, since a
# project may go on without them.

"$@" && exit
status=$?
if [ -d "${VCP_BUILD_NOTES:-}" ]; then
  program=$1
  shift
  printf '%s\0' "$@" >>"$VCP_BUILD_NOTES/wanted"
  if env -u PKG_CONFIG_LIBDIR "$program" "$@" >/dev/null 2>&1; then
    printf '%s\0' "$@" >>"$VCP_BUILD_NOTES/libraries"
  fi
fi
exit $status
