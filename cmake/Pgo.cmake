# SPDX-License-Identifier: Apache-2.0
# Profile-guided optimisation, in the two passes of scripts/build-pgo. Include this file after the
# modules.

set(VCP_PGO "" CACHE STRING "generate: programs that record a profile; use: optimised by it")
if(NOT VCP_PGO)
  return()
elseif(VCP_PGO STREQUAL "generate")
  set(_pgo -fprofile-generate -fprofile-update=atomic)
elseif(VCP_PGO STREQUAL "use")
  # Code that the training rarely or never reached is optimised as usual, not for size.
  set(_pgo -fprofile-use -fprofile-partial-training --param=hot-bb-count-ws-permille=999
           -fno-plt)
  # A request runs through hundreds of small functions, most of which shrink once they are inlined
  # with their constants. GCC's usual limits allow only half of the gain.
  list(APPEND _pgo --param=max-inline-insns-auto=250 --param=max-inline-insns-single=400
       --param=inline-unit-growth=100)
else()
  message(FATAL_ERROR "VCP_PGO must be generate, use or empty, not ${VCP_PGO}")
endif()
# These options also change what GCC does before it places its counters. If they differed between
# the passes, the profile would not fit some functions.
list(APPEND _pgo -flto=auto --param=large-function-insns=20000 --param=large-stack-frame=4096)
# False warnings depend on what was inlined, and so on the profile.
list(APPEND _pgo -O3 -Wno-stringop-overflow -Wno-stringop-overread)

# Only the request path. The sandbox and the proof and model arithmetic are built as in `release`.
foreach(module base model log scheduler store server http rest client node)
  target_compile_options(vcp_${module} PRIVATE ${_pgo})
  target_link_options(vcp_${module} INTERFACE "$<BUILD_INTERFACE:${_pgo}>")
  set_property(TARGET vcp_${module} PROPERTY COMPILE_WARNING_AS_ERROR OFF)
  # An object file contains the path of its profile, so other checkouts cannot reuse it.
  set_property(TARGET vcp_${module} PROPERTY CXX_COMPILER_LAUNCHER)
endforeach()
