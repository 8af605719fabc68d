#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: pkg-config.sh PKG_CONFIG [ARGUMENT...]
# Notes the libraries that only a native build would find, since a project may go on without them.

"$@" && exit
status=$?
if [ -d "${VCP_BUILD_NOTES:-}" ] && env -u PKG_CONFIG_LIBDIR "$@" >/dev/null 2>&1; then
  shift
  printf '%s\0' "$@" >>"$VCP_BUILD_NOTES/libraries"
fi
exit $status
