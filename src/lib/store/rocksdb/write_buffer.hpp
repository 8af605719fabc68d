// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory_resource>
#include <optional>
#include <string_view>

#include "vcp/store/backend.hpp"

namespace vcp::store {

/// An ordered in-memory index of the writes that are not yet in table files. It only grows, so the
/// views that it returns stay valid for its lifetime. Not thread-safe.
class WriteBuffer {
  /// The value that one batch wrote to a key.
  struct Version {
    std::optional<std::string_view> value;
    std::size_t batch = 0;
    const Version* older = nullptr;
  };
  using Versions = std::pmr::map<std::string_view, Version>;

 public:
  /// The last write to a key. It has no value if it was an erasure.
  struct Entry {
    std::string_view key;
    std::optional<std::string_view> value;
  };

  /// Iterates over the keys in [first, last) of a table, as of the cursor's creation. An empty
  /// `last` means the end of the table.
  class Cursor {
   public:
    Cursor(const WriteBuffer& buffer, Table table, std::string_view first, std::string_view last,
           Order order);

    [[nodiscard]] std::optional<Entry> next();

   private:
    const Versions& versions_;
    const std::size_t batches_;
    const Order order_;
    Versions::const_iterator at_;     ///< the next entry to visit, or end() when finished
    Versions::const_iterator final_;  ///< the last entry to visit
  };

  WriteBuffer();

  void add(const Batch& batch);

  [[nodiscard]] std::optional<Entry> find(Table table, std::string_view key) const;

  /// Returns the approximate memory usage in bytes, which is 0 if nothing has been written.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct Index {
    explicit Index(std::pmr::memory_resource* memory) : versions(memory) {}

    Versions versions;
    /// The position after the most recently written key. Ids sort by time, so most writes go here.
    Versions::iterator hint = versions.end();
  };

  std::deque<Batch> batches_;  ///< all keys and values are views into these
  std::pmr::monotonic_buffer_resource memory_;
  std::deque<Index> tables_;
  std::size_t bytes_ = 0;
};

}  // namespace vcp::store
