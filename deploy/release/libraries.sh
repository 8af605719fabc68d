# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# The static libraries of a release. Most are Debian's own archives. The others are built from
# Debian's sources, because Debian has no archive of them or one that needs Kerberos and LDAP.
# To be sourced after debian.sh.

declare -A triplets=([amd64]=x86_64-linux-gnu [arm64]=aarch64-linux-gnu)
declare -A tool_prefixes=([amd64]='' [arm64]=aarch64-linux-gnu-)

# vcp and vcp-node need only the first of each pair of lists.
packaged=(libc6-dev libcurl4-openssl-dev libsodium-dev libssl-dev zlib1g-dev)
packaged_for_vcpd=(libbz2-dev libgflags-dev libgoogle-perftools-dev liblz4-dev librocksdb-dev
  libsnappy-dev libutf8proc-dev libxxhash-dev libzstd-dev)
from_source=(curl fmtlib spdlog)
from_source_for_vcpd=(postgresql-15 prometheus-cpp)

hardening=(-O2 -fPIE -fstack-protector-strong -D_FORTIFY_SOURCE=2)

# The functions build_PACKAGE run in the unpacked sources, and leave their archives in the folder
# above. They compile with the tools whose names begin with $tools, and the packaged libraries are in
# $packages.

# archive NAME FILE...: compiles C++ files as one, against the system's copy of their headers.
archive() {
  printf '#include "%s"\n' "${@:2}" |
    "${tools}g++" -std=c++17 "${hardening[@]}" -DNDEBUG -DSPDLOG_COMPILED_LIB -DSPDLOG_FMT_EXTERNAL \
      -x c++ -c - -o "$1.o"
  "${tools}ar" rcs "../lib$1.a" "$1.o"
}

build_fmtlib() {
  archive fmt src/format.cc src/os.cc
}

build_spdlog() {
  archive spdlog src/*.cpp
}

build_prometheus-cpp() {
  archive prometheus-cpp-core core/src/*.cc core/src/detail/*.cc
}

build_curl() {
  local archives=$packages/usr/lib/$triplet
  cmake -S . -B build -G Ninja -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_C_COMPILER="${tools}gcc" \
    -DCMAKE_C_FLAGS="${hardening[*]} -isystem $packages/usr/include/$triplet" \
    -DOPENSSL_INCLUDE_DIR=/usr/include -DOPENSSL_SSL_LIBRARY="$archives/libssl.a" \
    -DOPENSSL_CRYPTO_LIBRARY="$archives/libcrypto.a" -DCURL_USE_OPENSSL=ON -DHTTP_ONLY=ON \
    -DBUILD_SHARED_LIBS=OFF -DBUILD_CURL_EXE=OFF -DBUILD_TESTING=OFF -DPICKY_COMPILER=OFF \
    -DCURL_ZLIB=OFF -DCURL_USE_LIBPSL=OFF -DCURL_USE_LIBSSH2=OFF -DUSE_LIBIDN2=OFF \
    -DCURL_CA_BUNDLE=none -DCURL_CA_PATH=none -DHAVE_POLL_FINE=1
  ninja -C build -j "$jobs"
  cp build/lib/libcurl.a ..
}

build_postgresql-15() {
  ./configure --with-ssl=openssl --without-readline --without-zlib \
    --sysconfdir=/etc/postgresql-common CFLAGS="${hardening[*]}"
  make -C src/backend generated-headers
  make -C src/port -j "$jobs" libpgport_shlib.a
  make -C src/common -j "$jobs" libpgcommon_shlib.a
  make -C src/interfaces/libpq -j "$jobs" libpq.a
  cp src/{port/libpgport_shlib,common/libpgcommon_shlib,interfaces/libpq/libpq}.a ..
}

build_from_source() {
  local package=$1 directory=$2
  mkdir -p "$directory"
  dpkg-source --extract "$description" "$directory/source"
  cd "$directory/source" || exit
  "build_$package"
  notice "$package $(dpkg-parsechangelog --show-field Version)" debian/copyright >../notice
  rm -r "$directory/source"
}

# The headers of toml++ hold its whole code.
build_from_toml_headers() {
  mkdir -p "$1/source"
  cd "$1/source" || exit
  printf '#define TOML_HEADER_ONLY 0\n#define TOML_IMPLEMENTATION\n#include <toml++/toml.h>\n' >toml.cpp
  archive tomlplusplus toml.cpp
}

# notice TITLE FILE: prints a library's copyright file under a heading.
notice() {
  printf '\n======== %s ========\n\n' "$1"
  cat "$2"
}

# gather_libraries ARCHITECTURE FOLDER: fills the folder with links to the archives, links to the
# headers that depend on the architecture, and the libraries' copyright notices.
gather_libraries() {
  local architecture=$1 folder=$2 triplet=${triplets[$1]} tools=${tool_prefixes[$1]}
  local packages package version description directory
  local binaries=("${packaged[@]}") sources=("${from_source[@]}")
  if [ "$architecture" = amd64 ]; then
    binaries+=("${packaged_for_vcpd[@]}")
    sources+=("${from_source_for_vcpd[@]}")
  fi
  unpack packages "${binaries[@]/%/:$architecture}"

  rm -rf "$folder" && mkdir -p "$folder/include"
  ln -s "$packages/usr/lib/$triplet"/*.[ao] "$folder"
  # glibc's headers are left out, because they do not mix with the cross compiler's older ones.
  ln -s "$packages/usr/include/$triplet"/{curl,openssl} "$folder/include"
  identify download "${binaries[@]/%/:$architecture}" | while IFS=_ read -r package version _; do
    notice "$package ${version/\%3a/:}" "/usr/share/doc/$package/copyright"
  done >"$folder/notices"
  for package in "${sources[@]}"; do
    download_source "$package"
    directory=$work/$package-$architecture-$({
      cat "$description" && declare -f archive "build_$package" && echo "${hardening[*]}"
      "${tools}g++" --version
    } | key)
    [ -e "$directory/installed" ] || say "Building $package for $architecture"
    once "$directory" logged build_from_source "$package" "$directory"
    ln -sf "$directory"/*.a "$folder"
    cat "$directory/notice" >>"$folder/notices"
  done
  directory=$work/toml-$architecture-$({
    dpkg-query --show libtomlplusplus-dev && declare -f archive && "${tools}g++" --version
  } | key)
  once "$directory" logged build_from_toml_headers "$directory"
  ln -sf "$directory"/*.a "$folder"
  for package in libcli11-dev libboost1.81-dev libtomlplusplus-dev nlohmann-json3-dev; do
    notice "$(dpkg-query --show "$package")" "/usr/share/doc/$package/copyright"
  done >>"$folder/notices"
  # Later releases of GCC have the licence of Debian's.
  notice "GCC's libstdc++ and libgcc" /usr/share/doc/libstdc++6/copyright >>"$folder/notices"
}
