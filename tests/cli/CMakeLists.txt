# SPDX-License-Identifier: Apache-2.0
# Only the files under test are compiled, because the whole program takes long with sanitizers.
set(tested signal_callback.cpp
           commands/completion.cpp
           sweep/csv.cpp
           sweep/csv_values.cpp
           sweep/json_cells.cpp
           output/curve.cpp
           files/files.cpp
           id_kinds.cpp
           json/exact.cpp
           json/responses.cpp
           json/text.cpp
           output/columns.cpp
           files/output_file.cpp
           files/result_record.cpp
           output/progress.cpp
           submit/submission.cpp
           sweep/sweep.cpp)
list(TRANSFORM tested PREPEND "${CMAKE_SOURCE_DIR}/src/cli/")
vcp_sources(tests)
vcp_test_program(cli SOURCES ${tests} ${tested} LINKS vcp::client vcp::config vcp::model
                  vcp::terminal CLI11::CLI11 nlohmann_json::nlohmann_json)
target_include_directories(test_cli PRIVATE "${CMAKE_SOURCE_DIR}/src/cli")
