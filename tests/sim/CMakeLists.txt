# SPDX-License-Identifier: Apache-2.0
# A seed that fails is printed; `sim --seed N` is that run again.
add_executable(
  sim
  bucket/object_store.cpp
  site/database.cpp
  site/disk.cpp
  jobs/job_clients.cpp
  jobs/job_promises.cpp
  link.cpp
  machine.cpp
  program.cpp
  promises/answers.cpp
  promises/promises.cpp
  promises/records.cpp
  promises/steps.cpp
  promises/trust.cpp
  promises/waiting.cpp
  retries/checker.cpp
  retries/gateway.cpp
  retries/repair_promises.cpp
  retries/retrier.cpp
  server.cpp
  site/shared_site.cpp
  site/sharer.cpp
  sim.cpp
  site/single_site.cpp
  stretches/claims.cpp
  stretches/keepers.cpp
  stretches/stretch_promises.cpp
  submitter.cpp
  webhooks/receivers.cpp
  webhooks/webhook_promises.cpp
  world.cpp)
target_include_directories(sim PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/store" "${CMAKE_SOURCE_DIR}/tests")
target_link_libraries(sim PRIVATE vcp::server CLI11::CLI11 spdlog::spdlog)
add_test(NAME sim.seeds COMMAND sim --seeds 20)
add_test(NAME sim.replays COMMAND sim --seeds 10 --twice)
set_tests_properties(sim.seeds sim.replays PROPERTIES LABELS "unit;quick" TIMEOUT ${VCP_UNIT_TIMEOUT})
if(NOT VCP_SANITIZE) # The first seeds reach the same code.
  add_test(NAME sim.more_seeds COMMAND sim --first 20 --seeds 180)
  set_tests_properties(sim.more_seeds PROPERTIES LABELS unit TIMEOUT ${VCP_UNIT_TIMEOUT})
endif()
add_dependencies(unit_tests sim)
add_dependencies(quick_tests sim)

vcp_bench(sim_copies copies.cpp LINKS vcp::scheduler CLI11::CLI11)
target_include_directories(sim_copies PRIVATE "${CMAKE_SOURCE_DIR}/tests")

vcp_bench(sim_cheats cheats.cpp stretches/day_mesh.cpp LINKS vcp::scheduler CLI11::CLI11)
target_include_directories(sim_cheats PRIVATE "${CMAKE_SOURCE_DIR}/tests")

vcp_bench(sim_mixed mixed/list_scheduling.cpp mixed/main.cpp mixed/mesh.cpp mixed/workload.cpp
          "${CMAKE_SOURCE_DIR}/src/node/leases/prefetch.cpp" LINKS vcp::scheduler CLI11::CLI11)
target_include_directories(sim_mixed PRIVATE "${CMAKE_SOURCE_DIR}/src/node" "${CMAKE_SOURCE_DIR}/tests")
if(NOT VCP_SANITIZE) # Its goals are in simulated time, so they do not depend on the machine.
  add_test(NAME sim.mixed COMMAND sim_mixed --seeds 2)
  add_test(NAME sim.mixed_with_older_nodes COMMAND sim_mixed --seeds 1 --older-nodes --only times)
  set_tests_properties(sim.mixed sim.mixed_with_older_nodes PROPERTIES LABELS unit TIMEOUT ${VCP_UNIT_TIMEOUT})
  set_target_properties(sim_mixed PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_dependencies(unit_tests sim_mixed)
endif()
