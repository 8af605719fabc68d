# SPDX-License-Identifier: Apache-2.0
# cmake -D "FILES=a;b" -D OUT=FILE -P Embed.cmake: writes text files into a C++ source, as
# src/server/system/routes/web_files.hpp declares them.
set(text "// Made by cmake/Embed.cmake.\n#include \"web_files.hpp\"\n\nnamespace vcp::rest {\n\n")
string(APPEND text "std::span<const WebFile> web_files() {\n  static constexpr WebFile kFiles[] = {\n")
foreach(file IN LISTS FILES)
  cmake_path(GET file FILENAME name)
  file(READ "${file}" content)
  string(APPEND text "{\"/web/${name}\", R\"embedded(${content})embedded\"},\n")
endforeach()
string(APPEND text "  };\n  return kFiles;\n}\n\n}  // namespace vcp::rest\n")
file(WRITE "${OUT}" "${text}")
