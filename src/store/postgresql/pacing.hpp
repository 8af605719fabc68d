// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "postgresql/connection.hpp"
#include "vcp/base/result.hpp"

// A renewal of the lead is confirmed only after everything that the database wrote before it has
// reached the synchronous standby. Large writes therefore go in steps, each after the one before
// was confirmed, and of a size that the line carries in a fraction of a second.
namespace vcp::store {

/// What all paced writers of one leader share. Any thread.
class Pacer {
 public:
  /// Waits until all that was written is confirmed, and returns the time that this takes on an idle
  /// line.
  using Flush = std::function<Result<std::chrono::steady_clock::duration>()>;

  explicit Pacer(Flush flush) : flush_(std::move(flush)) {}

 private:
  friend class Pace;

  const Flush flush_;
  std::atomic<std::size_t> writers_ = 0;
};

/// The size of the first step, and the least that a step has; concurrent writers share it.
inline constexpr std::size_t kFirstStepBytes = 32 << 10;

/// Returns the size of the next step, after one that put `stored` bytes into the database and took
/// `delay` longer than a round trip. `size` was its size before compression.
[[nodiscard]] std::size_t next_step_bytes(std::size_t size, std::size_t stored,
                                          std::chrono::steady_clock::duration delay,
                                          std::size_t writers);

/// The steps of one large write. One thread at a time.
class Pace {
 public:
  /// `step_bytes` is what a write that has just ended found out, if there was one.
  explicit Pace(Pacer& pacer, std::size_t step_bytes = 0);
  ~Pace() { --pacer_.writers_; }
  Pace(const Pace&) = delete;
  Pace& operator=(const Pace&) = delete;

  /// Waits until the last step is confirmed. To be called before each step; the last one of all is
  /// confirmed with its transaction.
  [[nodiscard]] Result<> wait();

  [[nodiscard]] std::size_t step_bytes() const { return step_bytes_; }

  /// Notes a step of `size` bytes, which the database compressed to `stored`.
  void wrote(std::size_t size, std::size_t stored);

  /// Calls `write(offset, length)` for consecutive parts of `size` bytes; once if there are none.
  [[nodiscard]] Result<> in_steps(std::uint64_t size,
                                  const std::function<Result<>(std::uint64_t, std::size_t)>& write);

 private:
  Pacer& pacer_;
  std::size_t step_bytes_;
  std::size_t size_ = 0;  // of the step that is not confirmed yet
  std::size_t stored_ = 0;
  std::chrono::steady_clock::time_point begun_;
};

/// The rows of `table` that meet `condition`, which refers to a value as `$1`.
struct Deletion {
  std::string_view table;
  std::string_view key;     ///< a bigint column that is unique among these rows
  std::string_view column;  ///< the large one
  std::string_view condition;
};

/// Deletes rows in steps, in the order of their keys. Deleting writes as much as inserting if it is
/// the first change to a page after a checkpoint.
[[nodiscard]] Result<> delete_in_steps(Connection& connection, Pacer& pacer, const Deletion& rows,
                                       const Connection::Value& value);

}  // namespace vcp::store
