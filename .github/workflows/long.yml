# SPDX-License-Identifier: Apache-2.0
# Runs scripts/test --long every night, beginning with the parts whose verdicts are oldest.
# actionlint accepts this workflow, but it has not run on GitHub.
name: Long tests
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency: long # A run continues from the verdicts of the one before.
jobs:
  long:
    uses: ./.github/workflows/ci.yml
    with:
      long: true
