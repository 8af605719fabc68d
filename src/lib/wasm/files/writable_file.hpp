// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "storage.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// The two parts of a file system that have size limits: the output directory, and the rest.
enum class Area : std::uint8_t { output, scratch };

/// A number for each area.
struct PerArea {
  std::uint64_t output = 0;
  std::uint64_t scratch = 0;

  [[nodiscard]] std::uint64_t& operator[](Area area) {
    return area == Area::output ? output : scratch;
  }
};

/// The disk space that all writable files of a program share.
struct FileSpace {
  std::shared_ptr<Storage> storage;
  PerArea used = {};  ///< bytes; the files keep this up to date
  /// The host's disk space for the scratch files: `used.scratch`, but with each file rounded up to
  /// `disk_unit`. It depends on the machine, so a program must never learn it.
  std::uint64_t scratch_disk_bytes = 0;
  std::uint64_t disk_unit = 1;  ///< must be set before there are files
};

/// The contents of a file that a program can change. An input file is read in place, and each of
/// its blocks is copied to storage before it is first changed.
///
/// A file counts once in each area in which it has a name: in the output directory by its size, and
/// in scratch space by its size without the blocks that are still read in place. After its last
/// name is removed, it counts as before until it is destroyed. All errors come from the host's
/// disk.
class WritableFile {
 public:
  /// Creates a file with one name in `area`. The bytes of `original` must outlive the file.
  WritableFile(std::shared_ptr<FileSpace> space, Area area, std::string_view original = {});
  ~WritableFile();
  WritableFile(const WritableFile&) = delete;
  WritableFile& operator=(const WritableFile&) = delete;

  [[nodiscard]] std::uint64_t size() const { return size_; }
  /// Returns whether the program has written any of its bytes.
  [[nodiscard]] bool has_own_bytes() const { return size_ > shared_bytes_; }
  [[nodiscard]] bool counts_in(Area area) const {
    return (area == Area::output ? names_.output : names_.scratch) > 0;
  }

  void add_name(Area area);
  void remove_name(Area area);

  /// Returns how much scratch space the removal of one name in it would set free.
  [[nodiscard]] std::uint64_t freed_with_scratch_name(bool is_open) const;

  /// Reads from `offset` into `out`. Returns the number of bytes read, which is short at EOF.
  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset, std::span<char> out) const;

  /// Returns how many of `count` bytes can be written at `offset` with `room` more scratch space.
  [[nodiscard]] std::uint64_t fitting(std::uint64_t offset, std::uint64_t count,
                                      std::uint64_t room) const;

  /// Writes all of `bytes`, which must not be empty, extending the file if necessary.
  [[nodiscard]] Result<> write(std::uint64_t offset, std::string_view bytes);

  [[nodiscard]] Result<> resize(std::uint64_t size);

  /// Copies the remaining original blocks, and returns contents that may outlive the original.
  [[nodiscard]] Result<std::shared_ptr<const StoredFile>> detach();

  // A state holds a file as its size, the length of its original, the blocks that are no longer
  // read from that, and the leaves of the stored blocks.

  [[nodiscard]] std::string_view original() const { return original_; }
  [[nodiscard]] bool is_shared(std::uint64_t block) const { return !shared_part(block).empty(); }
  [[nodiscard]] StoredFile& stored() { return *stored_; }

  /// Gives a new file a size of at least its original's, and a flag for each block of the original.
  void resume(std::uint64_t size, std::vector<bool> is_copied);

 private:
  /// Returns the bytes of a block that are read in place, which are none once it has been copied.
  [[nodiscard]] std::string_view shared_part(std::uint64_t block) const;
  [[nodiscard]] Result<> copy_blocks(std::uint64_t offset, std::uint64_t end);
  void cut_original(std::uint64_t size);
  void recount();

  std::shared_ptr<FileSpace> space_;
  std::shared_ptr<StoredFile> stored_;  // has holes for shared blocks; may be shorter than the file
  std::string_view original_;           // without the part that has been truncated
  std::vector<bool> is_copied_;         // for each block of the original
  std::uint64_t size_;
  std::uint64_t shared_bytes_;  // the total size of all shared parts
  PerArea names_;
  PerArea counted_;  // this file's share of the space used
};

}  // namespace vcp::wasm
