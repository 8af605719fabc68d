// SPDX-License-Identifier: Apache-2.0
#include "downloader.hpp"

#include <algorithm>
#include <utility>

#include "gunzip.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "wakeup.hpp"
#include "wire.hpp"

namespace vcp::node {

namespace {

constexpr std::uint64_t kMaxContentBytes = std::uint64_t{16} << 30;
constexpr std::size_t kMaxLocationBytes = 64 << 10;

/// If a compressed response inflates to more, the next attempt asks for the rest uncompressed.
constexpr std::uint64_t kMaxInflatedBytes = 256 << 20;

/// It is short, because a firewall may drop packets silently, and the coordinator has the content.
constexpr std::chrono::seconds kBucketTimeout{5};

/// A bucket that says it is busy is asked again, or a thousand nodes would turn to the coordinator.
constexpr int kBusyBucketAttempts = 4;

/// A bucket is avoided for a while after a failure that cost more time than this.
constexpr std::chrono::milliseconds kTolerableWaste{500};
constexpr std::chrono::minutes kFirstAvoidance{1};
constexpr std::chrono::minutes kLongestAvoidance{30};

}  // namespace

/// The state of one call of download().
struct Downloader::Progress {
  WantedContent wanted;  ///< its offset advances
  const ByteSink& sink;
  std::uint64_t travelled = 0;
  bool sink_refused = false;

  Result<> pass_on(std::string_view part) {
    wanted.offset += part.size();
    Result<> taken = sink(part);
    sink_refused = !taken;
    return taken;
  }
};

Downloader::Downloader(asio::io_context& io, client::Api& coordinator, const BucketRule& rule,
                       std::string ca_file, Random& random)
    : io_(io),
      coordinator_(coordinator),
      rule_(rule),
      ca_file_(std::move(ca_file)),
      random_(random),
      avoidance_(random, kFirstAvoidance, kLongestAvoidance) {}

Async<Result<std::uint64_t>> Downloader::download(WantedContent wanted, const ByteSink& sink) {
  if (!rule_.allows_some() || Clock::now() < avoided_until_) wanted.may_use_bucket = false;
  Progress progress{.wanted = wanted, .sink = sink};
  VCP_CO_TRY_ASSIGN(const auto location, co_await ask_coordinator(progress));
  if (!location) co_return progress.travelled;
  VCP_CO_TRY_ASSIGN(const bool is_complete, co_await try_bucket(*location, progress));
  progress.wanted.may_use_bucket = false;
  if (!is_complete) {
    VCP_CO_TRY(co_await ask_coordinator(progress));
  }
  co_return progress.travelled;
}

void Downloader::close() {
  ++times_closed_;
  if (bucket_) bucket_->close();
}

/// Returns where the content is, or nothing if the coordinator has sent the content itself. Older
/// coordinators ignore both headers.
Async<Result<std::optional<Downloader::Location>>> Downloader::ask_coordinator(Progress& progress) {
  const WantedContent wanted = progress.wanted;
  client::Response head;
  client::Request request{.target = "/blobs/" + wanted.id.to_string() + "/content",
                          .max_body_bytes = kMaxContentBytes,
                          .head = &head,
                          .offset = wanted.offset};
  if (wanted.may_use_bucket) request.headers.emplace_back("Prefer", "direct");
  // An offset counts inflated bytes, so the rest of a download is never compressed.
  if (wanted.offset == 0) request.headers.emplace_back("Accept-Encoding", "gzip");

  std::string answer;
  std::optional<Gunzip> gunzip;
  const ByteSink plain = [&](std::string_view part) -> Result<> {
    const bool is_location = head.status == 203 && head.content_type.contains("json");
    if (!is_location || !wanted.may_use_bucket) return progress.pass_on(part);
    answer += part;
    if (answer.size() <= kMaxLocationBytes) return {};
    return fail(Code::unavailable, "the location of the content is too long");
  };
  const ByteSink sink = [&](std::string_view part) {
    progress.travelled += part.size();
    if (head.content_encoding != "gzip") return plain(part);
    if (!gunzip) gunzip.emplace(kMaxInflatedBytes);
    return gunzip->take(part, plain);
  };
  const auto response = co_await coordinator_.call(std::move(request), sink);
  if (head.status == 416) co_return fail(Code::corrupt, "more bytes arrived than the content has");
  VCP_CO_TRY(response);
  if (answer.empty()) co_return std::nullopt;
  auto location = wire::parse_location(answer);
  if (!location) co_return fail(Code::unavailable, location.error().message);
  co_return std::move(*location);
}

/// Returns whether the download is complete. If not, the coordinator must send the rest.
Async<Result<bool>> Downloader::try_bucket(const Location& location, Progress& progress) {
  const std::uint64_t closed = times_closed_;
  const std::uint64_t start = progress.wanted.offset;
  const Clock::time_point begun = Clock::now();
  client::Backoff backoff(random_, std::chrono::milliseconds(200), std::chrono::seconds(1));
  Result<> fetched = co_await ask_bucket(location, progress);
  for (int attempt = 1; attempt < kBusyBucketAttempts; ++attempt) {
    if (fetched || fetched.error().code != Code::rate_limited) break;
    co_await pause_for(io_.get_executor(), backoff.next());
    if (closed != times_closed_) break;
    fetched = co_await ask_bucket(location, progress);
  }
  if (fetched) {
    if (std::exchange(is_failing_, false)) spdlog::info("downloading from the bucket again");
    avoidance_.reset();
    co_return true;
  }
  if (progress.sink_refused || fetched.error().code == Code::corrupt) {
    co_return std::unexpected(std::move(fetched.error()));
  }
  // The caller's next attempt resumes with a new URL, provided that the lease still holds.
  if (closed != times_closed_ || progress.wanted.offset - start >= client::kUsefulBytes) {
    co_return fail(Code::unavailable, std::move(fetched.error().message));
  }
  note_failure(fetched.error(), Clock::now() - begun);
  co_return false;
}

/// Makes one request. No error has the URL's query or the response's text, which may repeat it.
Async<Result<>> Downloader::ask_bucket(const Location& location, Progress& progress) {
  const std::string& url = location.url;
  const std::size_t path = url.find_first_of("/?#", std::string_view("https://").size());
  if (path == std::string::npos || url[path] != '/') {
    co_return fail(Code::invalid, "the bucket's URL has no path");
  }
  VCP_CO_TRY_ASSIGN(const auto http, client_for(url.substr(0, path)));
  const client::Request request{.target = url.substr(path),
                                .timeout = kBucketTimeout,
                                .max_body_bytes = location.size,
                                .offset = progress.wanted.offset,
                                .is_foreign = true};
  const ByteSink sink = [&progress](std::string_view part) {
    progress.travelled += part.size();
    return progress.pass_on(part);
  };
  const Result<client::Response> response = co_await http->send(request, sink);
  const bool succeeded = response && response->status / 100 == 2;
  const bool is_long = !response && response.error().code == Code::too_large;
  if ((is_long && !progress.sink_refused) ||
      (succeeded && progress.wanted.offset != location.size)) {
    co_return fail(Code::corrupt, http->url().origin() + " has sent content of another size");
  }
  VCP_CO_TRY(response);
  if (succeeded) co_return Result<>();
  const unsigned status = response->status;
  const bool is_busy = status == 429 || status == 500 || status == 503;
  co_return fail(is_busy ? Code::rate_limited : Code::unavailable,
                 http->url().origin() + " responded with " + std::to_string(status));
}

Result<std::shared_ptr<client::Http>> Downloader::client_for(const std::string& origin) {
  VCP_TRY_ASSIGN(client::Url server, client::parse_url(origin));
  if (bucket_ && bucket_->url() == server) return bucket_;
  if (bucket_) bucket_->close();  // Otherwise close() would miss its downloads.
  VCP_TRY_ASSIGN(bucket_, client::Http::open(io_, std::move(server), ca_file_));
  bucket_->connect_only_to(
      [this](const std::optional<client::IpAddress>& address) { return rule_.allows(address); });
  return bucket_;
}

void Downloader::note_failure(const Error& error, Clock::duration wasted) {
  if (!std::exchange(is_failing_, true)) {
    spdlog::warn("downloading through the coordinator, because the bucket fails: {}{}",
                 error.message, error.code == Code::forbidden ? "; see --buckets" : "");
  }
  if (wasted > kTolerableWaste && Clock::now() >= avoided_until_) {
    avoided_until_ = Clock::now() + avoidance_.next();
  }
}

}  // namespace vcp::node
