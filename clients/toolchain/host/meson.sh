#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: meson.sh MESON [ARGUMENT...]
# Adds the cross file to Meson's setup, since no variable can name one. Without that file, a project
# would choose its assembly for x86.

# In a cross build, Meson does not look for these by itself.
export FC="${FC:-gfortran}" PKG_CONFIG="${PKG_CONFIG:-pkg-config}"

# Meson runs setup unless it is given another command.
case ${2:-} in
  compile | configure | devenv | dist | env2mfile | fmt | format | help | init | install | \
    introspect | reprotest | rewrite | runpython | subprojects | test | unstable-* | wrap | --internal)
    exec "$@"
    ;;
esac
exec "$@" --cross-file "${0%/*}/meson.ini"
