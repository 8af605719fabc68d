// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/guarded_http.hpp"

#include <boost/asio/steady_timer.hpp>

#include "transport/transfer.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client {

namespace {

/// A body is read only so that its connection can be used again.
constexpr std::uint64_t kMaxIgnoredBodyBytes = 64 << 10;

}  // namespace

Result<> GuardedHttp::Options::trust(const std::string& ca_file) {
  VCP_TRY_ASSIGN(authorities, load_authorities(ca_file, std::nullopt));
  return {};
}

GuardedHttp::GuardedHttp(asio::io_context& io, Options options)
    : executor_(io.get_executor()),
      options_(std::move(options)),
      multi_(std::make_shared<Multi>(executor_)) {}

Async<Result<Response>> GuardedHttp::send(std::string_view url, Request request,
                                          const Headers& headers) {
  if (is_closed_) co_return fail(Code::io, "the request was cancelled");
  VCP_CO_TRY_ASSIGN(const Url to, options_.hosts.admit(url));
  Response head;
  request.head = &head;
  request.is_foreign = true;
  request.timeout = options_.timeout;
  request.max_body_bytes = kMaxIgnoredBodyBytes;
  const auto transfer = std::make_shared<Transfer>(multi_, executor_, to, request, nullptr);
  for (const auto& [name, value] : headers) transfer->add_header(name, value);
  transfer->use_proxy({});  // Otherwise libcurl would look for one in the environment.
  if (to.tls) transfer->trust(*options_.authorities);
  transfer->connect_only_to([this, &to](const std::optional<IpAddress>& ip) {
    return ip && options_.hosts.may_connect(to, *ip);
  });

  // A transfer limits only its pauses, so a server could prolong it by sending byte after byte.
  asio::steady_timer deadline(executor_, options_.timeout);
  deadline.async_wait([weak = std::weak_ptr(transfer)](const boost::system::error_code&) {
    if (const auto late = weak.lock()) late->cancel();
  });
  active_.insert(transfer.get());
  Result<Response> response = co_await transfer->run();
  active_.erase(transfer.get());

  if (head.status != 0) co_return head;  // It does not matter whether the whole body arrived.
  if (response) co_return response;
  if (std::chrono::steady_clock::now() >= deadline.expiry()) {
    co_return fail(Code::timed_out, to.origin() + " did not respond within " +
                                        std::to_string(options_.timeout.count()) + " ms");
  }
  co_return response;
}

void GuardedHttp::close() {
  is_closed_ = true;
  for (Transfer* transfer : active_) transfer->cancel();
}

}  // namespace vcp::client
