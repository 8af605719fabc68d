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

/// Writes that are in no table file yet, in key order. It only grows, so what it hands out stays
/// valid for as long as it lives. Whoever shares it between threads locks it.
class WriteBuffer {
  /// What one batch wrote to a key.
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

  /// Walks the keys in [first, last) of a table, as it was when the cursor was made. An empty
  /// `last` means to the end of the table.
  class Cursor {
   public:
    Cursor(const WriteBuffer& buffer, Table table, std::string_view first, std::string_view last,
           Order order);

    [[nodiscard]] std::optional<Entry> next();

   private:
    const Versions& versions_;
    const std::size_t batches_;
    const Order order_;
    Versions::const_iterator at_;     ///< the next one to be visited; the end if there is none
    Versions::const_iterator final_;  ///< the last one
  };

  WriteBuffer();

  void add(const Batch& batch);

  [[nodiscard]] std::optional<Entry> find(Table table, std::string_view key) const;

  /// About how much memory it takes; 0 if nothing was written.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct Index {
    explicit Index(std::pmr::memory_resource* memory) : versions(memory) {}

    Versions versions;
    /// Just after the key that was written last. Ids sort by time, so most writes go there.
    Versions::iterator hint = versions.end();
  };

  std::deque<Batch> batches_;  ///< all keys and values are views into these
  std::pmr::monotonic_buffer_resource memory_;
  std::deque<Index> tables_;
  std::size_t bytes_ = 0;
};

}  // namespace vcp::store
