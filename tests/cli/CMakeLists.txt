# SPDX-License-Identifier: Apache-2.0
# Only the files under test are compiled, because the whole program takes long with sanitizers.
set(tested base/signal_callback.cpp
           base/shared_lists.cpp
           commands/completion.cpp
           base/csv/csv.cpp
           base/csv/csv_values.cpp
           base/csv/json_cells.cpp
           base/output/curve.cpp
           base/files/files.cpp
           api/id_kinds.cpp
           base/json/exact.cpp
           api/responses.cpp
           base/json/text.cpp
           base/output/columns.cpp
           base/files/output_file.cpp
           tasks/results/result_record.cpp
           base/output/progress.cpp
           tasks/submission.cpp
           sweep/sweep.cpp)
list(TRANSFORM tested PREPEND "${CMAKE_SOURCE_DIR}/src/cli/")
vcp_sources(tests)
vcp_test_program(cli SOURCES ${tests} ${tested} LINKS vcp::client vcp::config vcp::model
                  vcp::terminal CLI11::CLI11 nlohmann_json::nlohmann_json vcp_shared_files)
target_include_directories(test_cli PRIVATE "${CMAKE_SOURCE_DIR}/src/cli")
