# SPDX-License-Identifier: Apache-2.0
name: Toolchains
description: Installs the toolchains that Debian 12 lacks, apart from Rust.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3 # The tests use it too.
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - run: scripts/install-toolchains --all
      shell: bash
    # ccache would know the compiler by its date, which is new in each run.
    - run: echo 'CCACHE_COMPILERCHECK=%compiler% --version' >>"$GITHUB_ENV"
      shell: bash
