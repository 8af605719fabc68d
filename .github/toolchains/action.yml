# SPDX-License-Identifier: Apache-2.0
name: Toolchains
description: Installs the toolchains that Debian 12 lacks, apart from Rust.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2 # The tests use it too.
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - name: Install GCC and CMake
      shell: bash
      run: |
        micromamba create --quiet --yes --prefix /opt/gcc --channel conda-forge gxx=16
        micromamba create --quiet --yes --prefix /opt/cmake --channel conda-forge cmake=4.4
        ln -s /opt/cmake/bin/{cmake,cpack,ctest} /usr/local/bin
        # This GCC would otherwise use conda-forge's C library, and not find Debian's packages.
        for name in cc c++ gcc g++; do
          printf '#!/bin/sh\nexec /opt/gcc/bin/%s --sysroot=/ "$@"\n' $name >/usr/local/bin/$name
          chmod +x /usr/local/bin/$name
        done
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/setup-go@v6
      with:
        go-version: '1.27'
        cache: false
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-node@v6
      with:
        node-version: 26
