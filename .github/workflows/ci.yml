# SPDX-License-Identifier: Apache-2.0
# actionlint accepts this workflow, but it has not run on GitHub.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      long:
        description: Run the steps of scripts/test --long
        type: boolean
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm # Debian 12 with git and rustup
      options: --init --privileged --shm-size=2g # Tests boot systemd, mount disks and run browsers.
      volumes: # A runner promises only 14 GB. These hold tools that we do not use.
        - /usr/local/.ghcup:/unused/haskell
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
        - /usr/share/swift:/unused/swift
    env:
      CACHE: ${{ inputs.long && 'long' || 'ci' }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # A test looks up the commits of earlier releases.
      # vcpd rightly refuses code below a folder of another user, and these belong to the runner's.
      - name: Take over the checkout and the home folder
        run: chown -R root "$GITHUB_WORKSPACE" ~ && chown root /__w "${GITHUB_WORKSPACE%/*}" /github
      - name: Make room on the disk
        if: runner.environment == 'github-hosted'
        run: find /unused -mindepth 2 -delete && df -h .
      - uses: ./.github/toolchains
      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: ~/.cache
          key: ${{ env.CACHE }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: |
            ${{ env.CACHE }}-
            ci-
      - run: ${{ inputs.long && 'scripts/test --long' || '.ci/run' }}
        # GitHub ends a job after 360 minutes, and the cache must be saved before that.
        timeout-minutes: ${{ inputs.long && 345 || 120 }}
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() && steps.cache.outcome == 'success' }}
        with:
          path: ~/.cache
          key: ${{ steps.cache.outputs.cache-primary-key }}
