# SPDX-License-Identifier: Apache-2.0
# The manual's site, which scripts/manual builds. hooks.py takes the navigation from docs/README.md.
#
# The site must load nothing from other hosts. That rules out web fonts, and `repo_url`, with which
# the theme asks GitHub for the repository's stars.
site_name: Ambient VCP
docs_dir: ../../docs
site_dir: ../../build/manual
hooks: [hooks.py]

theme:
  name: material
  font: false
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [content.code.copy, navigation.footer, navigation.top, search.highlight, toc.follow]
  palette:
    - media: '(prefers-color-scheme: light)'
      scheme: default
      primary: black
      accent: blue
      toggle: {icon: material/weather-night, name: Switch to dark colours}
    - media: '(prefers-color-scheme: dark)'
      scheme: slate
      primary: black
      accent: blue
      toggle: {icon: material/weather-sunny, name: Switch to light colours}
extra_css: [assets/manual.css]
extra:
  polyfills: [assets/iframe-worker.js]

plugins:
  - search:
      # Underscores do not separate words, so that settings and fields are found by their names.
      separator: '[\s\-,:;!=\[\]()"`/|{}]+|\.(?!\d)'
  - offline

markdown_extensions:
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
  # These follow GitHub's rules for backslashes and lists.
  - pymdownx.escapeall
  - sane_lists

validation:
  omitted_files: ignore # hooks.py reports them, and names the index.
  absolute_links: warn
  anchors: warn
  unrecognized_links: warn
