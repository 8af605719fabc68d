# SPDX-License-Identifier: Apache-2.0
# The example programs in ${CMAKE_BINARY_DIR}/examples, where clang can build for WebAssembly.
if(WASM_CLANG)
  set(directory "${CMAKE_BINARY_DIR}/examples")
  add_custom_command(
    OUTPUT "${directory}/wordcount.wasm" "${directory}/sha256.wasm"
           "${directory}/digits.wasm" "${directory}/longrun.wasm" "${directory}/score.wasm" "${directory}/reverse.wat"
    COMMAND "${CMAKE_COMMAND}" -E env "WASM_CLANG=${WASM_CLANG}" "${CMAKE_CURRENT_SOURCE_DIR}/build"
            "${directory}"
    DEPENDS build wordcount/wordcount.c sha256/sha256.c digits/digits.c longrun/longrun.c score/score.c wat/reverse.wat
    COMMENT "Building the example programs"
    VERBATIM)
  add_custom_target(examples ALL DEPENDS "${directory}/wordcount.wasm")
else()
  message(STATUS "Examples are not built: clang-19 or wasi-libc is missing (see examples/build)")
endif()
