// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "leaf.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// The one sparse file that holds the blocks of a Storage. Its functions are those of vcp::File.
class BackingFile {
 public:
  virtual ~BackingFile() = default;
  [[nodiscard]] virtual Result<> read_at(std::uint64_t offset, std::span<char> out) const = 0;
  [[nodiscard]] virtual Result<> write_at(std::uint64_t offset, std::string_view bytes) = 0;
  [[nodiscard]] virtual bool punch_hole(std::uint64_t offset, std::uint64_t size) = 0;
};

/// Space for the contents of many files, allocated in blocks. Not thread-safe while any file is
/// being modified.
class Storage {
 public:
  static constexpr std::uint64_t kBlockBytes = kLeafBytes;

  /// Creates a storage. Each platform defines this: a node uses an unlinked file in `directory`,
  /// which disappears however the process ends, and a browser uses memory.
  [[nodiscard]] static Result<std::shared_ptr<Storage>> create(
      const std::filesystem::path& directory);

  /// Returns the blocks that no file uses to the host's file system, if it supports that.
  void discard_free_blocks();

  /// Returns the unit in which a file takes disk space: a page, or a whole block if the host's file
  /// system cannot punch holes.
  [[nodiscard]] std::uint64_t disk_unit();

 private:
  friend class StoredFile;
  explicit Storage(std::unique_ptr<BackingFile> file) : file_(std::move(file)) {}

  /// Allocates a zero-filled block and returns its index.
  [[nodiscard]] Result<std::uint32_t> take_block();

  /// Fills `out` from `offset`. Whatever has never been written reads as zeros.
  [[nodiscard]] Result<> read(std::uint64_t offset, std::span<char> out) const;
  [[nodiscard]] Result<> write(std::uint64_t offset, std::string_view bytes);

  /// Makes a range within one block read as zeros, without using disk space if that is possible.
  [[nodiscard]] Result<> clear(std::uint64_t offset, std::uint64_t size);

  /// Returns whether the range has become a hole. After one failure, there are no more attempts.
  [[nodiscard]] bool punch_hole(std::uint64_t offset, std::uint64_t size);

  std::unique_ptr<BackingFile> file_;
  std::uint64_t end_ = 0;  // the size of the file, whose last block may be incomplete
  bool can_punch_holes_ = true;
  std::uint32_t blocks_ = 0;
  std::vector<std::uint32_t> free_;       // unused blocks that still hold their old contents
  std::vector<std::uint32_t> discarded_;  // unused blocks that are holes
};

/// The contents of one file in a Storage. Unwritten blocks read as zeros and use no space. All
/// errors come from the host's disk.
class StoredFile {
 public:
  explicit StoredFile(std::shared_ptr<Storage> storage) : storage_(std::move(storage)) {}
  ~StoredFile();
  StoredFile(const StoredFile&) = delete;
  StoredFile& operator=(const StoredFile&) = delete;

  [[nodiscard]] std::uint64_t size() const { return size_; }

  /// Reads from `offset` into `out`. Returns the number of bytes read, which is short at EOF.
  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset, std::span<char> out) const;

  /// Writes all of `bytes` at `offset`, extending the file if necessary.
  [[nodiscard]] Result<> write(std::uint64_t offset, std::string_view bytes);

  [[nodiscard]] Result<> resize(std::uint64_t size);

  /// Returns the numbers of the blocks that have been written, in order.
  [[nodiscard]] std::vector<std::uint64_t> written_blocks() const;

  /// Returns the leaf of a block, which is read and hashed only if it has changed since last time.
  [[nodiscard]] Result<Leaf> leaf(std::uint64_t number);

  /// Gives an unwritten block the bytes of a leaf.
  [[nodiscard]] Result<> write_leaf(const Leaf& leaf, std::string_view bytes);

 private:
  void free_blocks_from(std::uint64_t index);

  std::shared_ptr<Storage> storage_;
  std::uint64_t size_ = 0;
  /// Maps the index of each written block to its block in the storage. Holes have no entry, because
  /// a program can make gigabytes of them without paying gas.
  std::map<std::uint64_t, std::uint32_t> blocks_;
  std::map<std::uint64_t, Leaf> leaves_;  // those that are known and still true
};

}  // namespace vcp::wasm
