# SPDX-License-Identifier: Apache-2.0
vcp_module(terminal LINKS base)
vcp_optimise_lightly(vcp_terminal)
