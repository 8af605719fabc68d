// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/http.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "takeover_probe.hpp"
#include "transport/multi.hpp"
#include "transport/proxy.hpp"
#include "transport/transfer.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/response.hpp"
#include "vcp/client/trust.hpp"

namespace vcp::client {

namespace {

constexpr int kMaxRedirects = 5;

/// Returns whether a token for `from` may go to `to`: the same server, possibly upgraded to TLS.
bool is_same_server(const Url& from, const Url& to) {
  const bool same_port = from.tls == to.tls && from.port == to.port;
  const bool secured = !from.tls && from.port == 80 && to.tls && to.port == 443;
  return from.host == to.host && (same_port || secured);
}

/// Returns whether a redirect preserves the request. 307 and 308 always do, others only for a GET.
bool keeps_request(unsigned status, Verb verb) {
  return verb == Verb::get || status == 307 || status == 308;
}

/// Returns the part of a URL after the authority: the path and query.
std::string target_of(std::string_view url) {
  const std::size_t start = url.find_first_of("/?", url.find("://") + 3);
  if (start == std::string_view::npos) return "/";
  return (url[start] == '?' ? "/" : "") + std::string(url.substr(start));
}

/// The coordinators of a mesh, and the one that currently receives requests.
struct Servers {
  std::vector<Url> urls;
  std::size_t current = 0;
  std::uint64_t failovers = 0;

  /// Switches from a failed server to its successor if known, and otherwise to the next server.
  /// Does nothing if another request has already switched away from it.
  void fail_over(std::size_t failed, std::optional<std::size_t> successor) {
    if (current != failed) return;
    current = successor.value_or((failed + 1) % urls.size());
    ++failovers;
  }
};

}  // namespace

const char* to_string(Verb verb) {
  switch (verb) {
    case Verb::get:
      return "GET";
    case Verb::put:
      return "PUT";
    case Verb::post:
      return "POST";
    case Verb::del:
      return "DELETE";
  }
  return "GET";
}

bool is_idempotent(const Request& request) {
  return request.verb == Verb::get || request.verb == Verb::put || !request.idempotency_key.empty();
}

class Http::Impl {
 public:
  Impl(Executor executor, std::vector<Url> servers, std::string ca_file,
       const std::optional<Digest>& fingerprint)
      : executor_(executor),
        servers_(std::make_shared<Servers>(Servers{.urls = std::move(servers)})),
        ca_file_(std::move(ca_file)),
        fingerprint_(fingerprint),
        multi_(std::make_shared<Multi>(executor)) {}

  /// Creates a client that trusts the same certificate authorities as `other`.
  Impl(const Impl& other, std::shared_ptr<Servers> servers, std::shared_ptr<Multi> multi)
      : executor_(other.executor_),
        servers_(std::move(servers)),
        ca_file_(other.ca_file_),
        fingerprint_(other.fingerprint_),
        authorities_(other.authorities_),
        address_filter_(other.address_filter_),
        multi_(std::move(multi)) {}

  [[nodiscard]] std::unique_ptr<Http> sibling() const {
    return client_of(servers_, std::make_shared<Multi>(executor_));
  }

  Result<> trust() {
    if (authorities_ != nullptr) return {};
    VCP_TRY_ASSIGN(auto authorities, load_authorities(ca_file_, fingerprint_));
    authorities_ = std::move(authorities);
    return {};
  }

  Async<Result<Response>> send(Request request, const Sink* sink) {
    if (servers_->urls.size() == 1) return send_to_one(url(), std::move(request), sink, nullptr);
    return send_to_current(std::move(request), sink);
  }

  void connect_only_to(AddressFilter filter) { address_filter_ = std::move(filter); }

  void close() {
    ++closed_;
    for (Transfer* transfer : active_) transfer->cancel();
  }

  [[nodiscard]] const Url& url() const { return servers_->urls[servers_->current]; }
  [[nodiscard]] const Servers& servers() const { return *servers_; }
  [[nodiscard]] std::uint64_t times_closed() const { return closed_; }

 private:
  [[nodiscard]] std::unique_ptr<Http> client_of(std::shared_ptr<Servers> servers,
                                                std::shared_ptr<Multi> multi) const {
    auto impl = std::make_unique<Impl>(*this, std::move(servers), std::move(multi));
    return std::unique_ptr<Http>(new Http(std::move(impl)));
  }

  /// Sends to the current server, and fails over to another if the request is not served.
  Async<Result<Response>> send_to_current(Request request, const Sink* sink) {
    const std::size_t asked = servers_->current;
    const std::uint64_t closed = closed_;
    const auto open_probe = [this](std::size_t server) {
      return client_of(std::make_shared<Servers>(Servers{.urls = {servers_->urls[server]}}),
                       multi_);
    };
    TakeoverProbe probe(open_probe, servers_->urls.size(), asked);
    auto response = co_await send_to_one(url(), std::move(request), sink, &probe);
    // An oversized response would be the same from every server.
    const bool served = response ? is_served(*response) : response.error().code == Code::too_large;
    if (!served && closed == closed_) servers_->fail_over(asked, probe.successor());
    co_return response;
  }

  /// Sends to one server, following redirects that stay on that server.
  Async<Result<Response>> send_to_one(const Url& server, Request request, const Sink* sink,
                                      TakeoverProbe* probe) {
    Url to = server;
    std::string target;
    for (int redirects = 0;; ++redirects) {
      std::string next;
      auto response = co_await send_to(to, request, sink, probe, next);
      if (!response || next.empty() || request.is_foreign) co_return response;
      VCP_CO_TRY_ASSIGN(auto followed, follow(server, next, request.verb, response->status));
      if (redirects == kMaxRedirects) {
        co_return fail(Code::invalid, server.origin() + " redirects too many times");
      }
      to = std::move(followed);
      target = target_of(next);
      request.target = target;
    }
  }

  /// Performs one transfer. Sets `redirect` to the response's redirect URL, or to "" if it has
  /// none.
  Async<Result<Response>> send_to(const Url& to, const Request& request, const Sink* sink,
                                  TakeoverProbe* probe, std::string& redirect) {
    Transfer transfer(multi_, executor_, to, request, sink);
    transfer.use_proxy(find_proxy(to, std::getenv));
    if (to.tls) transfer.trust(*authorities_);
    if (address_filter_) transfer.connect_only_to(address_filter_);
    if (probe != nullptr) transfer.watch_with(*probe);
    active_.push_back(&transfer);
    auto response = co_await transfer.run();
    std::erase(active_, &transfer);
    redirect = transfer.redirect();
    co_return response;
  }

  Result<Url> follow(const Url& server, const std::string& redirect, Verb verb, unsigned status) {
    auto to =
        parse_url(redirect.substr(0, redirect.find_first_of("/?#", redirect.find("://") + 3)));
    if (!to || !is_same_server(server, *to) || !keeps_request(status, verb)) {
      return fail(Code::invalid, server.origin() + " redirects to " + redirect +
                                     ": if that is the coordinator, use its URL");
    }
    VCP_TRY(trust());
    return to;
  }

  Executor executor_;
  std::shared_ptr<Servers> servers_;  // shared with siblings
  std::string ca_file_;
  std::optional<Digest> fingerprint_;
  std::shared_ptr<Authorities> authorities_;  // loaded on first use
  AddressFilter address_filter_;
  std::shared_ptr<Multi> multi_;
  std::vector<Transfer*> active_;
  std::uint64_t closed_ = 0;  // number of calls to close()
};

Result<std::unique_ptr<Http>> Http::open(asio::io_context& io, Url server,
                                         const std::string& ca_file) {
  return open(io, std::vector<Url>{std::move(server)}, ca_file);
}

Result<std::unique_ptr<Http>> Http::open(asio::io_context& io, std::vector<Url> servers,
                                         const std::string& ca_file,
                                         const std::optional<Digest>& authority) {
  for (const Url& server : servers) {
    if (!authority || server.tls) continue;
    return fail(Code::invalid, server.origin() +
                                   " is not encrypted, so it cannot be checked against the "
                                   "fingerprint of the mesh's authority; use https://");
  }
  const bool tls = std::ranges::any_of(servers, &Url::tls);
  auto impl = std::make_unique<Impl>(io.get_executor(), std::move(servers), ca_file, authority);
  if (tls) {
    VCP_TRY(impl->trust());
  }
  return std::unique_ptr<Http>(new Http(std::move(impl)));
}

Http::Http(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Http::~Http() = default;

Async<Result<Response>> Http::send(const Request& request) { return impl_->send(request, nullptr); }

Async<Result<Response>> Http::send(const Request& request, const Sink& sink) {
  return impl_->send(request, &sink);
}

void Http::connect_only_to(AddressFilter filter) { impl_->connect_only_to(std::move(filter)); }

void Http::close() { impl_->close(); }

std::unique_ptr<Http> Http::sibling() const { return impl_->sibling(); }

const Url& Http::url() const { return impl_->url(); }
std::size_t Http::server_count() const { return impl_->servers().urls.size(); }
std::uint64_t Http::failovers() const { return impl_->servers().failovers; }
std::uint64_t Http::times_closed() const { return impl_->times_closed(); }

}  // namespace vcp::client
