# SPDX-License-Identifier: Apache-2.0
vcp_module(
  zk
  SOURCES curve.cpp
          field.cpp
          glv.cpp
          groth16.cpp
          poseidon.cpp
          side_by_side.cpp
          verifier_adx.cpp
          verifier_portable.cpp
          formats/arkworks.cpp
          formats/binfile.cpp
          formats/ceremony.cpp
          formats/circom.cpp
          formats/circuit.cpp
          formats/elements.cpp
          formats/files.cpp
          formats/findings.cpp
          formats/gnark.cpp
          formats/points.cpp
          formats/presentation.cpp
          formats/receipt_releases.cpp
          formats/receipts.cpp
          formats/snarkjs.cpp
          formats/verify.cpp
          formats/words.cpp
          prover/key_prover_adx.cpp
          prover/key_prover_portable.cpp
          prover/mapped_file.cpp
          prover/parallel.cpp
          prover/prover.cpp
          setup/arithmetic_adx.cpp
          setup/arithmetic_portable.cpp
          setup/contribute.cpp
          setup/export_key.cpp
          setup/set_up.cpp
          setup/transcript.cpp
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
set(VCP_ZK_ARITHMETIC_OPTIONS ${arithmetic} CACHE INTERNAL "how the arithmetic of zk is compiled")
set_source_files_properties(curve.cpp field.cpp glv.cpp side_by_side.cpp verifier_adx.cpp
                            verifier_portable.cpp
                            prover/key_prover_adx.cpp prover/key_prover_portable.cpp
                            setup/arithmetic_adx.cpp setup/arithmetic_portable.cpp
                            setup/export_key.cpp setup/transcript.cpp
                            PROPERTIES COMPILE_OPTIONS "${VCP_ZK_ARITHMETIC_OPTIONS}")
