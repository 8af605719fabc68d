# SPDX-License-Identifier: Apache-2.0
# Links the programs with the archives in the folder `libraries` of the build directory, which
# scripts/release fills. It is that build's CMAKE_PROJECT_INCLUDE. Libraries are found as usual and
# then replaced, so on amd64 most objects are those of the preset `release`, and ccache has them.

set(_archives "${CMAKE_BINARY_DIR}/libraries")
set(CMAKE_SKIP_RPATH ON)

if(CMAKE_CROSSCOMPILING)
  # Debian's headers are the same for all architectures, except for those in one folder.
  list(APPEND CMAKE_PREFIX_PATH /usr/lib/x86_64-linux-gnu/cmake)
  list(APPEND CMAKE_LIBRARY_PATH /usr/lib/x86_64-linux-gnu)
  set(CURL_INCLUDE_DIR "${_archives}/include" CACHE PATH "")
  add_compile_options("-idirafter${_archives}/include" -Wno-psabi)
endif()

# _vcp_replace(TARGET NAME...): makes an imported target link libNAME.a and the archives it needs.
function(_vcp_replace target)
  list(TRANSFORM ARGN REPLACE "(.+)" "${_archives}/lib\\1.a" OUTPUT_VARIABLE files)
  get_target_property(type ${target} TYPE)
  if(type STREQUAL "INTERFACE_LIBRARY")
    set_property(TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES ${files})
  else()
    list(POP_FRONT files first)
    set_target_properties(${target} PROPERTIES IMPORTED_CONFIGURATIONS RELWITHDEBINFO
                                               IMPORTED_LOCATION_RELWITHDEBINFO "${first}")
    set_property(TARGET ${target} APPEND PROPERTY INTERFACE_LINK_LIBRARIES ${files})
  endif()
endfunction()

function(_vcp_link_portably)
  if(NOT TARGET tab_core)
    message(FATAL_ERROR "A released vcpd must have the sandbox for browsers; see above for what it needs")
  endif()
  set_property(TARGET CURL::libcurl PROPERTY INTERFACE_LINK_LIBRARIES) # It names libcurl.so again.
  _vcp_replace(CURL::libcurl curl ssl crypto)
  _vcp_replace(fmt::fmt fmt)
  _vcp_replace(OpenSSL::Crypto crypto)
  _vcp_replace(OpenSSL::SSL ssl)
  _vcp_replace(PkgConfig::LIBPQ pq pgcommon_shlib pgport_shlib ssl crypto)
  _vcp_replace(PkgConfig::ROCKSDB rocksdb snappy z bz2 lz4 zstd gflags)
  _vcp_replace(PkgConfig::SODIUM sodium)
  _vcp_replace(PkgConfig::TCMALLOC tcmalloc_minimal)
  _vcp_replace(PkgConfig::TOMLPLUSPLUS tomlplusplus)
  _vcp_replace(PkgConfig::UTF8PROC utf8proc)
  _vcp_replace(PkgConfig::XXHASH xxhash)
  _vcp_replace(PkgConfig::ZLIB z)
  _vcp_replace(prometheus-cpp::core prometheus-cpp-core)
  _vcp_replace(spdlog::spdlog spdlog)

  add_library(vcp_sd_daemon STATIC "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/sd_daemon.cpp")
  set_property(TARGET PkgConfig::SYSTEMD PROPERTY INTERFACE_LINK_LIBRARIES vcp_sd_daemon)
  add_library(vcp_static_glibc OBJECT "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/static_glibc.cpp")

  foreach(program vcp vcp-load vcp-node)
    target_link_libraries(${program} PRIVATE vcp_static_glibc)
    target_link_options(${program} PRIVATE -static-pie "-B${_archives}")
  endforeach()
  # With a shared glibc, vcpd finds its database and its users as the system's other programs do.
  target_link_options(vcpd PRIVATE -static-libstdc++ -static-libgcc)
  add_library(vcp_older_glibc OBJECT "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/older_glibc.cpp")
  target_link_libraries(vcpd PRIVATE vcp_older_glibc)
  target_link_options(vcpd PRIVATE LINKER:--wrap=arc4random,--wrap=_dl_find_object)
  set_property(TARGET vcp vcp-load vcp-node vcpd APPEND PROPERTY LINK_OPTIONS -s
               LINKER:--gc-sections,-z,relro,-z,now)
endfunction()
cmake_language(DEFER CALL _vcp_link_portably)

# The packages also hold these files, which scripts/release has put there by then.
set(_dist "${CMAKE_SOURCE_DIR}/build/dist")
install(PROGRAMS "${_dist}/vcp-node-linux-amd64" "${_dist}/vcp-node-linux-arm64" DESTINATION bin
        COMPONENT vcpd)
install(FILES "${_dist}/vcp-machine-code-amd64.tar.gz" DESTINATION lib/vcpd COMPONENT vcpd)
install(FILES "${_dist}/vcp-machine-code-arm64.tar.gz" DESTINATION lib/vcpd COMPONENT vcpd OPTIONAL)
foreach(package vcp vcp-node) # vcpd depends on vcp, and loads its code.
  install(DIRECTORY "${_dist}-scratch/amd64/vcp-machine-code/" DESTINATION lib/${package}/machine-code
          COMPONENT ${package})
endforeach()
foreach(package vcp vcp-node vcpd)
  install(FILES "${_dist}/NOTICES.txt" DESTINATION share/doc/${package} COMPONENT ${package})
endforeach()
