# SPDX-License-Identifier: Apache-2.0
# actionlint accepts this workflow, but it has not run on GitHub.
name: Release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm # Debian 12 with git and rustup
      options: --init --privileged # The emulator and the tests mount file systems.
      volumes: # A runner promises only 14 GB. These hold tools that we do not use.
        - /usr/local/.ghcup:/unused/haskell
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
        - /usr/share/swift:/unused/swift
    steps:
      - uses: actions/checkout@v7
      # vcpd rightly refuses code below a folder of another user, and these belong to the runner's.
      - name: Take over the checkout and the home folder
        run: chown -R root "$GITHUB_WORKSPACE" ~ && chown root /__w "${GITHUB_WORKSPACE%/*}" /github
      - name: Make room on the disk
        if: runner.environment == 'github-hosted'
        run: find /unused -mindepth 2 -delete && df -h .
      - uses: ./.github/toolchains
      - name: Compare the tag with the version
        if: github.event_name == 'push'
        run: grep -F "version = \"${GITHUB_REF_NAME#v}\"" clients/python/pyproject.toml
      - run: scripts/install-dependencies --all
      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: ~/.cache
          key: release-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: release-
      # A job ends after six hours. The build stops sooner, so that a rerun can continue from the cache.
      - run: timeout 5h scripts/release --all-interpreters
      # The tests may fail or use up the job's time, so the cache is saved before them.
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() && steps.cache.outcome == 'success' }}
        with:
          path: ~/.cache
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - name: Test the files, and accept no skipped test
        run: |
          ls build/dist/vcp-machine-code-arm64.tar.gz
          scripts/python -B -m pytest -ra tests/e2e/install/release_suite.py \
            --bin-dir build/portable-amd64/bin --junit-xml build/release.xml
          grep -q ' skipped="0"' build/release.xml
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/dist

  # Only this job may write to the repository, and it runs nothing that the build has fetched.
  publish:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: sha256sum --check --strict SHA256SUMS
      - name: Attach the files to a release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          tag=$GITHUB_REF_NAME home=$GITHUB_SERVER_URL/$GH_REPO
          # A tag that was made on GitHub's web page has a release already.
          if gh release view "$tag"; then exec gh release upload "$tag" ./*; fi
          gh release create "$tag" ./* --verify-tag --title "Ambient VCP ${tag#v}" --notes-file - <<END
          Read [what is new]($home/blob/$tag/docs/release-notes.md) and [how to install it]($home/blob/$tag/docs/operating/installing.md). To try it, run this in a checkout:

              scripts/quickstart --from $home/releases/download/$tag
          END
