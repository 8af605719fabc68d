# SPDX-License-Identifier: Apache-2.0
# Defaults for the cache, which CMake reads while it sets up the compilers. Line tables are enough for
# stack traces and profiles, and compile much faster than full debug information. Without NDEBUG,
# Boost's assertions stay enabled too.
set(CMAKE_C_FLAGS_RELWITHDEBINFO_INIT "-O2 -g1")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO_INIT "-O2 -g1")
