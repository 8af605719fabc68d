// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/http_link.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <utility>

#include "downloader.hpp"
#include "identity.hpp"
#include "leases/report_log.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/client/http.hpp"
#include "wakeup.hpp"
#include "wire.hpp"

namespace vcp::node {

namespace {

using client::Api;
using client::Http;
using client::Request;
using client::Response;
using client::Verb;

constexpr std::string_view kJson = "application/json";
constexpr std::string_view kNdjson = "application/x-ndjson";
constexpr std::string_view kBytes = "application/octet-stream";
constexpr std::string_view kSafetensors = "application/vnd.safetensors";

/// A heartbeat that takes longer than this is useless, because the next one is already due.
constexpr std::chrono::seconds kHeartbeatTimeout{10};

/// Added to the wait time of a long poll to get its request timeout.
constexpr std::chrono::seconds kPollMargin{15};

/// Generous, because the coordinator rereads an update and syncs files to disk before it responds.
constexpr std::chrono::minutes kUpdateTimeout{5};

constexpr std::chrono::milliseconds kFirstUpdateWait{200};
constexpr std::chrono::milliseconds kLongestUpdateWait{5'000};

/// The cap on `Retry-After`. Some proxies ask for an hour when a restart takes only seconds.
constexpr std::chrono::minutes kMaxRetryAfter{1};

constexpr std::uint64_t kMaxLeasesBytes = std::uint64_t{256} << 20;

/// The agent retries every failed call anyway, so any call may fail over to the next coordinator.
constexpr client::Retries kOneAttempt{.attempts = 1, .all_repeatable = true};

std::chrono::milliseconds capped(std::chrono::milliseconds pause) {
  return std::min<std::chrono::milliseconds>(pause, kMaxRetryAfter);
}

/// Removes the members that the next older coordinators reject: `host` and `time_left_sec` up to
/// release 0.3.0, `leaving` up to 0.2.0, and `features` in 0.1.0. Returns false if it has none.
bool drop_newest_members(Registration& registration, const Error& refusal) {
  if (!registration.host.empty() || registration.time_left_sec) {
    spdlog::warn("registering without the node's host and time limit: {}", refusal.message);
    registration.host.clear();
    registration.time_left_sec.reset();
    return true;
  }
  return std::exchange(registration.leaving, false) ||
         !std::exchange(registration.features, {}).empty();
}

/// Parses the coordinator's response with `parse`. A response that cannot be parsed is reported as
/// `unavailable`, so that the request is retried.
template <class Parse>
auto read(const Result<Response>& response, Parse parse) -> decltype(parse(response->body)) {
  VCP_TRY(response);
  auto value = parse(response->body);
  if (!value) value.error().code = Code::unavailable;
  return value;
}

}  // namespace

class HttpLink::Impl {
 public:
  Impl(asio::io_context& io, std::unique_ptr<Http> http, Identity identity, std::string node_id,
       HttpLinkOptions options, Random& random)
      : io_(io),
        executor_(io.get_executor()),
        http_(std::move(http)),
        waiting_http_(http_->sibling()),
        files_http_(http_->sibling()),
        identity_(std::move(identity)),
        options_(std::move(options)),
        random_(random),
        calls_(io, *http_, identity_.token(), random, kOneAttempt),
        waiting_calls_(io, *waiting_http_, identity_.token(), random, kOneAttempt),
        files_calls_(io, *files_http_, identity_.token(), random, kOneAttempt),
        bucket_rule_(options_.buckets),
        downloader_(io, waiting_calls_, bucket_rule_, options_.ca_file, random),
        node_id_(std::move(node_id)),
        cancel_timer_(executor_) {
    waiting_http_->connect_only_to([this](const std::optional<client::IpAddress>& address) {
      bucket_rule_.note_coordinator(address);
      return true;
    });
  }

  /// Older coordinators reject unknown members, so this retries without those that are optional.
  Async<Result<std::string>> register_node(const Registration& registration) {
    Registration sent = registration;
    while (true) {
      auto registered = co_await try_to_register(sent, !registration.leaving);
      if (registered || registered.error().code != Code::invalid) co_return registered;
      if (sent.ephemeral) {
        registered.error().message +=
            " (--ephemeral needs a coordinator of release 0.4.0 or later)";
        co_return registered;
      }
      if (!drop_newest_members(sent, registered.error())) co_return registered;
    }
  }

  Async<Result<std::string>> try_to_register(const Registration& registration, bool may_join) {
    if (!identity_.token().empty()) {
      auto known = co_await register_as_known(registration);
      const bool try_joining = !known && may_join && known.error().code == Code::unauthenticated &&
                               !options_.join_token.empty();
      if (!try_joining) co_return known;
    }
    if (options_.join_token.empty()) {
      co_return fail(Code::unauthenticated,
                     "the first registration needs a token file: create a token with "
                     "`vcp tokens create --role join`, and name its file with --token-file");
    }
    if (registration.ephemeral) co_return co_await join_as_ephemeral(registration);
    auto joined = co_await join(registration);
    if (!joined || !registration.time_left_sec) co_return joined;
    co_return co_await register_as_known(registration);
  }

  Async<Result<std::string>> register_as_known(const Registration& registration) {
    const std::string body = body_with_name(registration);
    const std::string no_key;
    VCP_CO_TRY_ASSIGN(const auto known,
                      co_await post_registration(body, identity_.token(), no_key));
    co_return settle(known);
  }

  Async<Result<std::string>> join(const Registration& registration) {
    if (node_id_.empty()) node_id_ = options_.host_name;
    // A retry gets the lost response only if it has the same body, and the time left changes.
    Registration timeless = registration;
    timeless.time_left_sec.reset();
    const std::string body = body_with_name(std::move(timeless));
    VCP_CO_TRY(identity_.save_name(node_id_));
    VCP_CO_TRY_ASSIGN(auto key, identity_.registration_key(body, random_));
    auto response = co_await post_registration(body, options_.join_token, key);
    if (!response && response.error().code == Code::conflict) {
      identity_.forget_name();
      co_return fail(Code::conflict, "there is another node named " + node_id_ +
                                         ": choose a different name with --node-id, or remove the "
                                         "other node first if this one replaces it");
    }
    co_return admit(std::move(response));
  }

  /// Sends no Idempotency-Key, which the coordinator would store for far longer than the node. If a
  /// response is lost, the retry finds the name taken and becomes another node.
  Async<Result<std::string>> join_as_ephemeral(const Registration& registration) {
    const bool was_forgotten = !identity_.token().empty();
    // The bare name of the host belongs to its lasting node, and would be shared by all its jobs.
    if (was_forgotten || options_.node_id.empty()) node_id_ = invent_name();
    const std::string body = body_with_name(registration);
    const std::string no_key;
    auto response = co_await post_registration(body, options_.join_token, no_key);
    if (!response && response.error().code == Code::conflict) {
      node_id_ = invent_name();
      response.error().code = Code::unavailable;  // so that the agent tries again
    }
    co_return admit(std::move(response));
  }

  Async<Result<HeartbeatReply>> heartbeat(const Heartbeat& beat) {
    auto response = co_await put_heartbeat(wire::heartbeat_body(beat, plain_heartbeats_));
    if (!response && response.error().code == Code::invalid && !plain_heartbeats_) {
      plain_heartbeats_ = true;
      response = co_await put_heartbeat(wire::heartbeat_body(beat, true));
    }
    if (response) {
      calls_.end_outage_pause();
      waiting_calls_.end_outage_pause();
    }
    co_return with_url(read(response, wire::parse_heartbeat_reply));
  }

  Async<Result<std::vector<Lease>>> lease(std::uint32_t max, std::chrono::seconds wait) {
    Request request{.verb = Verb::post,
                    .target = node_path() + "/leases?max=" + std::to_string(max) +
                              "&wait=" + std::to_string(wait.count()),
                    .timeout = wait + kPollMargin,
                    .max_body_bytes = kMaxLeasesBytes};
    const auto response = co_await waiting_calls_.call(std::move(request));
    co_return with_url(read(response, wire::parse_leases));
  }

  /// Coordinators up to release 0.2.0 reject a result with `log_cut`, so it is resent without it.
  Async<Result<std::vector<Settlement>>> report(std::span<const Report> reports) {
    auto settlements = co_await post_reports(reports);
    VCP_CO_TRY(settlements);
    for (std::size_t i = 0; i < std::min(reports.size(), settlements->size()); ++i) {
      Settlement& settlement = (*settlements)[i];
      if (settlement != Settlement::refused || !reports[i].log_cut) continue;
      const Report plain = without_log_cut(reports[i]);
      const std::span<const Report> alone(&plain, 1);
      const auto again = co_await post_reports(alone);
      settlement = again ? again->front() : Settlement::deferred;
    }
    co_return settlements;
  }

  Async<Result<std::vector<FollowedLog>>> share_logs(std::vector<LogPart> parts,
                                                     std::chrono::seconds wait) {
    const std::string body = wire::logs_body(std::move(parts));
    Request request{.verb = Verb::post,
                    .target = node_path() + "/logs?wait=" + std::to_string(wait.count()),
                    .body = body,
                    .content_type = kJson,
                    .timeout = wait + kPollMargin};
    const auto response = co_await waiting_calls_.call(std::move(request));
    co_return read(response, wire::parse_followed_logs);
  }

  [[nodiscard]] Downloader& downloader() { return downloader_; }

  Result<> send_update(const TrainingOrder& round, std::string_view update,
                       const std::stop_token& stop) {
    std::promise<Result<>> sent;
    asio::co_spawn(executor_, post_update(round, update, stop),
                   [&sent](std::exception_ptr thrown, Result<> result) {
                     thrown ? sent.set_exception(thrown) : sent.set_value(std::move(result));
                   });
    return sent.get_future().get();
  }

  [[nodiscard]] std::chrono::milliseconds retry_after() const {
    return capped(std::max(calls_.coordinator_pause(), waiting_calls_.coordinator_pause()));
  }

  [[nodiscard]] std::chrono::milliseconds delay_for_new_work() const {
    return capped(std::max(calls_.asked_pause(), waiting_calls_.asked_pause()));
  }

  void interrupt() {
    asio::post(executor_, [this] {
      waiting_http_->close();
      downloader_.close();
    });
  }

  void cancel_file_uploads() {
    asio::post(executor_, [http = files_http_.get()] { http->close(); });
  }

  void cancel_calls_after(std::chrono::milliseconds time) {
    // Increment before posting, because the previous deadline's handler may already be queued.
    const std::uint64_t generation = ++cancel_generation_;
    asio::post(executor_, [this, time, generation] {
      if (generation != cancel_generation_) return;
      cancel_timer_.expires_after(time);
      cancel_timer_.async_wait([this, generation](const boost::system::error_code& error) {
        if (!error && generation == cancel_generation_) http_->close();
      });
    });
  }

  [[nodiscard]] std::uint64_t failovers() const { return http_->failovers(); }

 private:
  using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                           asio::wait_traits<std::chrono::steady_clock>, Executor>;

  /// Adds the coordinator's URL to an error that lacks it, as the coordinator's own errors do.
  template <class T>
  [[nodiscard]] Result<T> with_url(Result<T> result) const {
    if (result) return result;
    const std::string origin = http_->url().origin();
    std::string& message = result.error().message;
    if (!message.contains(origin)) message.insert(0, origin + ": ");
    return result;
  }

  [[nodiscard]] std::string node_path() const {
    return "/nodes/" + client::percent_encode(node_id_);
  }

  /// Retrying is safe, because a duplicate update counts only once. Uses a separate HTTP client so
  /// that `stop` cancels only this request.
  Async<Result<>> post_update(const TrainingOrder& round, std::string_view update,
                              const std::stop_token& stop) {
    const std::shared_ptr<Http> http = http_->sibling();
    Api calls(io_, *http, identity_.token(), random_, kOneAttempt);
    Wakeup stopped(executor_);
    const std::stop_callback on_stop(stop, [this, &stopped, weak = std::weak_ptr(http)] {
      stopped.notify();
      asio::post(executor_, [weak] {
        if (const auto open = weak.lock()) open->close();
      });
    });

    const Request request{.verb = Verb::post,
                          .target = "/fl/jobs/" + client::percent_encode(round.job_id) +
                                    "/rounds/" + std::to_string(round.round) + "/updates",
                          .body = update,
                          .content_type = kSafetensors,
                          .timeout = kUpdateTimeout};
    client::Backoff backoff(random_, kFirstUpdateWait, kLongestUpdateWait);
    while (!stop.stop_requested()) {
      auto response = co_await calls.call(request);
      if (response) co_return Result<>();
      if (!client::is_transient(response.error().code)) co_return std::unexpected(response.error());
      spdlog::warn("cannot send an update: {}", response.error().message);
      co_await stopped.wait(std::max(backoff.next(), capped(calls.coordinator_pause())));
    }
    co_return fail(Code::unavailable, "it is no longer needed");
  }

  Async<Result<wire::Registered>> post_registration(const std::string& body,
                                                    const std::string& token,
                                                    const std::string& key) {
    calls_.set_token(token);
    Request request{.verb = Verb::post,
                    .target = "/nodes",
                    .body = body,
                    .content_type = kJson,
                    .idempotency_key = key};
    const auto response = co_await calls_.call(std::move(request));
    auto registered = with_url(read(response, wire::parse_registered));
    if (registered) registered->was_known = response->status == 200;
    co_return registered;
  }

  [[nodiscard]] std::string body_with_name(Registration registration) const {
    registration.node_id = node_id_;
    return wire::registration_body(registration);
  }

  /// Returns the chosen name or else the host's, with a random suffix.
  [[nodiscard]] std::string invent_name() const {
    constexpr std::size_t kMaxStemBytes = 50;  // Names have at most 64.
    std::array<char, 5> suffix{};
    random_.fill(std::as_writable_bytes(std::span(suffix)));
    const std::string& stem = options_.node_id.empty() ? options_.host_name : options_.node_id;
    return stem.substr(0, kMaxStemBytes) + "-" + to_hex({suffix.data(), suffix.size()});
  }

  /// Stores the token that a registration with the join token has returned.
  Result<std::string> admit(Result<wire::Registered> response) {
    VCP_TRY(response);
    // The system service of `vcp-node join` gets the node's own token as its token file.
    if (response->was_known) response->token = options_.join_token;
    if (response->token.empty()) {
      return fail(Code::unavailable, "the coordinator returned no node_token");
    }
    VCP_TRY(identity_.save_token(response->token));
    return settle(*response);
  }

  /// Adopts the name under which the coordinator knows this node's token.
  Result<std::string> settle(const wire::Registered& registered) {
    VCP_TRY(identity_.save_name(registered.node_id));
    if (options_.authority) VCP_TRY(identity_.save_authority(*options_.authority));
    node_id_ = registered.node_id;
    calls_.set_token(identity_.token());
    waiting_calls_.set_token(identity_.token());
    files_calls_.set_token(identity_.token());
    return node_id_;
  }

  Async<Result<Response>> put_heartbeat(std::string body) {
    Request request{.verb = Verb::put,
                    .target = node_path() + "/heartbeat",
                    .body = body,
                    .content_type = kJson,
                    .timeout = kHeartbeatTimeout};
    co_return co_await calls_.call(std::move(request));
  }

  Async<Result<std::vector<Settlement>>> post_reports(std::span<const Report> reports) {
    if (reports.size() == 1 && reports.front().has_bytes()) {
      co_return co_await report_files(reports.front());
    }
    if (reports.size() == 1) co_return co_await report_one(reports.front());
    const std::string body = wire::results_body(node_id_, reports);
    Request request{.verb = Verb::post,
                    .target = node_path() + "/results",
                    .body = body,
                    .content_type = kNdjson};
    const auto response = co_await calls_.call(std::move(request));
    co_return read(response, wire::parse_settlements);
  }

  Async<Result<std::vector<Settlement>>> report_one(const Report& report) {
    const std::string body = wire::result_body(node_id_, report);
    Request request{.verb = Verb::post,
                    .target = "/tasks/" + client::percent_encode(report.task_id) + "/result",
                    .body = body,
                    .content_type = kJson};
    const auto response = co_await calls_.call(std::move(request));
    co_return settlement_of(response);
  }

  /// Sends a result and its files or state in one request.
  Async<Result<std::vector<Settlement>>> report_files(const Report& report) {
    const std::string body = wire::result_body(node_id_, report) + '\n';
    Request request{.verb = Verb::post,
                    .target = "/tasks/" + client::percent_encode(report.task_id) + "/result/files",
                    .body = body,
                    .rest = &report.file_bytes,
                    .content_type = kBytes,
                    .timeout = kUpdateTimeout};
    const auto response = co_await files_calls_.call(std::move(request));
    co_return settlement_of(response);
  }

  static Result<std::vector<Settlement>> settlement_of(const Result<Response>& response) {
    VCP_TRY_ASSIGN(auto settlement, response ? read(response, wire::parse_settled_task)
                                             : wire::to_settlement(response.error()));
    return std::vector<Settlement>{settlement};
  }

  asio::io_context& io_;
  Executor executor_;
  bool plain_heartbeats_ = false;  ///< the coordinator runs release 0.1.0
  std::unique_ptr<Http> http_;
  std::unique_ptr<Http> waiting_http_;  // closed by interrupt()
  std::unique_ptr<Http> files_http_;    // closed by cancel_file_uploads()
  Identity identity_;
  HttpLinkOptions options_;
  Random& random_;
  Api calls_;
  Api waiting_calls_;
  Api files_calls_;
  BucketRule bucket_rule_;
  Downloader downloader_;
  std::string node_id_;  // may be empty until the coordinator has returned it
  Timer cancel_timer_;
  std::atomic<std::uint64_t> cancel_generation_ = 0;
};

Result<std::unique_ptr<HttpLink>> HttpLink::open(asio::io_context& io, HttpLinkOptions options,
                                                 Random& random) {
  VCP_TRY_ASSIGN(auto identity, Identity::open(options.data_dir));
  if (!options.authority && identity.authority()) {
    options.authority = identity.authority();
    spdlog::info("trusting only the authority {}, which is stored in the file authority in {}",
                 options.authority->to_string(), options.data_dir.string());
  }
  VCP_TRY_ASSIGN(auto http,
                 Http::open(io, options.coordinators, options.ca_file, options.authority));
  VCP_TRY_ASSIGN(auto node_id, identity.name(options.node_id, options.host_name));
  auto impl = std::make_unique<Impl>(io, std::move(http), std::move(identity), std::move(node_id),
                                     std::move(options), random);
  return std::unique_ptr<HttpLink>(new HttpLink(std::move(impl)));
}

HttpLink::HttpLink(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpLink::~HttpLink() = default;

Async<Result<std::string>> HttpLink::register_node(const Registration& registration) {
  return impl_->register_node(registration);
}
Async<Result<HeartbeatReply>> HttpLink::heartbeat(const Heartbeat& beat) {
  return impl_->heartbeat(beat);
}
Async<Result<std::vector<Lease>>> HttpLink::lease(std::uint32_t max, std::chrono::seconds wait) {
  return impl_->lease(max, wait);
}
Async<Result<std::vector<Settlement>>> HttpLink::report(std::span<const Report> reports) {
  return impl_->report(reports);
}
Async<Result<std::vector<FollowedLog>>> HttpLink::share_logs(std::vector<LogPart> parts,
                                                             std::chrono::seconds wait) {
  return impl_->share_logs(std::move(parts), wait);
}
Async<Result<std::uint64_t>> HttpLink::download(WantedContent wanted, const ByteSink& sink) {
  return impl_->downloader().download(wanted, sink);
}
Result<> HttpLink::send_update(const TrainingOrder& round, std::string_view update,
                               const std::stop_token& stop) {
  return impl_->send_update(round, update, stop);
}
std::chrono::milliseconds HttpLink::retry_after() const { return impl_->retry_after(); }
std::chrono::milliseconds HttpLink::delay_for_new_work() const {
  return impl_->delay_for_new_work();
}
void HttpLink::interrupt() { impl_->interrupt(); }
void HttpLink::cancel_file_uploads() { impl_->cancel_file_uploads(); }
void HttpLink::cancel_calls_after(std::chrono::milliseconds time) {
  impl_->cancel_calls_after(time);
}
std::uint64_t HttpLink::failovers() const { return impl_->failovers(); }

}  // namespace vcp::node
