// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "assembly/assembly.hpp"
#include "daemon/witnesses/witnesses.hpp"
#include "supervisor.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/http/principal.hpp"
#include "vcp/http/server.hpp"
#include "vcp/node/agent.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {

/// The grace period that a stopping leader gives its local node's tasks. It is short, because no
/// other coordinator can serve meanwhile.
inline constexpr std::chrono::milliseconds kLeaderGrace{7'000};

/// Returns the maximum time between SIGTERM and the end of the process.
[[nodiscard]] std::chrono::milliseconds stop_timeout(bool is_shared,
                                                     std::chrono::milliseconds drain_timeout);

/// Creates the directory, accessible only to this user. If it exists, checks that it is writable.
[[nodiscard]] Result<> make_data_dir(const std::filesystem::path& directory);

/// Wraps `authenticate` so that requests without a token are treated as an administrator's.
[[nodiscard]] http::Authenticator allow_anonymous_admin(http::Authenticator authenticate);

/// Returns the secret of a token that carries a fingerprint, and any other token unchanged. With
/// this, clients that know nothing of fingerprints can send the whole token.
[[nodiscard]] std::string secret_of_token(std::string_view text);

struct ServeContext {
  http::Server& server;
  node::Agent* local_agent;  ///< null if there is no local node
  const Witnesses& witnesses;
  std::filesystem::path admin_token_file;
  std::optional<Digest> authority;  ///< the fingerprint that the administrator's token carries
  std::uint32_t io_threads;
  std::chrono::milliseconds drain_timeout;
  const store::SharedStore::Leadership* lead = nullptr;  ///< null unless the store is shared
};

/// The reason why the coordinator stopped serving.
enum class StopReason : std::uint8_t { requested, lost_leadership };

/// Runs a coordinator that has loaded its mesh, from the first request to the end of the drain.
class Lifecycle {
 public:
  Lifecycle(server::Assembly& parts, Supervisor& supervisor)
      : parts_(parts), io_(parts.io), core_(parts.core), supervisor_(supervisor) {}

  /// Runs the io_context and serves until SIGTERM or SIGINT arrives or this coordinator loses
  /// leadership. Then drains.
  [[nodiscard]] Result<StopReason> serve(const ServeContext& serving);

  [[nodiscard]] bool draining() const { return draining_; }

 private:
  Async<Result<StopReason>> serve_until_stopped(const ServeContext& serving);
  Async<Result<>> ensure_admin_token(const ServeContext& serving);
  void start(const ServeContext& serving);
  Async<Result<StopReason>> drain(const ServeContext& serving);
  Async<void> watch_lead(const store::SharedStore::Leadership& lead);
  Async<void> run_local_agent(node::Agent& agent);

  server::Assembly& parts_;
  asio::io_context& io_;
  const server::Core& core_;
  Supervisor& supervisor_;
  std::atomic<bool> draining_ = false;
  Signal stop_;
  Signal local_agent_ended_;
};

}  // namespace vcp::daemon
