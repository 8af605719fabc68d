// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/boxed.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/hash.hpp"

/// The bytes and files that tasks read and write.
namespace vcp::model {

/// A byte string. Small ones are stored inline, and large ones by digest in the content store.
struct Payload {
  std::string bytes;
  BoxedOptional<Digest> content;
  std::uint64_t size = 0;

  friend bool operator==(const Payload&, const Payload&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Payload> auto& r) {
  visit(r.bytes, r.content, r.size);
}

/// A file in the program's file system, stored as a byte range of one of `TaskFiles::contents`.
struct TaskFile {
  std::string path;
  std::uint32_t content = 0;  ///< Index into TaskFiles::contents.
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  Digest sha256;

  friend bool operator==(const TaskFile&, const TaskFile&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskFile> auto& r) {
  visit(r.path, {.name = "path"});
  visit(r.content, r.offset);
  visit(r.size, {.name = "size"});
  visit(r.sha256, {.name = "sha256"});
}

/// The input or output files of a task. Small files are packed into a shared payload.
struct TaskFiles {
  std::vector<TaskFile> list;  ///< Sorted by path.
  std::vector<Payload> contents;

  [[nodiscard]] std::vector<ListedFile> listed() const;

  /// Returns the hash that represents the files in a receipt. See
  /// to_json(std::span<const ListedFile>).
  [[nodiscard]] Digest sha256() const;
  [[nodiscard]] std::uint64_t size() const;

  /// Returns the file at `path`, or null.
  [[nodiscard]] const TaskFile* find(std::string_view path) const;

  /// Removes the contents that no file in `list` uses.
  void drop_unused_contents();

  friend bool operator==(const TaskFiles&, const TaskFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskFiles> auto& r) {
  visit(r.list, r.contents);
}

}  // namespace vcp::model
