// SPDX-License-Identifier: Apache-2.0
// The system calls that take paths, and the working directory, which WASI lacks.
#pragma once
#include <search.h>

#include "descriptors.h"

/// An absolute path. It ends in "/." if it would otherwise be only slashes.
typedef struct {
  char text[2 * PATH_MAX];
} Path;

/// Expands to the address and size of a path relative to the root.
#define RELATIVE(path) AT((path).text + 1), strlen((path).text + 1)

static char working_directory[PATH_MAX] = "/";
static int root = -1;        ///< WASI's descriptor of "/", which only tasks with files have.
static bool keeps_files;     ///< Whether VCP_KEEP_FILES is set.
static void* written_paths;  ///< A search tree of the paths to keep.

static Path resolve(int directory, const char* name) {
  const File* file = file_of(directory);
  const char* base = *name == '/'            ? ""
                     : directory == AT_FDCWD ? working_directory
                     : file                  ? file->path
                                             : NULL;
  Path path;
  strcpy(path.text, "/");
  if (!base || !*name) return path;  // WASI finds nothing at an empty path.
  if (strlen(base) + strlen(name) > PATH_MAX) TRAP("this path is too long: ", name);
  base += strspn(base, "/");
  name += strspn(name, "/");
  strcpy(stpcpy(stpcpy(path.text + 1, base), *base ? "/" : ""), *name ? name : ".");
  return path;
}

static void remember(const Path* path) {
  const int error = errno;
  char* real = realpath(path->text, NULL);
  if (real && *(char**)tsearch(real, &written_paths, (void*)strcmp) != real) free(real);
  errno = error;
}

/// Makes `vcp exec` deliver a file even if its time is the same at the end.
static void mark_touched(const Path* path) {
  WasiStatus status;
  if (has_journal() && wasi_path_filestat_get(root, true, RELATIVE(*path), AT(&status)) == 0)
    tsearch((void*)status.inode, &touched_inodes, compare_inodes);
}

static long after_reading(int error) { return root < 0 ? -ENOENT : from_wasi(error); }

static long after_writing(int error, const Path* path) {
  note(LOOKED_AT, path->text);
  note_beside(LOOKED_AT, path->text, "");
  const long result = root < 0 ? -EROFS : from_wasi(error);
  WasiStatus status;
  const bool lacks_folder =
      result == -ENOENT && (!strncmp(path->text, "/tmp/", 5) || !strncmp(path->text, "/out/", 5)) &&
      wasi_path_filestat_get(root, true, AT(path->text + 1), 3, AT(&status)) != 0;
  if (result == -EROFS || lacks_folder) {
    TRAP("the program cannot write ", path->text,
         "; it needs --out for paths below /out, and --scratch-mb for others");
  }
  if (result == 0 && keeps_files) remember(path);
  return result;
}

/// Returns -ENOENT unless the path names a device.
static long open_device(const char* path, int flags) {
  if (strncmp(path, "/dev/", 5) != 0) return -ENOENT;
  const char* name = path + 5;
  if (!strcmp(name, "null")) return add_file(DEV_NULL, flags, NULL);
  if (!strcmp(name, "zero")) return add_file(DEV_ZERO, flags, NULL);
  if (!strcmp(name, "random") || !strcmp(name, "urandom")) return add_file(DEV_RANDOM, flags, NULL);
  if (!strcmp(name, "stdin")) return add_descriptor(file_of(0), 0);
  if (!strcmp(name, "stdout")) return add_descriptor(file_of(1), 0);
  if (!strcmp(name, "stderr")) return add_descriptor(file_of(2), 0);
  if (!strcmp(name, "tty")) return -ENXIO;
  return strncmp(name, "fd/", 3) ? -ENOENT : add_descriptor(file_of(atoi(name + 3)), 0);
}

static long open_path(Path path, int flags) {
  const long device = open_device(path.text, flags);
  if (device == -EBADF) note(LOOKED_AT, path.text);
  if (device != -ENOENT) return device;
  const int mode = flags & (O_WRONLY | O_RDWR);
  const int how = (flags & O_CREAT ? WASI_CREATE : 0) | (flags & O_EXCL ? WASI_EXCLUSIVE : 0) |
                  (flags & O_TRUNC ? WASI_TRUNCATE : 0) |
                  (flags & O_DIRECTORY ? WASI_ONLY_DIRECTORY : 0);
  const int rights = WASI_ALL_RIGHTS & ~(mode == O_RDONLY   ? WASI_WRITE_RIGHTS
                                         : mode == O_WRONLY ? WASI_READ_RIGHTS
                                                            : 0);
  int host;
  const int error = wasi_path_open(root, !(flags & O_NOFOLLOW), RELATIVE(path), how, rights,
                                   WASI_ALL_RIGHTS, (flags & O_APPEND) != 0, AT(&host));
  const bool overwrites = error == 0 && how == (WASI_CREATE | WASI_TRUNCATE);
  note(overwrites ? OVERWROTE : LOOKED_AT, path.text);
  if (error == 0 && flags & O_TRUNC) mark_touched(&path);
  const bool writes = mode != O_RDONLY || flags & O_CREAT;
  return (writes ? after_writing(error, &path) : after_reading(error))
             ?: add_file(host, flags, path.text);
}

static long path_status(Path path, int flags, struct stat* result) {
  const long device = open_device(path.text, O_RDONLY);
  if (device >= 0) return file_status(file_of(device), result) ?: close_descriptor(device);
  if (device != -ENXIO) note(LOOKED_AT, path.text);
  WasiStatus status;
  const bool follow = !(flags & AT_SYMLINK_NOFOLLOW);
  return after_reading(wasi_path_filestat_get(root, follow, RELATIVE(path), AT(&status)))
             ?: convert_status(&status, result);
}

static long check_exists(Path path) {
  return path_status(path, AT_SYMLINK_NOFOLLOW, &(struct stat){});
}

/// Returns whether the sandbox has a file that dlopen would load, and notes it for `vcp exec`.
bool __vcp_find_library(const char* name) {
  // Only `vcp exec` knows the program's own folder.
  const bool is_beside_program = !strncmp(name, "$ORIGIN/", 8) || !strncmp(name, "${ORIGIN}/", 10);
  if (is_beside_program) {
    if (is_journal_extended)
      note(MISSED_LIBRARY, strchr(name, '/') + strspn(strchr(name, '/'), "/"));
    return false;
  }
  const Path path = resolve(AT_FDCWD, name);
  note(is_journal_extended ? MISSED_LIBRARY : LOOKED_AT, path.text);
  WasiStatus status;
  return after_reading(wasi_path_filestat_get(root, true, RELATIVE(path), AT(&status))) == 0 &&
         status.type == WASI_FILE;
}

static long make_directory(Path path) {
  if (check_exists(path) == 0) return -EEXIST;
  return after_writing(wasi_path_create_directory(root, RELATIVE(path)), &path);
}

static long remove_path(Path path, int flags) {
  if (flags & AT_REMOVEDIR) note(LISTED, path.text);
  return check_exists(path)
             ?: after_writing((flags & AT_REMOVEDIR ? wasi_path_remove_directory
                                                    : wasi_path_unlink_file)(root, RELATIVE(path)),
                              &path);
}

static long rename_path(Path from, Path to) {
  struct stat status;
  const long missing = path_status(from, AT_SYMLINK_NOFOLLOW, &status);
  if (missing) return missing;
  const int error = wasi_path_rename(root, RELATIVE(from), root, RELATIVE(to));
  if (S_ISDIR(status.st_mode)) {
    note(USED_TREE, from.text);
    note(LISTED, to.text);
  } else if (error == 0) {
    note(OVERWROTE, to.text);
  }
  return after_writing(error, &to);
}

static long link_path(Path from, Path to) {
  note(LOOKED_AT, from.text);
  return after_writing(wasi_path_link(root, false, RELATIVE(from), root, RELATIVE(to)), &to);
}

static long make_symbolic_link(const char* target, Path path) {
  note_beside(USED_TREE, path.text, target);
  return after_writing(wasi_path_symlink(AT(target), strlen(target), root, RELATIVE(path)), &path);
}

static long read_link(Path path, char* buffer, size_t room) {
  note(READ_LINK, path.text);
  uint32_t size;
  return after_reading(wasi_path_readlink(root, RELATIVE(path), AT(buffer), room, AT(&size)))
             ?: size;
}

static long resize_path(Path path, long size) {
  const long descriptor = open_path(path, O_WRONLY);
  if (descriptor < 0) return descriptor;
  const long result = resize(file_of(descriptor), size);
  close_descriptor(descriptor);
  return result;
}

static long set_times(int directory, const char* name, const struct timespec* times) {
  if (!name && !file_of(directory)) return -EBADF;
  if (!name && !file_of(directory)->path) return 0;
  const Path path = resolve(directory, name ?: file_of(directory)->path);
  note(LOOKED_AT, path.text);
  mark_touched(&path);
  uint64_t values[2] = {0, 0};
  int flags = 0;
  for (int i = 0; i < 2; ++i) {
    if (!times || times[i].tv_nsec == UTIME_NOW) {
      flags |= WASI_SET_TO_NOW << 2 * i;
    } else if (times[i].tv_nsec != UTIME_OMIT) {
      flags |= WASI_SET_TIME << 2 * i;
      values[i] = to_nanoseconds(times[i]);
    }
  }
  return after_reading(
      wasi_path_filestat_set_times(root, true, RELATIVE(path), values[0], values[1], flags));
}

static long change_directory(Path path) {
  struct stat status;
  const long error = path_status(path, 0, &status);
  if (error != 0 || !S_ISDIR(status.st_mode)) return error ?: -ENOTDIR;
  return realpath(path.text, working_directory) ? 0 : -errno;
}

static long get_directory(char* buffer, size_t room) {
  return strlen(working_directory) < room ? stpcpy(buffer, working_directory) - buffer + 1
                                          : -ERANGE;
}

static void make_parents(Path path) {
  for (char* slash = path.text; (slash = strchr(slash + 1, '/')); *slash = '/') {
    *slash = '\0';
    make_directory(path);
  }
}

static void keep_as(Path path, Path kept) {
  make_parents(kept);
  const long error = check_exists(kept) == 0 ? -EEXIST : rename_path(path, kept);
  if (error != 0) TRAP("cannot keep ", path.text, " as ", kept.text, ": ", strerror(-error));
}

/// Moves a file or directory to the same path below /out, unless it was deleted or has moved
/// already.
static void keep(const void* node, VISIT visit, int depth) {
  if (visit != leaf && visit != postorder) return;
  const Path path = resolve(AT_FDCWD, *(char**)node);
  if (!strncmp(path.text, "/out/", 5) || check_exists(path) != 0) return;
  Path kept = {"/out"};
  strcat(kept.text, path.text);
  keep_as(path, kept);
}

static void keep_written_files(void) {
  keeps_files = false;
  twalk(written_paths, keep);
}

static void start_file_system(void) {
  uint32_t kind_and_name_size[2];
  for (int host = 3; wasi_fd_prestat_get(host, AT(kind_and_name_size)) == 0; ++host) {
    if (kind_and_name_size[1] == strlen("/")) root = host;
  }
  const char* directory = getenv("VCP_DIRECTORY");
  if (directory) {
    Path path = resolve(AT_FDCWD, directory);
    strcat(path.text, "/");
    make_parents(path);
    if (change_directory(path) != 0) TRAP("VCP_DIRECTORY is not a directory: ", directory);
  }
  keeps_files = getenv("VCP_KEEP_FILES");
  if (keeps_files && check_exists(resolve(AT_FDCWD, "/out")) != 0)
    TRAP("VCP_KEEP_FILES needs --out");
}
