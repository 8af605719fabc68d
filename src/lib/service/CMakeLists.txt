# SPDX-License-Identifier: Apache-2.0
vcp_module(service LINKS base PUBLIC spdlog::spdlog)
vcp_optimise_lightly(vcp_service)
target_compile_definitions(vcp_service PRIVATE VCP_WITH_SYSTEMD=$<BOOL:${VCP_WITH_SYSTEMD}>)
if(VCP_WITH_SYSTEMD)
  target_link_libraries(vcp_service PRIVATE PkgConfig::SYSTEMD)
endif()
