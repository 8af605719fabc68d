# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Compiles CPython and the libraries of its modules with $cc, into the directory $target.
# ./build sources this file.

# require_version FILE TEXT
require_version() {
  grep -qF "$2" "$1" || die "Debian has another version than expected: $1 lacks $2"
}

fetch_sources() {
  if [ "$version" = 3.11 ]; then
    source_of bookworm python3.11 python
    require_version python/Include/patchlevel.h '"3.11.2"'
  else
    source_of trixie python3.13 python
    require_version python/Include/patchlevel.h '"3.13.5"'
    once python-source edit_cpython313
  fi
  source_of bookworm zlib zlib
  source_of bookworm bzip2 bzip2
  source_of bookworm xz-utils xz
  source_of bookworm sqlite3 sqlite
  require_version zlib/zlib.h '"1.2.13"'
  require_version bzip2/bzlib_private.h '"1.0.8,'
  require_version xz/configure "PACKAGE_VERSION='5.4.1'"
  require_version sqlite/VERSION 3.40.1
}

# Builds a Python of the same version for this machine, to cross-compile and to make bytecode. It has
# only the extension modules that those need.
build_native_python() {
  mkdir -p native/Modules && cd native
  printf '%s\n' '*static*' 'unicodedata unicodedata.c' '_struct _struct.c' >Modules/Setup.local
  OPT='-O1 -DNDEBUG' ../python/configure --quiet --disable-test-modules --without-ensurepip \
    --without-computed-gotos --without-mimalloc
  make --quiet -j "$jobs" python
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

# configure_cpython [OPTION...]: disables the modules that are of no use on nodes, or whose libraries
# are unavailable.
configure_cpython() {
  mkdir -p "$target/Modules" && cd "$target"
  printf '%s\n' '*disabled*' _crypt _uuid _xxsubinterpreters _interp{reters,channels,queues} audioop \
    >Modules/Setup.local
  CC=$cc CPP="$cc -E" CXX=clang++-$llvm LDSHARED=wasm-ld-$llvm AR=llvm-ar-19 RANLIB=llvm-ranlib-19 \
    CFLAGS='-g0 -Wno-int-conversion -Wno-unused-command-line-argument' PKG_CONFIG=false \
    CPPFLAGS='-I../zlib -I../bzip2 -I../xz/src/liblzma/api -I../sqlite/joined' \
    CONFIG_SITE=$here/config.site \
    ../python/configure --quiet --host="$target-unknown-wasi" --build=x86_64-linux-gnu \
    --with-build-python="$native" --disable-test-modules "$@"
}

build_cpython311() {
  configure_cpython --without-doc-strings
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
  if [ "$version" = 3.11 ]; then
    "$native" "$here/freeze.py" "$1" python/Lib tzdata-*.whl "$here/library" "$target/calls" "${@:2}"
  else
    pack "$1" "$here/library" "$target/calls" "$here/python313/library" "${@:2}"
  fi
}

# The package itself needs libraries, so this imports only its folder `calls`.
write_call_runtime() {
  mkdir -p "$target/calls"
  "$debian_python" -B -c 'import sys; sys.path.append(sys.argv[1])
from calls.runtime import runtime
sys.stdout.buffer.write(runtime())' "$package" >"$target/calls/$$.part"
  mv "$target/calls/$$.part" "$target/calls/_ambient_vcp.py" # Another build may be reading it.
}

# take_snapshot MODULE [INPUT]: initialises the linked module, which gives the finished interpreter.
take_snapshot() {
  environment/bin/python -B "$here/snapshot.py" "$1" "$target/$module" "${@:2}"
}

# Gets the sources and tools that all interpreters need.
prepare_python() {
  fetch_sources
  native=/usr/bin/python3.11
  if [ $version != 3.11 ] || [ ! -x $native ]; then
    native=$work/native/python
    once native build_native_python
  fi
  once environment make_environment "$debian_python"
  once time-zones fetch_time_zones "$here/time-zones.txt"
  once engine install_engine "$here/requirements.txt" steps/environment
  once sqlite join_sqlite
}

# build_dependencies COMMAND...: makes what a program needs beside CPython, and meanwhile runs the
# command, because CPython's configure script leaves the other cores idle.
build_dependencies() {
  once "$target-libraries" build_libraries "$here/sqlite.h" &
  local libraries=$!
  [ "$jobs" != 1 ] || wait $libraries
  "$@"
  wait $libraries
  write_call_runtime
}

# Sets $cpython to the arguments with which $cc compiles and links a program that embeds CPython,
# and $python_inputs to the files that such a program depends on.
build_python() {
  python_inputs=()
  if [ "$version" = 3.11 ]; then
    build_dependencies once "$target-cpython" build_cpython311 "$here/config.site" <(declare -f configure_cpython)
    embed "$target"/{libpython3.11.a,Modules/expat/*.o,Modules/_decimal/libmpdec/*.o}
  else
    build_cpython313
  fi
  python_inputs+=("$here"/*.{c,h,py,sh,txt} "$here"/library/{,*/}*.py "$target"/calls/*.py)
}

# embed FILE...: sets $cpython, given the files that CPython was compiled to.
embed() {
  cpython=(-Wno-c23-extensions -Wno-unused-command-line-argument "-I$target" -Ipython/Include
    "$@" "$target/libraries.a" -lwasi-emulated-{signal,getpid,process-clocks} -ldl -lm -nostartfiles
    "-Wl,--stack-first,--export=__stack_high,--wrap=Py_FinalizeEx")
  [ "$version" = 3.11 ] || cpython+=("-Wl,--wrap=Py_Exit,--wrap=_Py_IsValidFD")
}
