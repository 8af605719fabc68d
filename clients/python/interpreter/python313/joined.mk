# SPDX-License-Identifier: Apache-2.0
# Follows CPython's Makefile. Joins its objects, so that link-time optimisation runs only once for all
# the interpreters of a target.

joined.o: $(LIBRARY_OBJS) $(LIBEXPAT_OBJS) $(LIBMPDEC_OBJS) $(LIBHACL_SHA2_OBJS)
	$(LDSHARED) $(if $(findstring wasm64,$(MULTIARCH)),-mwasm64) --relocatable $^ -o $@

# The last link replaces functions of these files, so they must not be inlined into others.
Python/fileutils.o Python/pylifecycle.o: override OPT += -fno-lto
