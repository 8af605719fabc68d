# SPDX-License-Identifier: Apache-2.0
vcp_module(
  fl
  SOURCES accountant.cpp
          center.cpp
          cohort.cpp
          incoming.cpp
          kernels.cpp
          key_stream.cpp
          model_file.cpp
          noise.cpp
          parallel.cpp
          privacy.cpp
          private_center.cpp
          round.cpp
          rules/adaptive.cpp
          rules/fedavg.cpp
          rules/fedavgm.cpp
          rules/fedbuff.cpp
          rules/fedprox.cpp
          rules/krum.cpp
          rules/order_statistics.cpp
          safetensors.cpp
          strategy.cpp
  LINKS base
  PUBLIC Threads::Threads
  PRIVATE PkgConfig::SODIUM)

# Disable fused multiply-add, so that results are bit-identical on every machine.
target_compile_options(vcp_fl PRIVATE -ffp-contract=off)
# The loops over parameters are vectorised in every build.
set_source_files_properties(kernels.cpp noise.cpp PROPERTIES COMPILE_OPTIONS -O3)
