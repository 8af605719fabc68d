# SPDX-License-Identifier: Apache-2.0
# Runs when a program is installed. Writes its manual page and, for a service, its settings and its
# unit with the paths that GNUInstallDirs gives for the prefix. Existing settings are kept.

if(NOT EXISTS "${executable}")
  message(STATUS "Leaving out ${program}, which has not been built")
  return()
endif()

set(CMAKE_INSTALL_LIBDIR lib) # Not used here, but its default needs an enabled language.
include(GNUInstallDirs)
foreach(name LOCALSTATEDIR SYSCONFDIR) # For a prefix in /opt, they have a double slash.
  cmake_path(NORMAL_PATH CMAKE_INSTALL_FULL_${name})
endforeach()

set(source "${CMAKE_CURRENT_LIST_DIR}")
set(work "${scratch}/${program}")
set(doc "${CMAKE_INSTALL_FULL_DATAROOTDIR}/doc")
file(REMOVE_RECURSE "${work}")
file(MAKE_DIRECTORY "${work}")

file(INSTALL "${source}/debian/copyright" DESTINATION "${doc}/${package}")
if(python)
  execute_process(COMMAND "${python}" -B "${source}/manual_page.py" "${executable}" ${section} ${version}
                          "${source}/debian/changelog" "${work}"
                  COMMAND_ERROR_IS_FATAL ANY)
  file(INSTALL "${work}/${program}.${section}.gz"
       DESTINATION "${CMAKE_INSTALL_FULL_MANDIR}/man${section}")
  if(program STREQUAL package)
    file(INSTALL "${work}/changelog.gz" DESTINATION "${doc}/${package}")
  endif()
endif()
if(program STREQUAL "vcpd")
  # Each alert links to the manual that is installed with it.
  string(REPLACE " " "%20" doc_url "file://${doc}")
  file(READ "${source}/monitoring/alerts.yml" alerts)
  string(REPLACE "file:///usr/share/doc" "${doc_url}" alerts "${alerts}")
  file(WRITE "${work}/alerts.yml" "${alerts}")
  file(INSTALL "${work}/alerts.yml" "${source}/monitoring/dashboard.json"
       DESTINATION "${CMAKE_INSTALL_FULL_DATADIR}/vcpd/monitoring")
endif()
if(NOT EXISTS "${source}/${program}.toml")
  return()
endif()

# The sources have the paths of the Debian packages.
set(etc "${CMAKE_INSTALL_FULL_SYSCONFDIR}/vcp")
file(READ "${source}/${program}.toml" settings)
string(REPLACE "\"/var/lib" "\"${CMAKE_INSTALL_FULL_LOCALSTATEDIR}/lib" settings "${settings}")
string(REPLACE "/etc/vcp" "${etc}" settings "${settings}")
file(WRITE "${work}/${program}.toml" "${settings}")
set(installed "$ENV{DESTDIR}${etc}/${program}.toml")
# if(EXISTS) would miss a file that this user cannot read, and a link whose target is not mounted.
execute_process(COMMAND test -e "${installed}" RESULT_VARIABLE status)
if(status EQUAL 0 OR IS_SYMLINK "${installed}")
  message(STATUS "Keeping: ${installed}")
else()
  file(INSTALL "${work}/${program}.toml" DESTINATION "${etc}")
endif()
message(STATUS "The settings of ${program} are in ${etc}/${program}.toml")

if(NOT with_systemd)
  return()
endif()
file(READ "${source}/systemd/${program}.service" unit)
string(REPLACE "=/usr/bin/" "=${CMAKE_INSTALL_FULL_BINDIR}/" unit "${unit}")
string(REPLACE "file:/usr/share/doc" "file:${doc}" unit "${unit}")
if(NOT CMAKE_INSTALL_FULL_LOCALSTATEDIR STREQUAL "/var")
  # A service may write nowhere but in its state directory.
  string(REPLACE "${program}.toml" "${program}.toml --data-dir %S/${program}" unit "${unit}")
endif()
string(REPLACE "/etc/vcp" "${etc}" unit "${unit}")
file(WRITE "${work}/${program}.service" "${unit}")
# systemd reads units from lib, whatever the directory for libraries is called.
file(INSTALL "${work}/${program}.service" DESTINATION "${CMAKE_INSTALL_PREFIX}/lib/systemd/system")
if(unit MATCHES "ConditionPathExists=([^\n]+)")
  message(STATUS "The service ${program} starts only with a join token in ${CMAKE_MATCH_1}")
endif()
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  file(INSTALL "${source}/debian/lintian-overrides" RENAME "${program}"
       DESTINATION "${CMAKE_INSTALL_FULL_DATADIR}/lintian/overrides")
endif()
