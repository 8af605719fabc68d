# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Makes the wheel with the programs in $dist, and checks the wheels. To be sourced after programs.sh.

# PyPI accepts 100 MiB. The margin leaves room for a release with fixes.
largest_wheel_mib=95
twine_version=7.0.0

# Makes a wheel for Linux on amd64 from the Python package's own, by adding the programs.
add_programs_to_wheel() {
  local tree name program prefix
  "$python" -m wheel unpack --dest "$scratch/wheel" "$dist"/*-none-any.whl
  tree=$(echo "$scratch"/wheel/*)
  name=$(basename "$tree")
  prefix=$tree/$name.data/data
  for program in vcp vcp-load vcp-node vcpd; do
    install -D "$dist/$program-linux-amd64" "$tree/$name.data/scripts/$program"
  done
  install "$dist/vcp-node-linux-arm64" "$tree/$name.data/scripts"
  copy_machine_code amd64 "$prefix" vcp
  # There is no room for the archives of machine code, so vcpd packs these files for invited nodes.
  mkdir "$prefix/lib/vcpd"
  (cd "$prefix/lib/vcp/machine-code" && echo *) >"$prefix/lib/vcpd/vcp-machine-code-amd64.list"
  cp "$dist/NOTICES.txt" "$tree/$name.dist-info/licenses"
  sed -i "s/^Tag: .*/Tag: py3-none-manylinux_${oldest_glibc/./_}_x86_64/" "$tree/$name.dist-info/WHEEL"
  "$python" -m wheel pack --dest-dir "$dist" "$tree"
}

install_twine() {
  "$python" -m venv "$1"
  "$1/bin/pip" install --no-compile "twine==$twine_version"
}

check_wheels() {
  local wheel size tools=$work/twine-$twine_version
  for wheel in "$dist"/*.whl; do
    size=$(du --apparent-size --block-size=1M "$wheel" | cut -f 1)
    [ "$size" -le $largest_wheel_mib ] ||
      die "${wheel##*/} has $size MiB, but a wheel may have at most $largest_wheel_mib"
  done
  once "$tools" logged install_twine "$tools"
  logged "$tools/bin/twine" check --strict "$dist"/*.whl
}
