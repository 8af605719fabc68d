// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/http.hpp"
#include "vcp/log/cosignature.hpp"
#include "vcp/log/merkle.hpp"

namespace vcp::daemon {

/// The bound on a witness's `Retry-After`. Users who require the witness cannot verify new receipts
/// while it is not asked.
inline constexpr std::chrono::seconds kLongestWitnessPause{600};

/// A witness as configured by the operator.
struct WitnessAddress {
  client::Url url;  ///< the prefix of /add-checkpoint
  log::WitnessKey key;

  /// Parses "URL KEY". Fails with a message that says which part is wrong.
  [[nodiscard]] static Result<WitnessAddress> parse(std::string_view text);
};

/// A blocking client for one witness, following C2SP tlog-witness. Not thread-safe.
class WitnessClient {
 public:
  struct Request {
    std::uint64_t old_size = 0;  ///< size of the last tree the witness is thought to have cosigned
    std::uint64_t size = 0;
    log::Proof proof;  ///< consistency proof from `old_size` to `size`
    std::string_view checkpoint;
  };

  /// Either a cosignature, or the size to retry with.
  struct Response {
    std::string cosignature = {};  ///< a verified signature line
    std::optional<std::uint64_t> old_size = {};
  };

  /// Creates a client without connecting. `timeout` limits each request as a whole.
  [[nodiscard]] static Result<std::unique_ptr<WitnessClient>> open(
      const WitnessAddress& address, const std::string& ca_file, std::chrono::milliseconds timeout);

  /// Asks the witness to cosign a checkpoint. Fails with `conflict` only if the witness has
  /// cosigned a different tree of `old_size` leaves. Fails promptly once a stop is requested.
  [[nodiscard]] Result<Response> add_checkpoint(const Request& request,
                                                const std::stop_token& stop);

  /// Returns how long the witness's last response asked to wait, up to kLongestWitnessPause.
  [[nodiscard]] std::chrono::seconds retry_after() const { return retry_after_; }

 private:
  WitnessClient(log::WitnessKey key, std::chrono::milliseconds timeout);
  [[nodiscard]] Result<client::Response> post(std::string_view body, const std::stop_token& stop);

  const log::WitnessKey key_;
  const std::chrono::milliseconds timeout_;
  asio::io_context io_{1};
  std::unique_ptr<client::Http> http_;
  std::chrono::seconds retry_after_{0};
};

}  // namespace vcp::daemon
