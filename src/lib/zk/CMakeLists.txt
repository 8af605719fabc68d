# SPDX-License-Identifier: Apache-2.0
vcp_module(
  zk
  LINKS base
  PRIVATE PkgConfig::SODIUM
  INSTALLS curve.hpp field.hpp groth16.hpp verify.hpp)

# The arithmetic is optimised in every configuration, because tests otherwise run thirty times
# slower. It works in general-purpose registers, and GCC would copy freshly stored limbs through
# vector registers, which stalls. It has no buffers for a stack canary to protect. The benchmarks
# and tests that instantiate the same templates use the same options.
set(arithmetic -O2)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND arithmetic -fno-stack-protector)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    list(APPEND arithmetic
         -mtune-ctrl=^sse_unaligned_load_optimal,^sse_unaligned_store_optimal)
  endif()
endif()
if(VCP_COVERAGE)
  # With counters, Clang finds too few registers for the assembly.
  list(APPEND arithmetic -fno-profile-instr-generate -fno-coverage-mapping)
endif()
set(VCP_ZK_ARITHMETIC_OPTIONS ${arithmetic} CACHE INTERNAL "how the arithmetic of zk is compiled")
set_source_files_properties(field/curve.cpp field/field.cpp field/glv.cpp groth16/side_by_side.cpp groth16/verifier_adx.cpp
                            groth16/verifier_portable.cpp
                            prover/key_prover_adx.cpp prover/key_prover_portable.cpp
                            setup/arithmetic_adx.cpp setup/arithmetic_portable.cpp
                            setup/export_key.cpp setup/known_tau.cpp setup/transcript.cpp
                            PROPERTIES COMPILE_OPTIONS "${VCP_ZK_ARITHMETIC_OPTIONS}")
