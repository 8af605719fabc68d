# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Compiles packages that use Meson for wasm64, and links them into an interpreter.
# ../build sources this file.

# Sets $cc for wasm64. $compiler_flags are its arguments.
use_wasm64() {
  compiler_flags="--target=$triple --sysroot=$work/sysroot -resource-dir=$work/sysroot/clang"
  compiler_flags+=" -ffile-prefix-map=$work=. -ffile-prefix-map=$root=."
  if [ $version != 3.11 ]; then
    # Without the bulk instructions, small copies go to memory.c, which is faster than the host.
    compiler_flags+=' -mno-bulk-memory -mno-bulk-memory-opt -ffp-contract=off --no-wasm-opt'
    compiler_flags+=' -mllvm -wasm-enable-sjlj -mllvm -wasm-use-legacy-eh=false -Wno-unused-command-line-argument'
  fi
  cc="${ccache}clang-$llvm $compiler_flags"
  PATH=$work/environment/bin:$PATH
}

install_tools() {
  from_pypi install "$here/with_numpy/requirements.txt" --only-binary :all:
}

# fetch_package NAME[:ARCHIVE] VERSION SHA256 [FUNCTION]: unpacks a source archive from PyPI into
# ./NAME. The function edits the sources first, in their top folder. Files that are as they were keep
# their dates, so only what has changed is compiled again.
fetch_package() {
  local name=${1%:*} project=${1#*:}
  local archive=$project-$2.tar.gz
  if ! sha256sum --check --status <<<"$3 $archive" 2>/dev/null; then
    echo "$project==$2 --hash=sha256:$3" >"$name.txt"
    PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/with_numpy from_pypi download "$name.txt" \
      --no-binary :all: --no-build-isolation --ignore-requires-python
  fi
  rm -rf "$name.new" && mkdir "$name.new"
  tar -xf "$archive" -C "$name.new" --strip-components=1 --no-same-owner
  (cd "$name.new" && "${4:-true}")
  update "$name.new" "$name" build cross.ini
}

# Describes the compilers to Meson. Our Python headers must come before those of this machine.
print_cross_file() {
  local flags="$compiler_flags -msimd128 -I$work/wasm64 -I$work/python/Include -iquote $here/with_numpy
    -Wno-unused-command-line-argument"
  mkdir -p pkgconfig
  printf '%s\n' 'Name: host' 'Description: the functions in cblas.c' 'Version: 1' >pkgconfig/host.pc
  cat <<END
[binaries]
c = [$(printf "'%s', " clang-19 $flags)]
cpp = [$(printf "'%s', " clang++-19 $flags -Drestrict=__restrict)]
ar = 'llvm-ar-19'
pkg-config = 'pkg-config'
[properties]
longdouble_format = 'IEEE_QUAD_LE'
pkg_config_libdir = '$work/pkgconfig'
[host_machine]
system = 'wasi'
cpu_family = 'wasm64'
cpu = 'wasm64'
endian = 'little'
END
}

# configure_package NAME OPTION...: runs the Meson that comes with numpy.
configure_package() {
  print_cross_file >"$1/cross.ini" # Writing a shared file would make Ninja configure the others again.
  rm -rf "$1/build"
  environment/bin/python numpy/vendored-meson/meson/meson.py setup "$1/build" "$1" \
    --cross-file "$1/cross.ini" -Dbuildtype=plain -Db_ndebug=true "${@:2}"
  # The modules are linked statically, so they need no position-independent code.
  sed -i 's/ -fPIC//g' "$1/build/build.ninja"
}

# compile_package NAME: fills the directory $target/NAME, as collect.py describes.
compile_package() {
  environment/bin/python "$here/with_numpy/collect.py" "$1/build" "$target/$1" "$jobs"
}

# wraps FILE...: prints the linker's options for the functions that the files wrap.
wraps() {
  llvm-nm-19 --defined-only "$@" | sed -n 's/.* __wrap_/-Wl,--wrap=/p'
}

# link_packages NAME...: makes the interpreter that contains these packages.
link_packages() {
  local name folders=() objects=() source flags
  rm -rf "$target"/{own,extensions.inc} && mkdir "$target/own"
  for name; do
    folders+=("$here/with_$name/library" "$target/$name/site")
    objects+=("@$target/$name/objects")
    cat "$target/$name/extensions.inc" >>"$target/extensions.inc"
  done
  freeze "$target" "${folders[@]}"
  for source in "$here"/main.c "$here"/with_numpy/*.c; do
    flags=-msimd128
    [ "${source##*/}" != memory.c ] || flags='-fno-builtin -mbulk-memory'
    CCACHE_DISABLE=1 $cc -O2 -DNDEBUG $flags -Wno-{c23-extensions,macro-redefined} "--embed-dir=$target" "-I$target" -Ipython/Include \
      "-I$root/clients/c" -Inumpy/{build/numpy/_core,numpy/_core/include} \
      -c "$source" -o "$target/own/$(basename "$source" .c).o"
  done
  # shellcheck disable=SC2046
  $cc "$target"/own/*.o "${objects[@]}" $(wraps "$target"/own/*.o) \
    -lc-printscan-long-double "${cpython[@]}" -lc++ -lc++abi -o "$target/wide.wasm" \
    -Wl,-z,stack-size=8388608,--strip-debug,--compress-relocations,--fatal-warnings
  PYTHONPATH=$here environment/bin/python -B "$here/with_numpy/lower.py" "$target"/{wide,narrow}.wasm
  take_snapshot "$target/narrow.wasm"
}
