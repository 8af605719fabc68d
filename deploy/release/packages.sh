# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Packs the programs in $dist into Debian packages and a wheel. To be sourced after libraries.sh.

# Prints the copyright notices of the libraries in the programs. vcpd contains all of them.
print_notices() {
  echo 'The programs of Ambient VCP contain the libraries below. Except for Wasmtime, their sources'
  echo 'are in Debian 12. To link the programs with other versions, run scripts/release.'
  notice 'Ambient VCP and Wasmtime' "$root/deploy/debian/copyright"
  cat "$root/build/portable-amd64/libraries/notices"
  local name
  # The sandbox for browsers, which vcpd serves, contains these.
  for name in wasi-libc libc++-19-dev-wasm32; do notice $name /usr/share/doc/$name/copyright; done
  for name in Apache-2.0 GPL-3 LGPL-2.1; do notice $name /usr/share/common-licenses/$name; done
  [ ! -f "$dist/infer.wasm" ] || "$root/clients/inference/notices" | notice infer.wasm -
}

# repack_for_arm64 PACKAGE [PROGRAM...]: makes the arm64 package from the amd64 one, which differs only
# in its programs and machine code. CPack cannot make it, because it runs them for the manual pages.
repack_for_arm64() {
  local tree=$scratch/$1 size program
  dpkg-deb --raw-extract "$dist/$1"_*_amd64.deb "$tree"
  for program in "$@"; do cp "$dist/$program-linux-arm64" "$tree/usr/bin/$program"; done
  copy_machine_code arm64 "$tree/usr" "$1"
  size=$(du --summarize --apparent-size --block-size=1024 --exclude=DEBIAN "$tree" | cut -f 1)
  sed -i "s/^Architecture: .*/Architecture: arm64/; s/^Installed-Size: .*/Installed-Size: $size/" \
    "$tree/DEBIAN/control"
  (cd "$tree" && find . -path ./DEBIAN -prune -o -type f -printf '%P\0' | sort -z | xargs -0 md5sum) \
    >"$tree/DEBIAN/md5sums"
  dpkg-deb --root-owner-group -Zgzip --build "$tree" "$dist"
}

make_debian_packages() {
  # The programs are stripped already, and must keep the checksums of the loose files.
  cpack --config "$root/build/portable-amd64/CPackConfig.cmake" -B "$scratch/cpack" \
    -D CPACK_STRIP_FILES=OFF
  mv "$scratch"/cpack/*.deb "$dist"
  repack_for_arm64 vcp vcp-load
  repack_for_arm64 vcp-node
}

# Prints the newest version of glibc that vcpd needs, such as 2.36.
glibc_version() {
  objdump --private-headers "$dist/vcpd-linux-amd64" | grep -oP 'GLIBC_\K\d+\.\d+' |
    sort --version-sort | tail -n 1
}

# Makes a wheel for Linux on amd64 from the Python package's own, by adding the programs.
add_programs_to_wheel() {
  local tree name program glibc
  "$python" -m wheel unpack --dest "$scratch/wheel" "$dist"/*-none-any.whl
  tree=$(echo "$scratch"/wheel/*)
  name=$(basename "$tree")
  for program in vcp vcp-load vcp-node vcpd; do
    install -D "$dist/$program-linux-amd64" "$tree/$name.data/scripts/$program"
  done
  install "$dist/vcp-node-linux-arm64" "$tree/$name.data/scripts"
  copy_machine_code amd64 "$tree/$name.data/data" vcp
  install -D --mode=644 --target-directory="$tree/$name.data/data/lib/vcpd" "$dist"/vcp-machine-code-*
  install -D --mode=644 "$dist/NOTICES.txt" "$tree/$name.dist-info/licenses/NOTICES.txt"
  glibc=$(glibc_version)
  sed -i "s/^Tag: .*/Tag: py3-none-manylinux_${glibc/./_}_x86_64/" "$tree/$name.dist-info/WHEEL"
  "$python" -m wheel pack --dest-dir "$dist" "$tree"
}
