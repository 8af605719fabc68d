# SPDX-License-Identifier: Apache-2.0
# One CMake library a module. The public headers of a module are visible only to what links it,
# so including a header of a module that is not linked does not compile.

# vcp_sources(VARIABLE [INCLUDES regex] [EXCLUDES regex]): the .cpp files below the current folder.
# The expressions are matched against paths that begin with "/" at that folder.
function(vcp_sources variable)
  cmake_parse_arguments(arg "" "INCLUDES;EXCLUDES" "" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *.cpp)
  list(TRANSFORM sources PREPEND /)
  if(arg_INCLUDES)
    list(FILTER sources INCLUDE REGEX "${arg_INCLUDES}")
  endif()
  if(arg_EXCLUDES)
    list(FILTER sources EXCLUDE REGEX "${arg_EXCLUDES}")
  endif()
  list(TRANSFORM sources PREPEND "${CMAKE_CURRENT_SOURCE_DIR}")
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# vcp_module(NAME [INCLUDES regex] [EXCLUDES regex] [LINKS module...] [PUBLIC library...]
#            [PRIVATE library...] [INSTALLS header...]): a library of the current folder's sources.
# INSTALLS are headers for other projects, and so a public interface.
function(vcp_module name)
  cmake_parse_arguments(arg "" "INCLUDES;EXCLUDES" "LINKS;PUBLIC;PRIVATE;INSTALLS" ${ARGN})
  # Each module sees a directory that holds only its own public headers.
  set(view "${PROJECT_BINARY_DIR}/include/${name}")
  file(MAKE_DIRECTORY "${view}/vcp")
  if(EXISTS "${PROJECT_SOURCE_DIR}/include/vcp/${name}")
    file(CREATE_LINK "${PROJECT_SOURCE_DIR}/include/vcp/${name}" "${view}/vcp/${name}" SYMBOLIC)
  endif()

  vcp_sources(sources INCLUDES "${arg_INCLUDES}" EXCLUDES "${arg_EXCLUDES}")
  add_library(vcp_${name} STATIC ${sources})
  add_library(vcp::${name} ALIAS vcp_${name})
  target_include_directories(vcp_${name} PUBLIC "$<BUILD_INTERFACE:${view}>" PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
  target_compile_features(vcp_${name} INTERFACE cxx_std_23)
  list(TRANSFORM arg_LINKS PREPEND vcp::)
  foreach(link IN LISTS arg_LINKS)
    if(NOT TARGET ${link})
      message(FATAL_ERROR "vcp::${name} may not link ${link}, which is not below it")
    endif()
  endforeach()
  target_link_libraries(vcp_${name} PUBLIC ${arg_LINKS} ${arg_PUBLIC} PRIVATE ${arg_PRIVATE})
  vcp_link_first(vcp_${name})

  if(arg_INSTALLS AND PROJECT_IS_TOP_LEVEL)
    set_target_properties(vcp_${name} PROPERTIES EXPORT_NAME ${name})
    install(TARGETS vcp_${name} EXPORT AmbientVCP COMPONENT library
            INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
    list(TRANSFORM arg_INSTALLS PREPEND "${PROJECT_SOURCE_DIR}/include/vcp/${name}/")
    install(FILES ${arg_INSTALLS} DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/vcp/${name}"
            COMPONENT library)
  endif()
endfunction()

# vcp_program(NAME FOLDERS folder... LINKS library...): a program of main.cpp and the folders' sources.
function(vcp_program name)
  cmake_parse_arguments(arg "" "" "FOLDERS;LINKS" ${ARGN})
  list(JOIN arg_FOLDERS "|" folders)
  vcp_sources(sources INCLUDES "^/(main\\.cpp$|${folders})")
  add_executable(${name} ${sources})
  target_include_directories(${name} PRIVATE .)
  target_link_libraries(${name} PRIVATE ${arg_LINKS})
  vcp_optimise_lightly(${name})
endfunction()

# vcp_embed(NAME HEADER_IN folder NAMESPACE namespace TYPE type PREFIX text [BASE folder] FILES file...)
# Makes the library vcp_NAME, which contains the files; see Embed.cmake. It is a separate library,
# because a target with a generated source is not compiled until everything that it links is built.
function(vcp_embed name)
  cmake_parse_arguments(arg "" "HEADER_IN;NAMESPACE;TYPE;PREFIX;BASE" "FILES" ${ARGN})
  set(script "${PROJECT_SOURCE_DIR}/cmake/Embed.cmake")
  add_custom_command(
    OUTPUT ${name}.cpp
    COMMAND "${CMAKE_COMMAND}" -D "FILES=${arg_FILES}" -D NAME=${name} -D NAMESPACE=${arg_NAMESPACE}
            -D TYPE=${arg_TYPE} -D PREFIX=${arg_PREFIX} -D "BASE=${arg_BASE}" -P "${script}"
    DEPENDS ${arg_FILES} "${script}"
    VERBATIM)
  add_library(vcp_${name} STATIC "${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp")
  target_include_directories(vcp_${name} PRIVATE ${arg_HEADER_IN})
endfunction()
