# SPDX-License-Identifier: Apache-2.0
vcp_module(
  fl
  LINKS base
  PUBLIC Threads::Threads
  PRIVATE OpenSSL::Crypto PkgConfig::SODIUM)

# Disable fused multiply-add, so that results are bit-identical on every machine.
target_compile_options(vcp_fl PRIVATE -ffp-contract=off)
# The loops over parameters are vectorised in every build.
set_source_files_properties(kernels.cpp noise.cpp secure/masked_mean.cpp PROPERTIES COMPILE_OPTIONS -O3)
