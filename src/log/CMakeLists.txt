# SPDX-License-Identifier: Apache-2.0
vcp_module(
  log
  SOURCES canonical_json.cpp
          chain.cpp
          checkpoint.cpp
          comparisons.cpp
          cosignature.cpp
          key.cpp
          member.cpp
          merkle.cpp
          method.cpp
          monitor.cpp
          note.cpp
          receipt.cpp
          receipt_check.cpp
          tile.cpp
          tile_path.cpp
          tree.cpp
  LINKS base
  INSTALLS checkpoint.hpp cosignature.hpp merkle.hpp note.hpp receipt.hpp receipt_check.hpp)
