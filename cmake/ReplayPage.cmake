# SPDX-License-Identifier: Apache-2.0
# cmake -D WEB=folder -D CORE=core.wasm -D VERSION=1.2.3 -D OUTPUT=page.html -P ReplayPage.cmake
# Joins web/replay and everything that it uses into one file, because a page that is opened from
# disk cannot import modules. A bundler from npm would make Node.js a requirement of the build.
# If CORE is empty, the page checks folders but cannot replay them.
cmake_minimum_required(VERSION 4.4)

# Reads a file below WEB, and adds it to the dependencies of the output.
function(read_source path variable)
  file(READ "${WEB}/${path}" text)
  if(text MATCHES "</script|</style|<!--" AND NOT path MATCHES "\\.html")
    message(FATAL_ERROR "web/${path} contains ${CMAKE_MATCH_0}, which would break its element")
  endif()
  string(REPLACE " " "\\ " escaped "${WEB}/${path}")
  file(APPEND "${OUTPUT}.d" " ${escaped}")
  set(${variable} "${text}" PARENT_SCOPE)
endfunction()

# Appends a module to `script`, after those that it imports. Each module becomes a block that stores
# its exports. Further arguments are the modules that are waiting for this one.
function(add_module path)
  if(path IN_LIST ARGN)
    message(FATAL_ERROR "web/${path} imports itself through ${ARGN}")
  elseif(path IN_LIST added)
    return()
  endif()
  read_source("${path}" text)
  while(text MATCHES "\nimport ({[^}]*}) from \"([^\"]+)\"")
    cmake_path(SET imported NORMALIZE "${path}/../${CMAKE_MATCH_2}")
    string(REPLACE " as " ": " names "${CMAKE_MATCH_1}")
    string(REPLACE "${CMAKE_MATCH_0}" "\nconst ${names} = $modules[\"${imported}\"]" text "${text}")
    add_module("${imported}" ${ARGN} "${path}")
  endwhile()

  set(declaration "\nexport (async function|function|class|const) ([A-Za-z0-9_]+)")
  set(single_name "\nexport { ([A-Za-z0-9_]+) }")
  string(REGEX MATCHALL "${declaration}|${single_name}" exports "${text}")
  list(TRANSFORM exports REPLACE "${declaration}" "\\2")
  list(TRANSFORM exports REPLACE "${single_name}" "\\1")
  list(JOIN exports ", " exports)
  string(REGEX REPLACE "${declaration}" "\n\\1 \\2" text "${text}")
  string(REGEX REPLACE "${single_name};" "" text "${text}")
  if(text MATCHES "\n(import|export) [^\n]*|import\\.meta")
    message(FATAL_ERROR "web/${path} has a form that the replay page cannot use: ${CMAKE_MATCH_0}")
  endif()

  string(APPEND script "\n{ // web/${path}\n${text}$modules[\"${path}\"] = { ${exports} };\n}\n")
  list(APPEND added "${path}")
  return(PROPAGATE script added)
endfunction()

# Returns the SHA-256 of a text in base64, as a Content Security Policy names it.
function(policy_hash text variable)
  set(alphabet "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")
  string(SHA256 hex "${text}")
  string(REGEX MATCHALL "..." groups "${hex}00")
  foreach(group IN LISTS groups)
    foreach(shift 6 0)
      math(EXPR index "(0x${group} >> ${shift}) & 63")
      string(SUBSTRING "${alphabet}" ${index} 1 digit)
      string(APPEND digits "${digit}")
    endforeach()
  endforeach()
  string(REGEX REPLACE ".$" "=" digits "${digits}")
  set(${variable} "'sha256-${digits}'" PARENT_SCOPE)
endfunction()

string(REPLACE " " "\\ " target "${OUTPUT}")
file(WRITE "${OUTPUT}.d" "${target}:")

set(script "\nconst $modules = {};\n")
add_module(replay/page.js)
policy_hash("${script}" script_hash)

read_source(style.css common_style)
read_source(replay/page.css own_style)
set(style "\n${common_style}${own_style}")
policy_hash("${style}" style_hash)

read_source(tab/worker.js worker)
if(CORE)
  execute_process(COMMAND base64 "${CORE}" OUTPUT_VARIABLE core COMMAND_ERROR_IS_FATAL ANY)
endif()

read_source(replay/page.html.in template)
string(CONFIGURE "${template}" page @ONLY)
file(WRITE "${OUTPUT}" "${page}")
file(APPEND "${OUTPUT}.d" "\n")
