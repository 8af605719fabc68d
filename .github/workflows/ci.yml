# SPDX-License-Identifier: Apache-2.0
# actionlint accepts this workflow, but it has not run on GitHub.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: rust:1.95-bookworm # Debian 12 with git, and rustup for the inference program
      options: --init --privileged --shm-size=2g # Tests boot systemd, mount disks and run browsers.
    steps:
      - uses: actions/checkout@v5
      # A run with an empty cache cannot finish every step; the next one continues.
      - uses: actions/cache@v5
        with:
          path: ~/.cache
          key: ci-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ci-
      - run: .ci/run
