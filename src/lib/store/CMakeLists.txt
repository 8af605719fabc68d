# SPDX-License-Identifier: Apache-2.0
if(VCP_WITH_POSTGRESQL)
  set(left_out "/not_built\\.cpp$")
else()
  set(left_out "/postgresql/(libpq/.*|(election/)?(renewals|term|shared_store|snapshots)\\.cpp)$")
endif()
vcp_module(
  store
  EXCLUDES "${left_out}"
  LINKS base
  PRIVATE PkgConfig::ROCKSDB PkgConfig::SODIUM PkgConfig::XXHASH spdlog::spdlog Threads::Threads)
if(VCP_WITH_POSTGRESQL)
  target_link_libraries(vcp_store PRIVATE PkgConfig::LIBPQ)
endif()
