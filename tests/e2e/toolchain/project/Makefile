# SPDX-License-Identifier: Apache-2.0
# Like many makefiles, this names gcc, has options for x86, and runs a generator that it builds.
CFLAGS = -O2 -Wall -Werror -m64 -fPIC -fcommon -pthread -I/usr/include -MMD

program: main.o libchecksum.so
	gcc -o $@ main.o -L. -lchecksum -lz -lm -Wl,-z,relro,--as-needed -Wl,-rpath -Wl,$(CURDIR)
	strip $@
libchecksum.so: checksum.o
	gcc -shared -Wl,-soname,$@ -o $@ $^
main.o: config.h
config.h: generate
	echo SIZEOF_LONG | ./generate $@
