# SPDX-License-Identifier: Apache-2.0
vcp_module(model LINKS base PRIVATE fmt::fmt)
