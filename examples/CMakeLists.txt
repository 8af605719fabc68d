# SPDX-License-Identifier: Apache-2.0
# The example programs in ${CMAKE_BINARY_DIR}/examples, where clang can build for WebAssembly.
if(WASM_CLANG)
  set(directory "${CMAKE_BINARY_DIR}/examples")
  set(outputs wordcount.wasm sha256.wasm digits.wasm longrun.wasm score.wasm reverse.wat
              report.wasm split.wasm fit.wasm compare.wasm fit.py data.csv)
  list(TRANSFORM outputs PREPEND "${directory}/")
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND "${CMAKE_COMMAND}" -E env "WASM_CLANG=${WASM_CLANG}" "${CMAKE_CURRENT_SOURCE_DIR}/build"
            "${directory}"
    DEPENDS build wordcount/wordcount.c sha256/sha256.c digits/digits.c longrun/longrun.c score/score.c wat/reverse.wat
            sales/report.c sales/split.c sales/fit.c sales/compare.c sales/table.h sales/fit.py sales/data.csv
    COMMENT "Building the example programs"
    VERBATIM)
  add_custom_target(examples ALL DEPENDS "${directory}/wordcount.wasm")
else()
  message(STATUS "Examples are not built: clang-19 or wasi-libc is missing (see examples/build)")
endif()
