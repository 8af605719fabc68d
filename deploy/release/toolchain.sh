# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Packs vcp-build with its libraries. CMake does not install it, because that would have to build them.

# make_toolchain_package VERSION
make_toolchain_package() {
  local from=$root/clients/toolchain tree=$scratch/vcp-build sysroot
  local home=$tree/usr/share/vcp-build doc=$tree/usr/share/doc/vcp-build
  sysroot=$("$from/libraries/build")
  mkdir -p "$tree"/{DEBIAN,usr/bin} "$home/vcp_build" "$doc"
  cp -r "$from"/{vcp-build,host,recipes} "$home"
  tar -C "$from" --dereference --exclude=__pycache__ -c vcp_build | tar -C "$home" -x
  cp -r "$sysroot" "$home/sysroot"
  basename "$sysroot" >"$home/sysroot/version" # The cached libraries of its users depend on this.
  rm -rf "$home"/sysroot/{finished,python/__pycache__}
  ln -s ../share/vcp-build/vcp-build "$tree/usr/bin"
  cp "$root"/docs/{guides/existing-programs,reference/{vcp-build,exec}}.md "$doc"
  cat "$root/LICENSE" "$sysroot"/licenses/* >"$doc/copyright"
  cat >"$tree/DEBIAN/control" <<END
Package: vcp-build
Version: $1
Architecture: all
Section: devel
Priority: optional
Maintainer: The Ambient VCP authors <authors@ambient-vcp.invalid>
Depends: clang-22, lld-22, llvm-22, libclang-rt-22-dev-wasm64, python3 (>= 3.11)
Recommends: vcp, make, dpkg-dev
Description: builds existing C and C++ programs as WebAssembly tasks
 vcp-build runs make, configure or CMake with a compiler and libraries for the
 sandbox of Ambient VCP, and compares the result with the native program.
END
  chmod -R a+rX,go-w "$tree"
  dpkg-deb --root-owner-group -Zgzip --build "$tree" "$dist"
}
