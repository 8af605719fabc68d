# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2086,SC2154
# Builds the reference BLAS and LAPACK as $target/liblapack.a, which needs with_numpy/products.c.
# ../build sources this file.

translate_lapack() {
  rm -rf lapack-c.new
  "$debian_python" -B "$here/lapack/translate.py" lapack lapack-c.new
  update lapack-c.new lapack-c
}

# compile_lapack_part NAME 'FLAGS' SOURCE...
compile_lapack_part() {
  local source
  for source in "${@:3}"; do
    printf '%s\n' "$source" -o "$target/lapack/$1-$(basename "$source" .c).o"
  done | xargs -d '\n' -n 3 -P "$jobs" $cc -std=gnu17 -msimd128 -iquote lapack-c -iquote "$here/lapack" $2 -c
}

compile_lapack() {
  # LAPACK reads some variables before it sets them, and passes arrays of one type for another.
  local flags='-w -ftrivial-auto-var-init=zero -ftrivial-auto-var-init-max-size=16'
  flags+=' -Wno-incompatible-pointer-types -fno-strict-aliasing'
  rm -rf "$target"/{lapack,liblapack.a} && mkdir -p "$target/lapack"
  compile_lapack_part own "-O2 -fno-strict-aliasing -I$root/clients/c -iquote $here/with_numpy" "$here"/lapack/*.c
  compile_lapack_part sums '-O2 -w -Xclang -mreassociate' lapack-c/sums/*.c
  compile_lapack_part fast '-O2 -w' lapack-c/fast/*.c
  compile_lapack_part small "-Os $flags" lapack-c/small/*.c
  llvm-ar-19 rcsD "$target/liblapack.a" "$target"/lapack/*.o
}

build_lapack() {
  source_of trixie lapack lapack '*/'{SRC,INSTALL}
  once lapack-source translate_lapack "$here"/lapack/*.py
  once lapack compile_lapack steps/{lapack-source,libc} "$here"/lapack/*.[ch] "$here/with_numpy/products.h" \
    <(declare -f compile_lapack_part)
}
