# SPDX-License-Identifier: Apache-2.0
vcp_module(
  log
  SOURCES canonical_json.cpp
          checkpoint.cpp
          cosignature.cpp
          key.cpp
          merkle.cpp
          monitor.cpp
          note.cpp
          receipt.cpp
          tile.cpp
          tile_path.cpp
          tree.cpp
  LINKS base
  INSTALLS checkpoint.hpp merkle.hpp note.hpp receipt.hpp)
