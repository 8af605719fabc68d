# SPDX-License-Identifier: Apache-2.0
# actionlint accepts this workflow, but it has not run on GitHub.
name: Release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    container: rust:1.95-bookworm # Debian 12 with git, and rustup for the inference program
    steps:
      - uses: actions/checkout@v5
      - run: scripts/release --all-interpreters
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: build/dist
