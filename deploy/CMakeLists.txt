# SPDX-License-Identifier: Apache-2.0
# What is installed beside the programs, a component for each Debian package, and tests of it.

if(Python3_FOUND)
  set(python "${Python3_EXECUTABLE}")
else()
  message(STATUS "Manual pages will not be installed, because no recent Python was found")
endif()

# The prefix is known only at installation, so install_program.cmake resolves these directories.
foreach(name BINDIR DATADIR DATAROOTDIR LOCALSTATEDIR MANDIR SYSCONFDIR)
  string(APPEND directories "set(CMAKE_INSTALL_${name} \"${CMAKE_INSTALL_${name}}\")\n")
endforeach()

# install_program(TARGET SECTION PACKAGE [OPTIONAL]): the program, its manual page, and what Debian
# wants to know of a package. Pages are made of --help when they are installed, so that they
# always match.
function(install_program target section package)
  install(TARGETS ${target} COMPONENT ${package} ${ARGN})
  install(CODE "${directories}set(program ${target})
set(section ${section})
set(package ${package})
set(version ${PROJECT_VERSION})
set(executable \"$<TARGET_FILE:${target}>\")
set(python \"${python}\")
set(with_systemd ${VCP_WITH_SYSTEMD})
set(scratch \"${CMAKE_CURRENT_BINARY_DIR}\")
include(\"${CMAKE_CURRENT_SOURCE_DIR}/install_program.cmake\")"
          COMPONENT ${package})
endfunction()

install_program(vcpd 8 vcpd)
install_program(vcp-node 8 vcp-node)
install_program(vcp 1 vcp)
install_program(vcp-load 1 vcp OPTIONAL) # The quickstart does not build it.
set(share "${CMAKE_INSTALL_DATADIR}")
set(doc "${CMAKE_INSTALL_DATAROOTDIR}/doc/vcpd")
install(FILES completion/vcp.bash DESTINATION "${share}/bash-completion/completions" RENAME vcp
        COMPONENT vcp)
install(FILES completion/_vcp DESTINATION "${share}/zsh/vendor-completions" COMPONENT vcp)
install(FILES completion/vcp.fish DESTINATION "${share}/fish/vendor_completions.d" COMPONENT vcp)
# Debian's clang searches this directory when it compiles for WASI.
install(FILES "${CMAKE_SOURCE_DIR}/clients/c/vcp_matrix.h"
        DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/wasm32-wasi" COMPONENT vcp)
install(DIRECTORY "${CMAKE_SOURCE_DIR}/docs/" DESTINATION "${doc}" COMPONENT vcpd
        FILES_MATCHING PATTERN *.md PATTERN *.png PATTERN *.svg)
if(VCP_WITH_SYSTEMD AND VCP_WITH_POSTGRESQL)
  install(FILES systemd/vcpd.service.d/shared-database.conf DESTINATION "${doc}/examples"
          COMPONENT vcpd)
endif()

if(BUILD_TESTING)
  add_test(NAME deploy.example_configuration
           COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/example_configuration_test.py"
                   $<TARGET_FILE:vcpd> $<TARGET_FILE:vcp-node>)
  set_tests_properties(deploy.example_configuration PROPERTIES TIMEOUT 60)
endif()
