# SPDX-License-Identifier: Apache-2.0
# How much each part of the code is optimised. The default build barely optimises code that runs
# rarely, so that it compiles sooner. Releases optimise all code.

set(VCP_QUICK_BUILD OFF)
if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT VCP_OPTIMISE_ALL)
  set(VCP_QUICK_BUILD ON)
endif()

# vcp_optimise_lightly(TARGET): for code that parses flags, connects parts and prints, in every
# optimised build.
function(vcp_optimise_lightly target)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release,RelWithDebInfo>:-O1>)
endfunction()

# vcp_runs_rarely(TARGET): the default build barely optimises the target.
function(vcp_runs_rarely target)
  if(VCP_QUICK_BUILD)
    target_compile_options(${target} PRIVATE -Og -g0)
    set_property(TARGET ${target} PROPERTY INTERFACE_LINK_OPTIONS) # See vcp_link_first.
  endif()
endfunction()

# vcp_parts_run_rarely(TARGET PATH...): does the same for the sources whose paths begin like one of
# these, by moving them into a library of their own. Call it once the target is complete. Both
# parts parse the same headers, so this pays only for a very large target.
function(vcp_parts_run_rarely target)
  if(NOT VCP_QUICK_BUILD)
    return()
  endif()
  list(JOIN ARGN "|" paths)
  vcp_sources(others EXCLUDES "^/(${paths})")
  get_target_property(sources ${target} SOURCES)
  set(rare ${sources})
  list(REMOVE_ITEM rare ${others})
  list(REMOVE_ITEM sources ${rare})
  set_property(TARGET ${target} PROPERTY SOURCES ${sources})

  add_library(${target}_rare STATIC ${rare})
  foreach(property COMPILE_DEFINITIONS COMPILE_OPTIONS INCLUDE_DIRECTORIES LINK_LIBRARIES)
    get_property(value TARGET ${target} PROPERTY ${property})
    set_property(TARGET ${target}_rare PROPERTY ${property} ${value})
  endforeach()
  vcp_runs_rarely(${target}_rare)
  get_property(links TARGET ${target} PROPERTY LINK_LIBRARIES)
  target_link_libraries(${target}_rare INTERFACE ${links})
  target_link_libraries(${target} PRIVATE ${target}_rare)
endfunction()

# vcp_link_first(LIBRARY): puts all of the library in front of a program's own objects. The linker
# keeps the first copy of each inline function, so a barely optimised copy would otherwise replace
# the library's, and slow it down.
function(vcp_link_first library)
  if(VCP_QUICK_BUILD)
    set(whole "SHELL:-Wl,--whole-archive \"$<TARGET_FILE:${library}>\" -Wl,--no-whole-archive")
    target_link_options(${library} INTERFACE "$<BUILD_INTERFACE:${whole}>")
  endif()
endfunction()
