# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Packs the programs in $dist into Debian packages. To be sourced after libraries.sh.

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
