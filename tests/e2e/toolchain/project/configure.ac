# SPDX-License-Identifier: Apache-2.0
AC_INIT([tiny], [1])
AC_CONFIG_HEADERS([config.h])
AC_PROG_CC
AC_CHECK_LIB([z], [crc32], [], [AC_MSG_ERROR([no zlib])])
AC_CHECK_HEADER([openssl/ssl.h], [AC_MSG_ERROR([found a header of the machine])])
AC_CHECK_SIZEOF([long])
AC_MSG_CHECKING([whether fork works])
AC_RUN_IFELSE([AC_LANG_PROGRAM([], [return fork() < 0;])], [AC_MSG_RESULT([yes])], [AC_MSG_RESULT([no])])
AC_MSG_CHECKING([the weather])
AC_MSG_RESULT([guessing fine])
AC_OUTPUT
