// SPDX-License-Identifier: Apache-2.0
// SQLite's options for WASI.
#define SQLITE_THREADSAFE 0
#define SQLITE_OMIT_LOAD_EXTENSION
#define SQLITE_ENABLE_MATH_FUNCTIONS
#define SQLITE_TEMP_STORE 3  // Temporary tables stay in memory, so they need no scratch space.
#define HAVE_USLEEP 1

// Files cannot be mapped.
#define SQLITE_OMIT_WAL 1
#define SQLITE_MAX_MMAP_SIZE 0

// A task is the only user of its files, so it takes no locks. The code for them must still compile.
#define SQLITE_DEFAULT_UNIX_VFS "unix-none"
#define F_RDLCK 0
#define F_WRLCK 1
#define F_UNLCK 2
#define F_GETLK 5
#define F_SETLK 6
#define F_SETLKW 7

// Files have no owners or permissions.
static int fchown(int file, unsigned user, unsigned group) { return 0; }
static unsigned geteuid(void) { return 1; }
static int fchmod(int file, unsigned mode) { return 0; }
