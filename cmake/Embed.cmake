# SPDX-License-Identifier: Apache-2.0
# cmake -D "FILES=a;b" -D NAME=files -D NAMESPACE=vcp -D TYPE=File -D PREFIX=/ -P Embed.cmake
# Writes files into NAME.cpp, as the function NAME() that NAME.hpp declares. It returns a span
# of TYPE, a struct of two strings: PREFIX followed by a file's name, and its content.
# With -D BASE=folder, the name is the path below that folder.
# Files must be text, unless their names end in .wasm.
set(text "// Made by cmake/Embed.cmake.\n#include \"${NAME}.hpp\"\n\n")
string(APPEND text "#pragma GCC diagnostic ignored \"-Woverlength-strings\"\n\nnamespace ${NAMESPACE} {\n\n")
string(APPEND text "std::span<const ${TYPE}> ${NAME}() {\n  using std::string_view_literals::operator\"\"sv;\n")
string(APPEND text "  static constexpr ${TYPE} kFiles[] = {\n")
foreach(file IN LISTS FILES)
  if(BASE)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${BASE}" OUTPUT_VARIABLE name)
  else()
    cmake_path(GET file FILENAME name)
  endif()
  if(name MATCHES "\\.wasm$")
    file(READ "${file}" content HEX)
    file(SIZE "${file}" size)
    string(REGEX REPLACE ".." "\\\\x\\0" content "${content}")
    string(APPEND text "{\"${PREFIX}${name}\", {\"${content}\", ${size}}},\n")
  else()
    # The suffix gives the length. Counting the characters would exceed Clang's limit on constexpr steps.
    file(READ "${file}" content)
    string(APPEND text "{\"${PREFIX}${name}\", R\"embedded(${content})embedded\"sv},\n")
  endif()
endforeach()
string(APPEND text "  };\n  return kFiles;\n}\n\n}  // namespace ${NAMESPACE}\n")
file(WRITE "${NAME}.cpp" "${text}")
