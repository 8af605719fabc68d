# SPDX-License-Identifier: Apache-2.0
# The tools and libraries for a build without root. The step `conda` of scripts/test also uses them
# to find what new releases break, so keep them at the newest versions that can be installed together.
channels: [conda-forge, nodefaults]
dependencies:
  - benchmark=1.9.5
  - binutils=2.46.1
  - cli11=2.7.2
  - cmake=4.4.4
  - fmt=12.1.0
  - gperftools=2.18.1
  - gtest=1.17.0
  - gxx=16.2.0
  - libboost-devel=1.91.0
  - libcurl=8.23.0
  - libpq=18.6
  - libsodium=1.0.22
  - libutf8proc=2.11.3
  - ninja=1.13.2
  - nlohmann_json=3.12.0
  - openssl=3.6.5
  - pkg-config=0.29.2
  - prometheus-cpp=1.3.0
  - python=3.15.1
  - rocksdb=11.8.1
  - spdlog=1.17.0
  - tomlplusplus=3.3.0
  - xxhash=0.8.3
  - zlib=1.3.2
