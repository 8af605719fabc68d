// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <string>

#include "session.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// A release of the coordinator. Patch releases add no features, so their number is left out.
struct Release {
  unsigned major_number = 0;
  unsigned minor_number = 0;

  auto operator<=>(const Release&) const = default;
};

inline constexpr Release kReleaseWithResume{0, 5};
inline constexpr Release kReleaseWithRepairs{0, 6};
inline constexpr Release kReleaseWithChecks{0, 7};

/// Asks whether the coordinator is older than `release`.
[[nodiscard]] Result<bool> is_older_than(Session& session, Release release);

/// Fails with `conflict` if the coordinator is older than `release`. The message begins with a
/// `subject` such as "--repair needs", and says that nothing was `done`.
[[nodiscard]] Result<> require_release(Session& session, Release release,
                                       const std::string& subject, const std::string& done);

}  // namespace vcp::cli
