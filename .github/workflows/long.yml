# SPDX-License-Identifier: Apache-2.0
# Runs scripts/test --long every night.
# actionlint accepts this workflow, but it has not run on GitHub.
name: Long tests
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency: long
jobs:
  long:
    uses: ./.github/workflows/ci.yml
    with:
      long: true
