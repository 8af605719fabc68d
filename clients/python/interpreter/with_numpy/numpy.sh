# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Builds the interpreter with numpy.
# ../build sources this file.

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

# numpy declares LAPACK's subroutines as functions that return a number, as its own copies do.
declare_subroutines() {
  sed -i -z -E 's/(extern "C"|extern) fortran_int(\s+FNAME\([sdcz])/\1 void\2/g
    s/return ((FNAME|LAPACK)\(\w+\)\([^)]*\));/\1; return 0;/g
    s/(lapack_lite_status =)(\s+FNAME)/\1 0;\2/g' numpy/linalg/{umath_linalg.cpp,lapack_litemodule.c}
}

edit_numpy() {
  [ "$version" = 3.11 ] || declare_subroutines
  cd numpy/_core/src
  correct_types
  raise_flags
}

fetch_numpy() {
  fetch_package numpy 2.4.6 f3a3570c4a2a16746ac2c31a7c7c7b0c186b95ce902e33db6f28094ed7387dda edit_numpy
}

configure_numpy() {
  local lapack=host
  [ "$version" != 3.11 ] || lapack=none
  describe_library host 1
  configure_package numpy -Doptimization=2 -Dblas=host -Dlapack=$lapack -Dallow-noblas=true \
    -Dcpu-baseline=none -Dcpu-dispatch=none -Ddisable-{threading,highway,svml,intel-sort}=true
}

# Gives other packages the files of numpy that they need to be compiled, as they would be installed.
install_numpy_headers() {
  local new=$target/headers.new/numpy generated=(numpy/_core/__{multiarray,ufunc}_api.h)
  ninja -C numpy/build "${generated[@]}"
  rm -rf "$new" && mkdir -p "$new"
  (cd numpy/numpy && cp -r --parents ./*.pxd random/*.pxd _core/include f2py/src "$work/$new")
  cp "${generated[@]/#/numpy/build/}" numpy/build/numpy/_core/_numpyconfig.h "$new/_core/include/numpy"
  update "$new" "$target/headers/numpy"
  [ "$version" != 3.11 ] || return 0 # Only SciPy and scikit-learn look in the following places.
  describe_library numpy 2.4.6 "-I$work/$target/headers/numpy/_core/include"
  # Cython looks for its headers among Python's modules.
  echo "$work/$target/headers" >"$(echo environment/lib/python*/site-packages)/headers.pth"
}

compile_numpy() {
  compile_package numpy
  rm -rf "$target"/numpy/site/numpy/{distutils,_pyinstaller}
  # Nothing about this machine may enter the interpreter.
  sed -i -E 's/("(commands|path|pc file directory)": ).*/\1"",/; s/"(x86_64|aarch64)"/""/
    /"Python Information"/,/}/s/("version": ).*/\1"'"$version"'",/' "$target/numpy/site/numpy/__config__.py"
}

# Builds what is needed to configure and compile a package that uses numpy.
build_numpy_headers() {
  use_wasm64
  build_sysroot
  if [ "$version" = 3.11 ]; then build_python; else configure_for_target; fi
  once tools install_tools "$here/with_numpy/tools-$version.txt" steps/environment
  [ "$version" = 3.11 ] || once cython make_cython_reproducible steps/tools
  once numpy-source fetch_numpy <(declare -f edit_numpy declare_subroutines correct_types raise_flags)
  once numpy-configure configure_numpy steps/numpy-source <(print_configuration)
  once numpy-headers install_numpy_headers steps/{numpy-configure,tools}
}

build_numpy() {
  build_numpy_headers
  build_python
  once numpy compile_numpy steps/numpy-configure "$target/pyconfig.h" \
    "$here"/with_numpy/{collect.py,isolate.py,float_flags.h}
  numpy_inputs=(steps/{numpy,libcxx} "${python_inputs[@]}" "$here"/with_numpy/{*.{c,h,py,sh,txt},library*/*.py})
  [ "$version" != 3.11 ] || return 0
  build_lapack
  numpy_inputs+=("$target/liblapack.a")
}

link_with_numpy() {
  link_packages numpy
}

build_with_numpy() {
  build_numpy
  once "$module" link_with_numpy "${numpy_inputs[@]}"
}
