# SPDX-License-Identifier: Apache-2.0
vcp_module(config LINKS base PRIVATE CLI11::CLI11 tomlplusplus::tomlplusplus)
vcp_optimise_lightly(vcp_config)
vcp_runs_rarely(vcp_config)
