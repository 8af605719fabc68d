# SPDX-License-Identifier: Apache-2.0
vcp_bench(bench_json micro/json.cpp
          LINKS vcp::base benchmark::benchmark_main nlohmann_json::nlohmann_json)
vcp_bench(bench_committer micro/committer.cpp
          LINKS vcp::store benchmark::benchmark_main Boost::headers)
vcp_bench(bench_copy_out micro/copy_out.cpp LINKS vcp::scheduler benchmark::benchmark_main)
vcp_bench(bench_wasm micro/wasm.cpp LINKS vcp::wasm benchmark::benchmark)

pkg_check_modules(OPENBLAS QUIET IMPORTED_TARGET openblas)
if(OPENBLAS_FOUND)
  vcp_bench(bench_matrix peers/matrix.cpp LINKS vcp::wasm benchmark::benchmark PkgConfig::OPENBLAS)
  target_include_directories(bench_matrix PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm")
endif()

vcp_bench(bench_fl micro/fl.cpp LINKS vcp::fl benchmark::benchmark)
target_include_directories(bench_fl PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/fl")
vcp_bench(fl_round peers/fl_round.cpp LINKS vcp::fl)
vcp_bench(fl_secure_round peers/fl_secure_round.cpp LINKS vcp::server)
vcp_bench(bench_zk micro/zk.cpp LINKS vcp::zk benchmark::benchmark_main)
target_include_directories(bench_zk PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/zk")
set_source_files_properties(micro/zk.cpp peers/trapdoor_ptau.cpp PROPERTIES COMPILE_OPTIONS "${VCP_ZK_ARITHMETIC_OPTIONS}")
vcp_bench(trapdoor_ptau peers/trapdoor_ptau.cpp LINKS vcp::zk)
target_include_directories(trapdoor_ptau PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/zk")
vcp_bench(bench_log micro/log.cpp LINKS vcp::log benchmark::benchmark_main)
vcp_bench(bench_receipts micro/receipts.cpp LINKS vcp::server benchmark::benchmark_main)
vcp_bench(bench_placement micro/placement.cpp LINKS vcp::scheduler benchmark::benchmark_main)
target_include_directories(bench_placement PRIVATE "${CMAKE_SOURCE_DIR}/src/scheduler")

vcp_bench(http_null load/harness/http_null.cpp LINKS vcp::http)
vcp_bench(ended_tasks load/harness/ended_tasks.cpp LINKS vcp::server)
target_include_directories(ended_tasks PRIVATE "${CMAKE_SOURCE_DIR}/src/server")
