// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/url.hpp"
#include "vcp/node/bucket_rule.hpp"
#include "vcp/node/link.hpp"

namespace vcp::node {

struct HttpLinkOptions {
  std::vector<client::Url> coordinators = {};  ///< the coordinators of one mesh; at least one
  std::string ca_file = {};                    ///< PEM file; if empty, the system's CAs are used
  std::string node_id = {};                    ///< the name that the owner chose; may be empty
  std::string host_name = {};                  ///< the node's name if no other is set
  std::string join_token = {};                 ///< needed only for the first registration
  std::filesystem::path data_dir = {};  ///< holds the node's token, readable only by its user
  /// The fingerprint of the only authority to trust. It is stored once the node has registered, and
  /// the stored one applies if this is empty.
  std::optional<Digest> authority = {};
  Buckets buckets = Buckets::nearby;
};

/// A Link that uses the REST API. Must be used from a single thread, except for send_update() and
/// the methods that Link marks as thread-safe.
class HttpLink final : public Link {
 public:
  /// Creates a link. `random` must outlive it. Fails like client::Http::open, or with `io` if a
  /// stored token exists but cannot be read.
  [[nodiscard]] static Result<std::unique_ptr<HttpLink>> open(asio::io_context& io,
                                                              HttpLinkOptions options,
                                                              Random& random);
  ~HttpLink() override;

  /// Registers with the node's own token if it has one, and otherwise with the join token. A newly
  /// issued token is on disk before this returns. The name in `registration` is ignored.
  Async<Result<std::string>> register_node(const Registration& registration) override;
  Async<Result<HeartbeatReply>> heartbeat(const Heartbeat& beat) override;
  Async<Result<std::vector<Lease>>> lease(std::uint32_t max, std::chrono::seconds wait) override;
  Async<Result<std::vector<Settlement>>> report(std::span<const Report> reports) override;
  Async<Result<std::vector<FollowedLog>>> share_logs(std::vector<LogPart> parts,
                                                     std::chrono::seconds wait) override;
  Async<Result<std::uint64_t>> download(WantedContent wanted, const ByteSink& sink) override;
  [[nodiscard]] std::chrono::milliseconds retry_after() const override;
  [[nodiscard]] std::chrono::milliseconds delay_for_new_work() const override;
  void interrupt() override;
  void cancel_file_uploads() override;
  void cancel_calls_after(std::chrono::milliseconds time) override;
  [[nodiscard]] std::uint64_t failovers() const override;

  /// Sends a training update to its round. Retries after transient failures until the update is
  /// accepted or rejected, or `stop` is requested; interrupt() does not cancel it. Blocks, so it
  /// must not be called on the io_context's thread.
  [[nodiscard]] Result<> send_update(const TrainingOrder& round, std::string_view update,
                                     const std::stop_token& stop);

 private:
  class Impl;
  explicit HttpLink(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::node
