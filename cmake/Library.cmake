# SPDX-License-Identifier: Apache-2.0
# Installs the package for find_package(AmbientVCP): vcp::client, vcp::zk and vcp::log.

include(CMakePackageConfigHelpers)
set(directory "${CMAKE_INSTALL_LIBDIR}/cmake/AmbientVCP")
write_basic_package_version_file("${PROJECT_BINARY_DIR}/AmbientVCPConfigVersion.cmake"
                                 COMPATIBILITY AnyNewerVersion)
install(EXPORT AmbientVCP FILE AmbientVCPTargets.cmake NAMESPACE vcp:: DESTINATION ${directory}
        COMPONENT library)
install(FILES "${PROJECT_BINARY_DIR}/AmbientVCPConfigVersion.cmake"
              "${CMAKE_CURRENT_LIST_DIR}/AmbientVCPConfig.cmake"
        DESTINATION ${directory} COMPONENT library)
