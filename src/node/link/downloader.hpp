// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "vcp/client/api.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/model/protocol/content.hpp"
#include "vcp/node/bucket_rule.hpp"
#include "vcp/node/link.hpp"

namespace vcp::node {

/// Downloads content from the bucket if the coordinator names one and this node may reach it, and
/// otherwise from the coordinator. The bucket has its own client, which does not know the token.
/// Use it only from the thread that runs the io_context.
class Downloader {
 public:
  /// The bucket's certificate must be from one of the system's authorities or from `ca_file`.
  Downloader(asio::io_context& io, client::Api& coordinator, const BucketRule& rule,
             std::string ca_file, Random& random);

  /// See Link::download.
  [[nodiscard]] Async<Result<std::uint64_t>> download(WantedContent wanted, const ByteSink& sink);

  /// Makes the current downloads from the bucket fail.
  void close();

 private:
  using Clock = std::chrono::steady_clock;
  using Location = protocol::ContentLocation;
  struct Progress;

  [[nodiscard]] Async<Result<std::optional<Location>>> ask_coordinator(Progress& progress);
  [[nodiscard]] Async<Result<bool>> try_bucket(const Location& location, Progress& progress);
  [[nodiscard]] Async<Result<>> ask_bucket(const Location& location, Progress& progress);
  [[nodiscard]] Result<std::shared_ptr<client::Http>> client_for(const std::string& origin);
  void note_failure(const Error& error, Clock::duration wasted);

  asio::io_context& io_;
  client::Api& coordinator_;
  const BucketRule& rule_;
  std::string ca_file_;
  Random& random_;
  std::shared_ptr<client::Http> bucket_;
  std::uint64_t times_closed_ = 0;
  bool is_failing_ = false;
  client::Backoff avoidance_;
  Clock::time_point avoided_until_;
};

}  // namespace vcp::node
