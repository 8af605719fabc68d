# SPDX-License-Identifier: Apache-2.0
# Calculators are compiled as in the tests of wasm, whose main and sandbox these share.
vcp_test(circom ../wasm/main.cpp ../wasm/sandbox.cpp inputs_test.cpp
         old_calculator_test.cpp witness_test.cpp)
