# SPDX-License-Identifier: Apache-2.0
# Every build must compute the same bits, so `char` is signed, and a multiplication is never fused
# with an addition. Baseline amd64 behaves so without flags. Code that enables FMA only for itself
# must set -ffp-contract=off itself.

function(_vcp_probe_baseline_amd64 result)
  set(CMAKE_TRY_COMPILE_CONFIGURATION "${CMAKE_BUILD_TYPE}")
  set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
  # Every kind of FMA implies AVX. The result is not cached, because the user's flags can change.
  try_compile(compiles SOURCE_FROM_CONTENT baseline.cpp [[
#if !defined(__x86_64__) || defined(__AVX__) || defined(__CHAR_UNSIGNED__)
#error This is not baseline amd64.
#endif
]] NO_CACHE)
  set(${result} ${compiles} PARENT_SCOPE)
endfunction()

_vcp_probe_baseline_amd64(_is_baseline)
# The probe sees neither the options of an enclosing project nor those of several build types.
get_directory_property(_inherited_options COMPILE_OPTIONS)
if(NOT _is_baseline OR _inherited_options OR CMAKE_CONFIGURATION_TYPES)
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
