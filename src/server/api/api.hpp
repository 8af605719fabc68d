// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/backup.hpp"
#include "engine/coordinator.hpp"
#include "rest/witnessing.hpp"
#include "state/training/jobs.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/http/principal.hpp"
#include "vcp/http/route.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::rest {

/// Limits that the operator can change.
struct Limits {
  std::uint64_t body_bytes = 16ULL << 20;
  std::uint64_t module_bytes = 64ULL << 20;
  std::uint64_t batch_bytes = 256ULL << 20;
  std::uint64_t blob_bytes = 1ULL << 30;
  std::uint64_t scratch_bytes = 1ULL << 30;   ///< for one task
  std::uint64_t fl_model_bytes = 4ULL << 30;  ///< for a federated learning model
  std::uint64_t proving_key_bytes = 4ULL << 30;

  /// Returns the reason why a task cannot have this much scratch space, or "" if it can.
  [[nodiscard]] std::string scratch_problem(std::uint64_t bytes) const {
    if (bytes <= scratch_bytes) return {};
    return "this server allows at most " + std::to_string(scratch_bytes) +
           " bytes of scratch space (max_scratch_mb)";
  }
};

/// The public parts of the mesh's own certificate authority.
struct Authority {
  Digest fingerprint;
  std::string certificate;  ///< PEM
};

/// The parts of the server that routes need.
struct Services {
  server::Coordinator& coordinator;
  server::FlJobs& fl_jobs;
  server::Backups& backups;
  const wasm::Compiler& compiler;
  std::filesystem::path spool_directory;  ///< for responses that clients have not read yet
  Limits limits;
  std::function<std::string()> metrics;  ///< renders the metrics in Prometheus text format
  std::function<bool()> draining;
  Witnessing witnessing;
  /// The id of the node that runs inside this process; empty if there is none.
  std::string own_node = {};
  /// Returns the authority, or nothing without `auto_tls`. Thread-safe.
  std::function<std::optional<Authority>()> authority = [] { return std::optional<Authority>(); };
  /// Returns the configured URL of this server, or else the one that it listens on. Thread-safe.
  std::function<std::string()> url = [] { return std::string(); };
  /// The folder with the programs for invited machines; if empty, that of the running program.
  std::filesystem::path node_programs = {};
};

struct State;

/// The REST API: parses requests, calls the coordinator and renders responses. Must outlive the
/// HTTP server.
class Api {
 public:
  explicit Api(Services services);
  ~Api();

  /// Returns the routes of all endpoints and of the web page.
  [[nodiscard]] const std::vector<http::Route>& routes() const { return routes_; }

  [[nodiscard]] http::Authenticator authenticator() const;

 private:
  std::unique_ptr<State> state_;
  std::vector<http::Route> routes_;
};

inline constexpr std::size_t kSecretBytes = 32;

/// Creates the secret of a new token: the prefix, and kSecretBytes random bytes in hexadecimal.
[[nodiscard]] std::string make_secret(Random& random, std::string_view prefix = "vcp_");

/// Creates the administrator's token when the server first starts. Its record is durable before the
/// secret is returned.
[[nodiscard]] Async<Result<std::string>> make_admin_token(server::Coordinator& coordinator);

}  // namespace vcp::rest
