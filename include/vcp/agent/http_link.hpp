// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "vcp/agent/link.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/url.hpp"

namespace vcp::agent {

struct HttpLinkOptions {
  std::vector<client::Url> coordinators = {};  ///< one, or several that share the mesh
  std::string ca_file = {};                    ///< PEM; empty: the system's authorities
  std::string node_id = {};                    ///< as its owner gave it; may be empty
  std::string host_name = {};                  ///< its name if it has no other
  std::string join_token = {};  ///< for the first registration; may be empty afterwards
  std::filesystem::path data_dir =
      {};  ///< where the node's own token is kept, readable by nobody else
};

/// The link over the REST API. One thread, but for send_update() and what Link allows on any
/// thread.
class HttpLink final : public Link {
 public:
  /// `random` must outlive it. Errors as client::Http::open, and `io` if a kept token is there but
  /// cannot be read.
  [[nodiscard]] static Result<std::unique_ptr<HttpLink>> open(asio::io_context& io,
                                                              HttpLinkOptions options,
                                                              Random& random);
  ~HttpLink() override;

  /// With the node's own token if there is one, else with the join token; the token that comes
  /// back is on disk before this returns. The name in `registration` does not matter.
  Async<Result<std::string>> register_node(const Registration& registration) override;
  Async<Result<HeartbeatReply>> heartbeat(const Heartbeat& beat) override;
  Async<Result<std::vector<Lease>>> lease(std::uint32_t max, std::chrono::seconds wait) override;
  Async<Result<std::vector<Settlement>>> report(std::span<const Report> reports) override;
  Async<Result<std::vector<FollowedLog>>> share_logs(std::vector<LogPart> parts,
                                                     std::chrono::seconds wait) override;
  Async<Result<>> download(const Digest& id, const ByteSink& sink) override;
  [[nodiscard]] std::chrono::milliseconds asked_pause() const override;
  void interrupt() override;
  void give_up_files() override;
  void give_up_after(std::chrono::milliseconds time) override;
  [[nodiscard]] std::uint64_t failovers() const override;

  /// Sends the update of a training to its round, again after failures that pass, until it is taken
  /// or refused, or until `stop`; interrupt() does not end it. Blocks: from any thread but the
  /// io_context's.
  [[nodiscard]] Result<> send_update(const TrainingOrder& round, std::string_view update,
                                     const std::stop_token& stop);

 private:
  class Impl;
  explicit HttpLink(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::agent
