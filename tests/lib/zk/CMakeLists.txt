# SPDX-License-Identifier: Apache-2.0
vcp_test(
  zk
  field/curve_test.cpp
  field/eip_test.cpp
  field/field_test.cpp
  groth16/groth16_test.cpp
  groth16/commitments_test.cpp
  field/hash_to_field_test.cpp
  field/lanes_test.cpp
  field/pairing_test.cpp
  field/poseidon_test.cpp
  reference.cpp
  formats/binary_test.cpp
  formats/circom_test.cpp
  formats/circuit_test.cpp
  formats/files_test.cpp
  formats/fixture.cpp
  formats/receipts_test.cpp
  formats/snarkjs_test.cpp
  prover/msm_test.cpp
  prover/ntt_test.cpp
  prover/prover_test.cpp
  setup/setup_test.cpp)
target_link_libraries(test_zk PRIVATE nlohmann_json::nlohmann_json)

# What instantiates the arithmetic, and the reference, which multiplies large integers by the million.
set_source_files_properties(field/curve_test.cpp field/field_test.cpp groth16/groth16_test.cpp field/lanes_test.cpp
                            field/pairing_test.cpp prover/msm_test.cpp prover/ntt_test.cpp reference.cpp
                            PROPERTIES COMPILE_OPTIONS "${VCP_ZK_ARITHMETIC_OPTIONS}")

set_source_files_properties(prover/prover_test.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_subdirectory(peers)

vcp_fuzz(zk_key ../../fuzz/lib/zk_key.cpp LINKS vcp::zk)
vcp_fuzz(zk_proof ../../fuzz/lib/zk_proof.cpp LINKS vcp::zk)
vcp_fuzz(zk_circom ../../fuzz/lib/zk_circom.cpp LINKS vcp::zk)
if(TARGET fuzz_zk_proof)
  target_include_directories(fuzz_zk_proof PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/zk")
  target_include_directories(fuzz_zk_circom PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/zk")
endif()
