# SPDX-License-Identifier: Apache-2.0
vcp_module(terminal LINKS base)
vcp_compile_quickly(vcp_terminal)
