// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "functions.hpp"

namespace vcp::wasm {
namespace wasi {

struct Entry {
  std::string name;
  uint64_t inode;
  FileType type;
};

/// Collects a directory's entries, enforcing the listing size limit and charging gas for each.
class Entries {
 public:
  explicit Entries(Call& call);
  Errno add(Entry entry);

  std::vector<Entry> all;

 private:
  Call& call_;
  std::size_t room_;
};

/// A path in the program's memory, with its `lookupflags`.
struct PathArgument {
  uint32_t lookup;
  uint32_t pointer;
  uint32_t size;
};

}  // namespace wasi

/// A read-only file or directory that the machine's owner shares. This interface keeps the
/// operating system out of the WASI functions, which also run in browsers.
class SharedFile {
 public:
  template <class T>
  using Found = std::expected<T, wasi::Errno>;

  virtual ~SharedFile() = default;

  /// Returns the type, size and virtual inode number. Reveals nothing else about the host.
  [[nodiscard]] virtual Found<wasi::FileStat> state(Call& call) const = 0;

  // Files only.
  [[nodiscard]] virtual std::uint64_t size() const = 0;
  [[nodiscard]] virtual Found<std::uint32_t> read(Call& call, std::uint64_t offset,
                                                  std::span<char> out) const = 0;

  // Directories only.
  [[nodiscard]] virtual wasi::Errno list(Call& call, wasi::Entries& entries) const = 0;
  [[nodiscard]] virtual Found<wasi::FileStat> state_of(Call& call,
                                                       const wasi::PathArgument& path) const = 0;
  [[nodiscard]] virtual Found<ProgramDescriptor> open(Call& call, const wasi::PathArgument& path,
                                                      bool only_directory) const = 0;
  [[nodiscard]] virtual Found<std::string> link_target(Call& call,
                                                       const wasi::PathArgument& path) const = 0;
};

/// Returns the file behind a location that is not in the tree.
[[nodiscard]] inline const SharedFile& shared_file(const Location& location) {
  return *std::get<std::shared_ptr<const SharedFile>>(location);
}

}  // namespace vcp::wasm
