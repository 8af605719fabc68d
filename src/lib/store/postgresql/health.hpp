// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::store {

/// The kinds of database work that a coordinator does. Each can fail independently. `lead` covers
/// both renewing the lease and following the leader.
enum class Work : std::uint8_t { lead, commit, upload, download, removal, snapshot };
inline constexpr std::size_t kKindsOfWork = 6;

/// Tracks which kinds of work are failing. Logs each cause of an outage once, and logs the
/// recovery. It outlives terms, so that a new term does not hide an outage. Thread-safe.
class Health {
 public:
  /// Records a failed attempt. The work counts as failing after two consecutive failures.
  void failed(Work work, const Error& error);

  /// Records a failed attempt that will not be retried. The work counts as failing immediately.
  void gave_up(Work work, const Error& error);

  void succeeded(Work work);

  /// Clears all failures. Called when another coordinator is the leader and can write.
  void reset();

  /// Returns the reason why `work` is failing, worded for clients.
  [[nodiscard]] std::optional<Error> error(Work work) const;

  /// Returns the reason why clients' writes cannot succeed, worded for clients.
  [[nodiscard]] std::optional<Error> outage() const;

  /// Returns how many times `work` has failed with `no_space` since it last succeeded.
  [[nodiscard]] unsigned no_space_failures(Work work) const;

 private:
  struct State {
    std::optional<Error> error;
    bool is_lasting = false;
    unsigned no_space_failures = 0;
  };

  void note(Work work, const Error& error, bool is_lasting);
  [[nodiscard]] bool has_write_error() const VCP_REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::array<State, kKindsOfWork> states_ VCP_GUARDED_BY(mutex_);
  std::vector<std::string> logged_
      VCP_GUARDED_BY(mutex_);  // the causes logged since all work last succeeded
};

}  // namespace vcp::store
