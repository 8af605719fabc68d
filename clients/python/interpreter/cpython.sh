# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Compiles CPython and the libraries of its modules with $cc, into the directory $target.
# ./build sources this file.

# require_version FILE TEXT
require_version() {
  grep -qF "$2" "$1" || die "Debian has another version than expected: $1 lacks $2"
}

fetch_sources() {
  source_of bookworm python3.11 python
  source_of bookworm zlib zlib
  source_of bookworm bzip2 bzip2
  source_of bookworm xz-utils xz
  source_of bookworm sqlite3 sqlite
  require_version python/Include/patchlevel.h '"3.11.2"'
  require_version zlib/zlib.h '"1.2.13"'
  require_version bzip2/bzlib_private.h '"1.0.8,'
  require_version xz/configure "PACKAGE_VERSION='5.4.1'"
  require_version sqlite/VERSION 3.40.1
}

# Cross-compiling needs a Python of the same version, which only Debian 12 has.
build_native_python() {
  mkdir -p native && cd native
  CFLAGS='-O0 -g0' ../python/configure --quiet --disable-test-modules --without-ensurepip
  make --quiet -j "$jobs"
}

# Generates SQLite's parser, and joins its sources into one file.
join_sqlite() {
  mkdir -p sqlite/joined && cd sqlite/joined
  ../configure --quiet --disable-tcl CFLAGS=-O0
  make --quiet sqlite3.c BCC='cc -O0'
}

build_libraries() {
  mkdir -p "$target/libraries" && cd "$target/libraries"
  local lzma=../../xz/src/liblzma part
  for part in adler32 compress crc32 deflate inffast inflate inftrees trees uncompr zutil; do
    $cc -O3 -w -c "../../zlib/$part.c" -o "z_$part.o"
  done
  $cc -O2 -w -DBZ_NO_STDIO -c ../../bzip2/{blocksort,bzlib,compress,crctable,decompress,huffman,randtable}.c
  echo 'void bz_internal_error(int code) { __builtin_trap(); }' | $cc -w -xc -c - -o bz_error.o
  # Defining MYTHREAD_H leaves out the header for threads and signals.
  $cc -O2 -w -DNDEBUG -DMYTHREAD_H -DHAVE_{STDBOOL_H,STDINT_H,INTTYPES_H,ENCODERS,DECODERS} \
    -DHAVE_CHECK_{CRC32,CRC64,SHA256} -DHAVE_MF_{HC3,HC4,BT2,BT3,BT4} \
    -DHAVE_{EN,DE}CODER_{LZMA1,LZMA2,DELTA,X86,POWERPC,IA64,ARM,ARMTHUMB,SPARC} \
    -I$lzma/{../common,api,check,common,delta,lz,lzma,rangecoder,simple} -c \
    $lzma/check/{check,sha256,crc{32,64}_{fast,table}}.c $lzma/rangecoder/price_table.c \
    $lzma/{delta,lz,simple}/*.c $lzma/lzma/{lzma*,fastpos_table}.c \
    $lzma/common/{alone,auto,block,easy,filter,vli}_*.c $lzma/common/{common,index,index_{decoder,encoder,hash}}.c \
    $lzma/common/stream_{{de,en}coder,flags_*}.c
  $cc -Os -w -D_WASI_EMULATED_GETPID -include "$here/sqlite.h" -c ../../sqlite/joined/sqlite3.c
  llvm-ar-19 rcsD ../libraries.a ./*.o
}

# The modules that are disabled are of no use on nodes, or their libraries are unavailable.
build_cpython() {
  mkdir -p "$target" && cd "$target"
  CC=$cc CPP="$cc -E" CXX=clang++-19 LDSHARED=wasm-ld-19 AR=llvm-ar-19 RANLIB=llvm-ranlib-19 \
    CFLAGS='-g0 -Wno-int-conversion -Wno-unused-command-line-argument' PKG_CONFIG=false \
    CPPFLAGS='-I../zlib -I../bzip2 -I../xz/src/liblzma/api -I../sqlite/joined' \
    CONFIG_SITE=$here/config.site \
    ../python/configure --quiet --host="$target-unknown-wasi" --build=x86_64-linux-gnu \
    --with-build-python="$native" --disable-test-modules --without-doc-strings
  printf '%s\n' '*disabled*' _crypt _uuid _xxsubinterpreters audioop >Modules/Setup.local
  make --quiet -j "$jobs" libpython3.11.a
}

fetch_time_zones() {
  rm -f tzdata-*.whl
  from_pypi download "$here/time-zones.txt"
}

install_engine() {
  from_pypi install "$here/requirements.txt" --only-binary :all:
}

# freeze OUT [FOLDER...]: compiles the standard library and the folders' modules for main.c.
freeze() {
  "$native" "$here/freeze.py" "$1" python/Lib tzdata-*.whl "$here/library" "$target/calls" "${@:2}"
}

# The package itself needs libraries, so this imports only its folder `calls`.
write_call_runtime() {
  mkdir -p "$target/calls"
  "$native" -B -c 'import sys; sys.path.append(sys.argv[1])
from calls.runtime import runtime
sys.stdout.buffer.write(runtime())' "$package" >"$target/calls/_ambient_vcp.py"
}

# take_snapshot MODULE: initialises the linked module, which gives the finished interpreter.
take_snapshot() {
  environment/bin/python -B "$here/snapshot.py" "$1" "$target/$module"
}

# Gets the sources and tools that all interpreters need.
prepare_python() {
  fetch_sources
  native=/usr/bin/python3.11
  if [ ! -x $native ]; then
    native=$work/native/python
    once native build_native_python
  fi
  once environment make_environment "$python"
  once time-zones fetch_time_zones "$here/time-zones.txt"
  once engine install_engine "$here/requirements.txt" steps/environment
  once sqlite join_sqlite
}

# Sets $cpython to the arguments with which $cc compiles and links a program that embeds CPython,
# and $python_inputs to the files that such a program depends on.
build_python() {
  # CPython's configure script leaves the other cores idle.
  once "$target-libraries" build_libraries "$here/sqlite.h" &
  local libraries=$!
  [ "$jobs" != 1 ] || wait $libraries
  once "$target-cpython" build_cpython "$here/config.site"
  wait $libraries
  write_call_runtime
  cpython=(-Wno-c23-extensions -Wno-unused-command-line-argument "-I$target" -Ipython/Include
    "$target"/{libpython3.11.a,Modules/expat/*.o,Modules/_decimal/libmpdec/*.o,libraries.a}
    -lwasi-emulated-{signal,getpid,process-clocks} -ldl -lm -nostartfiles
    "-Wl,--stack-first,--export=__stack_high,--wrap=Py_FinalizeEx")
  python_inputs=("$here"/*.{c,h,py,sh,txt} "$here"/library/{,*/}*.py "$target"/calls/*.py)
}
