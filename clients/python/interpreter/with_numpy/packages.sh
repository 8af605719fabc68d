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
  from_pypi install "$here/with_numpy/tools-$version.txt" --only-binary :all:
}

# Before version 3.3, Cython's shared module has the name of a temporary folder in it, and its parts
# in the order of the file system. Each edit first checks whether it has been made.
make_cython_reproducible() {
  local file
  file=$(echo environment/lib/python*/site-packages/Cython/Build/SharedModule.py)
  grep -qF 'sorted(os.listdir' "$file" || edit 's/os\.listdir\(.*\)/sorted(&)/' "$file"
  grep -qF 'basename(pyx_file)' "$file" || edit 's/Descriptor\(pyx_file/&, os.path.basename(pyx_file)/' "$file"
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

# describe_library NAME VERSION [FLAG...]: lets Meson find a library that is linked in later.
describe_library() {
  mkdir -p pkgconfig
  printf '%s\n' "Name: $1" "Description: $1" "Version: $2" "Cflags: ${*:3}" >"pkgconfig/$1.pc"
}

# Describes the compilers to Meson. Our Python headers must come before those of this machine.
print_cross_file() {
  # The modules are linked statically, so they need no position-independent code.
  local start="env CCC_OVERRIDE_OPTIONS=#x-fPIC CCACHE_DEPEND=1" c='' cpp=-Drestrict=__restrict
  local flags="$compiler_flags -msimd128 -I$work/wasm64 -I$work/python/Include -iquote $here/with_numpy
    -Wno-unused-command-line-argument"
  if [ $version != 3.11 ]; then
    # Meson's checks would fail on an option that only the linker uses.
    flags="--start-no-unused-arguments $flags --end-no-unused-arguments"
    flags+=' -D_WASI_EMULATED_PROCESS_CLOCKS -D_WASI_EMULATED_SIGNAL'
    c=-Wno-error=incompatible-pointer-types cpp=-fwasm-exceptions
    start+=" LD_PRELOAD=$work/aligned_slabs.so CCACHE_EXTRAFILES=$work/steps/aligned-slabs"
  fi
  cat <<END
[binaries]
c = [$(printf "'%s', " $start $ccache clang-$llvm $flags $c)]
cpp = [$(printf "'%s', " $start $ccache clang++-$llvm $flags $cpp)]
ar = 'llvm-ar-19'
pkg-config = 'pkg-config'
[properties]
longdouble_format = 'IEEE_QUAD_LE'
numpy-include-dir = '$work/wasm64/headers/numpy/_core/include'
pkg_config_libdir = '$work/pkgconfig'
[host_machine]
system = 'wasi'
cpu_family = 'wasm64'
cpu = 'wasm64'
endian = 'little'
END
}

# configure_package NAME OPTION...: runs $meson, which by default is the one that comes with numpy.
# Compiled objects are kept.
configure_package() {
  local option cross
  cross=$(print_cross_file && for option in "${@:2}"; do
    echo "# $option"
    [ ! -f "$option" ] || echo "# $(cksum <"$option")"
  done)
  # Meson would remember the old compilers and options.
  if [ "$cross" != "$(cat "$1/cross.ini" 2>/dev/null)" ]; then
    rm -rf "$1/build/meson-private"
    echo "$cross" >"$1/cross.ini" # Writing a shared file would make Ninja configure the others again.
  fi
  environment/bin/python "${meson:-numpy/vendored-meson/meson/meson.py}" setup --reconfigure "$1/build" "$1" \
    --cross-file "$1/cross.ini" -Dbuildtype=plain -Db_ndebug=true "${@:2}"
}

# Prints what every package's configuration depends on, for `once`.
print_configuration() {
  print_cross_file
  declare -f configure_package
}

# compile_package NAME: fills the directory $target/NAME, as collect.py describes.
compile_package() {
  local linker=()
  [ $version = 3.11 ] || linker=("wasm-ld-$llvm")
  PYTHONHASHSEED=0 PYTHONPATH=$here${PYTHONPATH:+:$PYTHONPATH} environment/bin/python -B \
    "$here/with_numpy/collect.py" "$1/build" "$target/$1" "$jobs" "${linker[@]}"
  [ $version = 3.11 ] || install_metadata "$1"
}

# install_metadata NAME: tells importlib.metadata about a package.
install_metadata() {
  local release
  release=$(sed -n '/^$/q; s/-/_/g; s/^\(Name\|Version\): //p' "$1/PKG-INFO" | paste -s -d -)
  install -D -m 644 "$1/PKG-INFO" "$target/$1/site/$release.dist-info/METADATA"
}

# wraps FILE...: prints the linker's options for the functions that the files wrap.
wraps() {
  llvm-nm-19 --defined-only "$@" | sed -n 's/.* __wrap_/-Wl,--wrap=/p'
}

# Compiles main.c and the C files of this folder into $out/own.
compile_own_sources() {
  local source flags
  for source in "$here"/main.c "$here"/with_numpy/*.c; do
    flags=-msimd128
    case $version/${source##*/} in
      3.11/memory.c) flags='-fno-builtin -mbulk-memory' ;;
      3.13/memory.c) flags='-fno-builtin -mbulk-memory -mbulk-memory-opt' ;;
      3.13/exceptions.c | 3.13/lapack*.c) continue ;; # The complete libraries take their place.
    esac
    # ccache would not notice that an embedded file has changed.
    CCACHE_DISABLE=1 $cc -O2 -DNDEBUG $flags -Wno-{c23-extensions,macro-redefined} "--embed-dir=$out" \
      "-I$out" "-I$target" -Ipython/Include "-I$root/clients/c" "-I$target/headers/numpy/_core/include" \
      -c "$source" -o "$out/own/$(basename "$source" .c).o"
  done
}

lower_module() {
  PYTHONPATH=$here environment/bin/python -B "$here/with_numpy/lower.py" "$out"/{wide,narrow}.wasm
}

# link_packages NAME...: makes the interpreter that contains these packages.
link_packages() {
  local out=$target/${module%.wasm} name folder folders=() objects=() frozen=()
  rm -rf "$out"/{own,extensions.inc} && mkdir -p "$out/own"
  for name; do
    for folder in "$here/with_$name"/library{,-$version}; do
      [ ! -d "$folder" ] || folders+=("$folder")
    done
    folders+=("$target/$name/site")
    objects+=("@$target/$name/objects")
    cat "$target/$name/extensions.inc" >>"$out/extensions.inc"
  done
  if [ $version != 3.11 ]; then
    objects+=("$target/liblapack.a" numpy/build/numpy/_core/libnpymath.a) # float_kinds.c uses the latter.
    frozen=("$out/frozen.bin")
  fi
  freeze "$out" "${folders[@]}"
  compile_own_sources
  local stack_bytes=8388608
  [ $version = 3.11 ] || stack_bytes=16777216 # It must last until Python's limit on recursion in C.
  # shellcheck disable=SC2046
  $cc "$out"/own/*.o "${objects[@]}" $(wraps "$out"/own/*.o) \
    -lc-printscan-long-double "${cpython[@]}" -lc++ -lc++abi -o "$out/wide.wasm" \
    -Wl,-z,stack-size=$stack_bytes,--strip-debug,--compress-relocations,--fatal-warnings,--error-limit=0
  once "$module-lowered" lower_module "$out/wide.wasm" "$here/with_numpy/lower.py"
  take_snapshot "$out/narrow.wasm" "${frozen[@]}"
}
