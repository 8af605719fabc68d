# SPDX-License-Identifier: Apache-2.0
# The Debian packages vcpd, vcp-node and vcp: cpack -G DEB in the build directory. To be included last.

set(CPACK_PACKAGE_NAME ambient-vcp)
set(CPACK_PACKAGE_VENDOR "Ambient VCP")
set(CPACK_PACKAGE_CONTACT "The Ambient VCP authors <authors@ambient-vcp.invalid>")

# Absolute destinations, /etc among them, end up in the package and not in the machine that makes it.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)

set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL vcpd vcp-node vcp)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

# package(NAME SUMMARY DESCRIPTION): sets what is said of one of them. Up to 0.1.0 all were one, vcpd.
function(package name summary description)
  string(TOUPPER "${name}" upper)
  set(CPACK_DEBIAN_${upper}_PACKAGE_NAME "${name}" PARENT_SCOPE)
  set(CPACK_COMPONENT_${upper}_DESCRIPTION "${summary}\n${description}" PARENT_SCOPE)
  file(GLOB control CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/deploy/debian/${name}/*")
  set(CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA "${control}" PARENT_SCOPE)
  if(NOT name STREQUAL "vcpd")
    set(CPACK_DEBIAN_${upper}_PACKAGE_BREAKS "vcpd (<< 0.2.0~)" PARENT_SCOPE)
    set(CPACK_DEBIAN_${upper}_PACKAGE_REPLACES "vcpd (<< 0.2.0~)" PARENT_SCOPE)
  endif()
  set(CPACK_DEBIAN_${upper}_PACKAGE_RECOMMENDS "ca-certificates" PARENT_SCOPE)
endfunction()

package(vcpd "coordinator of a mesh that runs WebAssembly tasks"
"vcpd accepts WebAssembly programs and their input, runs them in a sandbox on
the nodes of a mesh, and keeps the results.")
package(vcp-node "node of a mesh that runs WebAssembly tasks"
"vcp-node makes a machine a node: it runs tasks from a vcpd coordinator in a
sandbox, within limits set by the machine's owner.")
package(vcp "command line of a mesh that runs WebAssembly tasks"
"vcp submits WebAssembly programs to a vcpd coordinator, shows their results,
and verifies receipts and zero-knowledge proofs. vcp-load runs load tests.")
# Administrators need the command line.
set(CPACK_DEBIAN_VCPD_PACKAGE_DEPENDS "init-system-helpers (>= 1.54~), vcp")
set(CPACK_DEBIAN_VCP-NODE_PACKAGE_DEPENDS "init-system-helpers (>= 1.54~)")

include(CPack)
