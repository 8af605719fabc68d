# SPDX-License-Identifier: Apache-2.0
vcp_module(rounds LINKS base fl log model)
