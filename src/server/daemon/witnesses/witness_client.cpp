// SPDX-License-Identifier: Apache-2.0
#include "witness_client.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <exception>
#include <sstream>
#include <utility>

#include "vcp/base/hash.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

constexpr std::string_view kAddCheckpoint = "/add-checkpoint";
constexpr std::uint64_t kMaxWitnessResponseBytes = 64 << 10;
constexpr std::size_t kMaxQuotedBytes = 100;
constexpr std::chrono::milliseconds kStopCheckInterval{20};

std::string add_checkpoint_body(const WitnessClient::Request& request) {
  std::string body = "old " + std::to_string(request.old_size) + '\n';
  for (const Digest& hash : request.proof) body += to_base64(hash.view()) + '\n';
  return body.append(1, '\n').append(request.checkpoint);
}

/// Parses the body of a 409 response: a decimal number and a newline.
std::optional<std::uint64_t> parse_witness_size(std::string_view body) {
  if (body.ends_with('\n')) body.remove_suffix(1);
  return parse_number(body);
}

/// Returns the wait that a response asks for. The HTTP client has converted a date to seconds.
std::chrono::seconds witness_pause(const client::Response& response) {
  const bool is_busy = response.status == 429 || response.status == 503;
  if (!is_busy || !response.retry_after) return std::chrono::seconds(0);
  return std::min(*response.retry_after, kLongestWitnessPause);
}

/// Returns the error for a response that has neither a cosignature nor a new size to retry with.
std::unexpected<Error> witness_refusal(const WitnessClient::Request& request,
                                       const client::Response& response) {
  // 422 means that the proof does not lead from the witness's root to ours. For equal
  // sizes there is no proof, and a witness reports different roots with 409 or 422.
  const bool roots_differ =
      response.status == 422 || (response.status == 409 && request.old_size == request.size);
  if (roots_differ && request.old_size > 0) {
    return fail(Code::conflict, "it has cosigned a tree of " + std::to_string(request.old_size) +
                                    " leaves that differs from this log's");
  }
  std::string message = "it answered " + std::to_string(response.status);
  const std::string quoted =
      response.body.substr(0, std::min(response.body.find('\n'), kMaxQuotedBytes));
  if (!quoted.empty()) message += " \"" + quoted + '"';
  if (const std::chrono::seconds pause = witness_pause(response); pause.count() > 0) {
    message += "; because of its Retry-After, the next attempt is in " +
               std::to_string(pause.count()) + " s";
  }
  if (response.status != 403 && response.status != 404) return fail(Code::unavailable, message);
  return fail(Code::forbidden,
              message +
                  "; check the URL, and that the witness has been given "
                  "this log's name and current key (/log/key). Both change with a restore");
}

}  // namespace

Result<WitnessAddress> WitnessAddress::parse(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string url_text;
  std::string key_text;
  std::string rest;
  if (!(words >> url_text >> key_text) || words >> rest) {
    return fail(Code::invalid, "'" + std::string(text) +
                                   "' is not a URL and a verifier key with a space between them");
  }
  VCP_TRY_ASSIGN(client::Url url, client::parse_url(url_text));
  if (url.path.ends_with(kAddCheckpoint)) {
    url.path.resize(url.path.size() - kAddCheckpoint.size());
  }
  Result<log::WitnessKey> key = log::WitnessKey::parse(key_text);
  if (!key) return fail(Code::invalid, url_text + ": " + key.error().message);
  return WitnessAddress{.url = std::move(url), .key = std::move(*key)};
}

WitnessClient::WitnessClient(log::WitnessKey key, std::chrono::milliseconds timeout)
    : key_(std::move(key)), timeout_(timeout) {}

Result<std::unique_ptr<WitnessClient>> WitnessClient::open(const WitnessAddress& address,
                                                           const std::string& ca_file,
                                                           std::chrono::milliseconds timeout) {
  std::unique_ptr<WitnessClient> opened(new WitnessClient(address.key, timeout));
  VCP_TRY_ASSIGN(auto http, client::Http::open(opened->io_, address.url, ca_file));
  opened->http_ = std::move(http);
  return opened;
}

Result<WitnessClient::Response> WitnessClient::add_checkpoint(const Request& request,
                                                              const std::stop_token& stop) {
  retry_after_ = std::chrono::seconds(0);
  VCP_TRY_ASSIGN(const client::Response response, post(add_checkpoint_body(request), stop));
  retry_after_ = witness_pause(response);
  if (response.status == 200) {
    VCP_TRY_ASSIGN(std::string line,
                   log::extract_cosignature(request.checkpoint, response.body, key_));
    return Response{.cosignature = std::move(line)};
  }
  if (response.status == 409) {
    const std::optional<std::uint64_t> size = parse_witness_size(response.body);
    if (size && *size != request.old_size) return Response{.old_size = size};
  }
  return witness_refusal(request, response);
}

Result<client::Response> WitnessClient::post(std::string_view body, const std::stop_token& stop) {
  // The key lets the HTTP client resend the request if the witness has closed an idle connection.
  // That is safe: a witness that receives both responds to the second with its size.
  const std::string idempotency_key = to_hex(sha256(body).view());
  const client::Request request{.verb = client::Verb::post,
                                .target = std::string(kAddCheckpoint),
                                .body = body,
                                .content_type = "text/plain; charset=utf-8",
                                .idempotency_key = idempotency_key,
                                .timeout = timeout_,
                                .max_body_bytes = kMaxWitnessResponseBytes};
  std::optional<Result<client::Response>> response;
  io_.restart();
  asio::co_spawn(io_, http_->send(request),
                 [&response](const std::exception_ptr& thrown, Result<client::Response> received) {
                   if (thrown) std::rethrow_exception(thrown);
                   response = std::move(received);
                 });
  // The request's own timeout restarts with every byte, so it would not stop a trickling response.
  const auto deadline = std::chrono::steady_clock::now() + timeout_;
  bool is_late = false;
  while (!response) {
    is_late = std::chrono::steady_clock::now() >= deadline;
    if (is_late || stop.stop_requested()) http_->close();
    io_.run_one_for(kStopCheckInterval);
  }
  if (is_late && !response->has_value()) {
    return fail(Code::timed_out, http_->url().origin() + " sent no complete response within " +
                                     std::to_string(timeout_.count()) + " ms");
  }
  return std::move(*response);
}

}  // namespace vcp::daemon
