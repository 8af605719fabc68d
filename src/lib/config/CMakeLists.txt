# SPDX-License-Identifier: Apache-2.0
vcp_module(config LINKS base PRIVATE CLI11::CLI11 PkgConfig::TOMLPLUSPLUS)
vcp_compile_quickly(vcp_config)
