# SPDX-License-Identifier: Apache-2.0
vcp_module(
  log
  LINKS base
  INSTALLS checkpoint.hpp cosignature.hpp merkle.hpp note.hpp receipt.hpp receipt_check.hpp)
