// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

/// The types and constants of WASI preview 1, as defined in its witx files.
namespace vcp::wasm::wasi {

using std::uint16_t;
using std::uint32_t;
using std::uint64_t;
using std::uint8_t;

/// The error codes that we use (`errno`).
enum class Errno : uint16_t {
  success = 0,
  access_denied = 2,
  bad_descriptor = 8,
  busy = 10,
  exists = 20,
  fault = 21,
  illegal_name = 25,
  invalid = 28,
  input_output = 29,
  is_a_directory = 31,
  too_many_links = 32,
  too_many_descriptors = 33,
  name_too_long = 37,
  no_such_file = 44,
  out_of_memory = 48,
  no_space = 51,
  no_such_call = 52,
  not_a_directory = 54,
  not_empty = 55,
  not_a_socket = 57,
  not_permitted = 63,
  read_only = 69,
  not_seekable = 70,
  not_capable = 76,
};

/// The type of a file (`filetype`); `unknown` for types that programs cannot open.
enum class FileType : uint8_t { unknown = 0, device = 2, directory = 3, regular = 4, link = 7 };

/// File metadata (`filestat`). Times are in nanoseconds since 1970.
struct FileStat {
  uint64_t device = 0;
  uint64_t inode = 0;
  uint64_t type = 0;
  uint64_t links = 1;
  uint64_t size = 0;
  uint64_t accessed = 0;
  uint64_t modified = 0;
  uint64_t changed = 0;
};
static_assert(sizeof(FileStat) == 64);

/// Returns the mask for one bit of `rights`, the set of operations that a descriptor allows.
constexpr uint64_t right(int bit) { return uint64_t{1} << bit; }

inline constexpr uint64_t kRightRead = right(1);
inline constexpr uint64_t kRightWrite = right(6);
inline constexpr uint64_t kRightPathSetSize = right(19);
inline constexpr uint64_t kRightPoll = right(27);

/// File rights: read, seek, tell, advise, stat and poll.
inline constexpr uint64_t kRightsToReadFile =
    kRightRead | right(2) | right(5) | right(7) | right(21) | kRightPoll;
/// File rights: write, sync, allocate, and set the flags, size and times.
inline constexpr uint64_t kRightsToChangeFile =
    kRightWrite | right(0) | right(3) | right(4) | right(8) | right(22) | right(23);
/// Directory rights: open entries, list them, read links, and stat entries or the directory itself.
inline constexpr uint64_t kRightsToReadDirectory =
    right(13) | right(14) | right(15) | right(18) | right(21);
/// Directory rights: create, link, rename, truncate and remove entries, and set times.
inline constexpr uint64_t kRightsToChangeDirectory =
    right(9) | right(10) | right(11) | right(12) | right(16) | right(17) | kRightPathSetSize |
    right(20) | right(23) | right(24) | right(25) | right(26);

/// The `fdflags` bit that makes each write append to the file.
inline constexpr uint16_t kFlagAppend = 1;

/// Limits on a program's open descriptors, including the standard streams. The limit is lower
/// without a FileTree, because each open host file uses one of this process's descriptors.
inline constexpr std::size_t kMaxDescriptors = 64;
inline constexpr std::size_t kMaxDescriptorsWithTree = 1'024;

/// Linux's PATH_MAX.
inline constexpr uint32_t kMaxPathBytes = 4'096;

/// Limit on the total size of the listings of all open directories: about a million names.
inline constexpr std::size_t kMaxListingBytes = std::size_t{64} << 20;

inline constexpr uint64_t kMaxPosition = INT64_MAX;

}  // namespace vcp::wasm::wasi
