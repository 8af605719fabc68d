// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "connection.hpp"
#include "vcp/base/result.hpp"

// A lease renewal is confirmed only after all earlier database writes have reached the synchronous
// standby. Large writes are therefore split into steps that the network can carry in a fraction of
// a second, and each step waits until the previous one is confirmed.
namespace vcp::store {

/// State shared by all paced writers of one leader. Thread-safe.
class Pacer {
 public:
  /// A function that waits until all earlier writes are confirmed, and returns the round-trip time
  /// of an idle network.
  using Flush = std::function<Result<std::chrono::steady_clock::duration>()>;

  explicit Pacer(Flush flush) : flush_(std::move(flush)) {}

 private:
  friend class Pace;

  const Flush flush_;
  std::atomic<std::size_t> writers_ = 0;
};

/// The size of the first step, and the minimum step size. It is divided among concurrent writers.
inline constexpr std::size_t kFirstStepBytes = 32 << 10;

/// Returns the size of the next step. The previous step had `size` bytes before compression and
/// `stored` bytes after it, and took `delay` longer than a round trip.
[[nodiscard]] std::size_t next_step_bytes(std::size_t size, std::size_t stored,
                                          std::chrono::steady_clock::duration delay,
                                          std::size_t writers);

/// Paces the steps of one large write. Not thread-safe.
class Pace {
 public:
  /// `step_bytes` is the step size reached by a recent write, or 0 if there was none.
  explicit Pace(Pacer& pacer, std::size_t step_bytes = 0);
  ~Pace() { --pacer_.writers_; }
  Pace(const Pace&) = delete;
  Pace& operator=(const Pace&) = delete;

  /// Waits until the previous step is confirmed. Call before each step. The final step is confirmed
  /// when its transaction commits.
  [[nodiscard]] Result<> wait();

  [[nodiscard]] std::size_t step_bytes() const { return step_bytes_; }

  /// Records a step of `size` bytes that the database compressed to `stored` bytes.
  void wrote(std::size_t size, std::size_t stored);

  /// Calls `write(offset, length)` for consecutive parts of `size` bytes, and once if `size` is 0.
  [[nodiscard]] Result<> in_steps(std::uint64_t size,
                                  const std::function<Result<>(std::uint64_t, std::size_t)>& write);

 private:
  Pacer& pacer_;
  std::size_t step_bytes_;
  std::size_t size_ = 0;  // the size of the unconfirmed step
  std::size_t stored_ = 0;
  std::chrono::steady_clock::time_point begun_;
};

/// The rows to delete: those of `table` that meet `condition`, in which `$1` is a parameter.
struct Deletion {
  std::string_view table;
  std::string_view key;     ///< a bigint column that is unique among these rows
  std::string_view column;  ///< the column that holds the bulk of the data
  std::string_view condition;
};

/// Deletes rows in paced steps, in key order. A deletion writes as much as an insertion if it is
/// the first change to a page after a checkpoint.
[[nodiscard]] Result<> delete_in_steps(Connection& connection, Pacer& pacer, const Deletion& rows,
                                       const Connection::Value& value);

}  // namespace vcp::store
