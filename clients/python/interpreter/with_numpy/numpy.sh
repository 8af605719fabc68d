# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Compiles numpy's extension modules with $cc, and collects its Python files in ./site.
# ../build sources this file.

install_tools() {
  from_pypi install "$here/with_numpy/requirements.txt" --only-binary :all:
}

# Corrects mismatches of types that processors forgive, but WebAssembly does not.
correct_types() {
  # Python passes one more argument than these functions declare.
  local short='gentype___copy__|array_converter_get_scalar_input|boundarraymethod__supports_unaligned'
  sed -i -E "/^($short|_get_castingimpl|sfloat___reduce__)\(/s/\)(;?)$/, void *unused)\1/" \
    multiarray/{scalartypes.c.src,array_converter.c,array_method.c,convert_datatype.[ch]} \
    umath/_scaled_float_dtype.c
  sed -i '/^printf_float_g(/s/, PyObject \*kwds//' multiarray/_multiarray_tests.c.src
  # These messages print 64-bit numbers as int.
  sed -i -E 's/(%d, found |dtype %c item size |%d\], got |requires (alignment of )?)%d/\1%zd/
    s/"size %d (and the array at index %d has size) %d/"size %zd \1 %zd/' \
    multiarray/{conversion_utils,ctors,descriptor,multiarraymodule}.c
}

# Adds calls to the functions in float_flags.h.
raise_flags() {
  local casts=multiarray/lowlevel_strided_loops.c.src scalars=umath/scalarmath.c.src
  sed -i '/#include <Python.h>/a #include "float_flags.h"' $casts $scalars umath/extobj.c
  sed -i -E 's/(define _CONVERT_FN\(x\)) \(\(_TYPE2\)(.*)\)$/\1 CONVERT(_TYPE2, \2)/' $casts
  sed -i -E '/int retstatus = @name@_ctype_@oper@\(arg1, arg2/a check_scalars(OP_NAME, NPY_@NAME@, &arg1, &arg2, &out);
    /int retstatus = @name@_ctype_power\(/a check_scalars("power", NPY_@NAME@, &arg1, &arg2, &out);
    /npy_float64 out = arg1 \/ arg2;/a check_scalars("divide", NPY_DOUBLE, &arg1, &arg2, &out);' $scalars
  sed -i '/errmask |= under_mode/a if (under_mode != UFUNC_ERR_IGNORE) watch_underflow();' umath/extobj.c
}

fetch_numpy() {
  echo 'numpy==2.4.6 --hash=sha256:f3a3570c4a2a16746ac2c31a7c7c7b0c186b95ce902e33db6f28094ed7387dda' >numpy.txt
  PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/with_numpy from_pypi download numpy.txt --no-binary :all: --no-build-isolation
  rm -rf numpy && tar -xf numpy-2.4.6.tar.gz && mv numpy-2.4.6 numpy
  cd numpy/numpy/_core/src
  correct_types
  raise_flags
}

# Describes the compilers to Meson. Our Python headers must come before those of this machine.
write_cross_file() {
  local flags="${cc#* } -msimd128 -I$work/wasm64 -I$work/python/Include -iquote $here/with_numpy
    -Wno-unused-command-line-argument"
  mkdir -p pkgconfig
  printf '%s\n' 'Name: host' 'Description: the functions in cblas.c' 'Version: 1' >pkgconfig/host.pc
  cat >cross.ini <<END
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

configure_numpy() {
  write_cross_file
  rm -rf numpy/build
  environment/bin/python numpy/vendored-meson/meson/meson.py setup numpy/build numpy \
    --cross-file cross.ini -Dbuildtype=plain -Doptimization=2 -Db_ndebug=true \
    -Dblas=host -Dlapack=none -Dallow-noblas=true -Dcpu-baseline=none -Dcpu-dispatch=none \
    -Ddisable-{threading,highway,svml,intel-sort}=true
  # The modules are linked statically, so they need no position-independent code.
  sed -i 's/ -fPIC//g' numpy/build/build.ninja
}

compile_numpy() {
  environment/bin/python "$here/with_numpy/collect.py" numpy/build "$target" "$jobs"
  rm -r "$target"/site/numpy/{distutils,_pyinstaller}
  # Nothing about this machine may enter the interpreter.
  sed -i -E 's/("(commands|path|pc file directory)": ).*/\1"",/; s/"(x86_64|aarch64)"/""/' \
    "$target/site/numpy/__config__.py"
}

# wraps FILE...: prints the linker's options for the functions that the files wrap.
wraps() {
  llvm-nm-19 --defined-only "$@" | sed -n 's/.* __wrap_/-Wl,--wrap=/p'
}

link_with_numpy() {
  freeze "$target" "$here/with_numpy/library" "$target/site"
  rm -rf "$target/own" && mkdir "$target/own"
  local source flags
  for source in "$here"/main.c "$here"/with_numpy/*.c; do
    flags=-msimd128
    [ "${source##*/}" != memory.c ] || flags='-fno-builtin -mbulk-memory'
    $cc -O2 -DNDEBUG $flags -Wno-{c23-extensions,macro-redefined} "--embed-dir=$target" "-I$target" -Ipython/Include \
      "-I$root/clients/c" -Inumpy/{build/numpy/_core,numpy/_core/include} \
      -c "$source" -o "$target/own/$(basename "$source" .c).o"
  done
  # shellcheck disable=SC2046
  $cc "$target"/own/*.o "@$target/objects" $(wraps "$target"/own/*.o) \
    -lc-printscan-long-double "${cpython[@]}" -lc++ -lc++abi -o "$target/wide.wasm" \
    -Wl,-z,stack-size=8388608,--strip-debug,--compress-relocations,--fatal-warnings
  PYTHONPATH=$here environment/bin/python -B "$here/with_numpy/lower.py" "$target"/{wide,narrow}.wasm
  take_snapshot "$target/narrow.wasm"
}

build_with_numpy() {
  target=wasm64
  cc="clang-19 --target=wasm64-wasi --sysroot=$work/sysroot -resource-dir=$work/sysroot/clang"
  cc+=" -ffile-prefix-map=$work=. -ffile-prefix-map=$root=."
  PATH=$work/environment/bin:$PATH
  build_sysroot
  build_python
  once tools install_tools "$here/with_numpy/requirements.txt"
  once numpy-source fetch_numpy <(declare -f correct_types raise_flags)
  once numpy-configure configure_numpy steps/numpy-source <(declare -f write_cross_file)
  once numpy compile_numpy steps/numpy-configure "$here"/with_numpy/{collect.py,float_flags.h}
  once python-numpy.wasm link_with_numpy steps/numpy "$here"/{,with_numpy/}*.{c,h,py,sh,txt} \
    "$here"/library/{,*/}*.py "$here"/with_numpy/library/*.py
}
