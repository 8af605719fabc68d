# SPDX-License-Identifier: Apache-2.0
# Describes this machine's Boost. Debian's own description would lead to native libraries.
set(Boost_INCLUDE_DIR "${vcp_packages}/usr/include")
set(Boost_INCLUDE_DIRS "${Boost_INCLUDE_DIR}")
set(Boost_VERSION_STRING "${Boost_VERSION}")
set(Boost_MAJOR_VERSION "${Boost_VERSION_MAJOR}")
set(Boost_MINOR_VERSION "${Boost_VERSION_MINOR}")
set(Boost_SUBMINOR_VERSION "${Boost_VERSION_PATCH}")
set(Boost_LIBRARIES "")

set(vcp_without_code
  headers boost system date_time diagnostic_definitions disable_autolinking dynamic_linking)
foreach(name IN LISTS vcp_without_code Boost_FIND_COMPONENTS)
  string(TOUPPER "${name}" vcp_name)
  list(FIND vcp_without_code "${name}" vcp_index)
  if(vcp_index EQUAL -1)
    find_library(vcp_boost_${name} boost_${name} HINTS ${BOOST_LIBRARYDIR})
  endif()
  if(vcp_index GREATER -1 OR vcp_boost_${name})
    if(NOT TARGET Boost::${name})
      add_library(Boost::${name} INTERFACE IMPORTED)
      set_target_properties(Boost::${name} PROPERTIES
        INTERFACE_INCLUDE_DIRECTORIES "${Boost_INCLUDE_DIR}"
        INTERFACE_LINK_LIBRARIES "${vcp_boost_${name}}")
    endif()
    set(Boost_${name}_FOUND TRUE)
    set(Boost_${vcp_name}_FOUND TRUE)
    set(Boost_${vcp_name}_LIBRARY Boost::${name})
    list(APPEND Boost_LIBRARIES ${vcp_boost_${name}})
  else()
    message(NOTICE "vcp-build: warning: boost_${name} is a compiled library. Build it from its "
      "sources with vcp-build, and name its folder with CMAKE_PREFIX_PATH.")
    if(Boost_FIND_REQUIRED_${name})
      set(Boost_FOUND FALSE)
    endif()
  endif()
endforeach()
