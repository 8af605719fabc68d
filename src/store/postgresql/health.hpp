// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// What a coordinator does in the database. Each kind can fail while the others work. `lead` is
/// renewing the lead, or following the leader.
enum class Work : std::uint8_t { lead, commit, upload, download, removal, snapshot };
inline constexpr std::size_t kKindsOfWork = 6;

/// Knows which kinds of work fail, and logs each reason of an outage once, and its end. It outlasts
/// a term, so that a new term does not hide an outage. Any thread.
class Health {
 public:
  /// Notes a failed attempt. The work counts as failing from the second one in a row.
  void failed(Work work, const Error& error);

  /// Notes a failed attempt that is not repeated.
  void gave_up(Work work, const Error& error);

  void succeeded(Work work);

  /// Forgets all failures, because another coordinator leads and can write.
  void reset();

  /// Returns why that work is failing, in words for clients.
  [[nodiscard]] std::optional<Error> error(Work work) const;

  /// Returns why the writes of clients cannot succeed, in words for clients.
  [[nodiscard]] std::optional<Error> outage() const;

  /// Returns how often that work has failed with `no_space` since it last succeeded.
  [[nodiscard]] unsigned no_space_failures(Work work) const;

 private:
  struct State {
    std::optional<Error> error;
    bool is_lasting = false;
    unsigned no_space_failures = 0;
  };

  void note(Work work, const Error& error, bool is_lasting);
  [[nodiscard]] bool has_write_error() const;

  mutable std::mutex mutex_;
  std::array<State, kKindsOfWork> states_;
  std::vector<std::string> logged_;  // the reasons, since all work last succeeded
};

}  // namespace vcp::store
