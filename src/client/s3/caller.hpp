// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "settings.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client::s3 {

/// One request to a bucket.
struct Call {
  Request request = {};                 ///< without a target or headers
  std::optional<std::string> key = {};  ///< the whole key; empty for the bucket itself
  Fields query = {};
  Fields headers = {};
  Digest body_hash = sha256("");
  std::chrono::seconds extra_time = {};  ///< that the server may be silent for
};

/// Signs requests and sends them, each on a connection that no other thread is using. Errors have
/// the codes of Bucket. Thread-safe.
class Caller {
 public:
  Caller(Settings settings, const Clock& clock, const Options& options);
  ~Caller();

  /// Fails if the certificate authorities cannot be loaded.
  [[nodiscard]] Result<> check();

  /// Sends a request once. Any status but 2xx is an error.
  [[nodiscard]] Result<Response> send(const Call& call, const Sink* sink = nullptr);

  /// Calls `attempt` until it succeeds, fails for a lasting reason, or has failed too often since
  /// it last set `advanced`.
  [[nodiscard]] Result<> retry(const std::function<Result<>(bool& advanced)>& attempt);

  [[nodiscard]] std::string signed_url(const std::string& key, std::chrono::seconds lifetime);
  [[nodiscard]] std::string origin() const { return settings_.server.origin(); }

  void close() { closing_.request_stop(); }

 private:
  struct Connection;

  [[nodiscard]] Keys current_keys();
  [[nodiscard]] Message message_of(const Call& call) const;
  [[nodiscard]] Result<std::unique_ptr<Connection>> take_connection();
  void keep(std::unique_ptr<Connection> connection);

  const Settings settings_;
  const Clock& clock_;
  const Options options_;
  std::stop_source closing_;

  Mutex mutex_;
  Keys keys_ VCP_GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<Connection>> idle_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::client::s3
