# SPDX-License-Identifier: Apache-2.0
# Offers this machine's Boost to find_package, unless the user has named another one.
find_path(Boost_INCLUDE_DIR boost/version.hpp NO_CACHE PATH_SUFFIXES include
  HINTS ${BOOST_INCLUDEDIR} ${BOOST_ROOT} ${BOOSTROOT} ENV BOOST_INCLUDEDIR ENV BOOST_ROOT)
file(REAL_PATH "${Boost_INCLUDE_DIR}/boost" headers)
if(NOT headers STREQUAL "/usr/include/boost")
  set(PACKAGE_VERSION_UNSUITABLE TRUE)
  return()
endif()

file(STRINGS "${headers}/version.hpp" definition REGEX "^#define BOOST_VERSION ")
string(REGEX REPLACE ".* (.)0?(...?)0(.)$" "\\1.\\2.\\3" PACKAGE_VERSION "${definition}")
if(PACKAGE_VERSION VERSION_GREATER_EQUAL "${PACKAGE_FIND_VERSION}")
  set(PACKAGE_VERSION_COMPATIBLE TRUE)
endif()
if(PACKAGE_VERSION VERSION_EQUAL "${PACKAGE_FIND_VERSION}")
  set(PACKAGE_VERSION_EXACT TRUE)
endif()
