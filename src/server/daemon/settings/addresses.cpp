// SPDX-License-Identifier: Apache-2.0
#include "addresses.hpp"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <charconv>
#include <string_view>

#include "vcp/client/s3.hpp"
#include "vcp/client/url.hpp"

namespace vcp::daemon {
namespace {

/// Returns why others could not use the setting `url`, or "" if they can.
std::string own_url_problem(const std::string& text) {
  if (text.empty()) return {};
  const auto urls = client::parse_urls(text);
  // The parser's message would repeat a password.
  if (!urls && text.contains('@')) return "must have the form http[s]://HOST[:PORT][/PATH]";
  if (!urls) return urls.error().message;
  const bool names_api = std::ranges::any_of(
      *urls, [](const client::Url& url) { return url.path.ends_with("/api/v1"); });
  return names_api ? text + ": leave out /api/v1, which clients add themselves" : "";
}

/// Returns true if `text` is an origin as browsers send it: lower case, and without a path.
bool is_origin(std::string_view text) {
  const std::size_t slashes = text.find("://");
  if (slashes == std::string_view::npos) return false;
  const std::string_view scheme = text.substr(0, slashes);
  const std::string_view host = text.substr(slashes + 3);
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789.-_:[]";
  return (scheme == "http" || scheme == "https") && !host.empty() &&
         host.find_first_not_of(kAllowed) == std::string_view::npos;
}

std::string not_an_origin(const std::string& text) {
  return "'" + text + "' is not SCHEME://HOST[:PORT]";
}

}  // namespace

std::string tidy_origin(std::string& text) {
  if (!is_origin(text)) return not_an_origin(text);
  if (const auto url = client::parse_url(text)) text = url->origin();
  return {};
}

std::string tidy_bucket(std::string& text) {
  if (text.empty()) return {};
  const auto location = client::s3::parse_location(text);
  if (!location) return location.error().message;
  text = location->to_string();
  return {};
}

Result<std::pair<std::string, std::uint16_t>> parse_listen(const std::string& listen) {
  const auto refused = fail(Code::invalid, "'" + listen + "' is not HOST:PORT");
  const std::size_t colon = listen.rfind(':');
  if (colon == std::string::npos || colon == 0) return refused;
  std::string host = listen.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  std::uint16_t port = 0;
  const char* const end = listen.data() + listen.size();
  const auto [stop, error] = std::from_chars(listen.data() + colon + 1, end, port);
  if (error != std::errc{} || stop != end || host.empty()) return refused;
  if (host == "localhost") host = "127.0.0.1";
  boost::system::error_code no_address;
  static_cast<void>(boost::asio::ip::make_address(host, no_address));
  if (no_address) {
    return fail(Code::invalid, "'" + listen + "' is not HOST:PORT with an IP address as its " +
                                   "host, such as 0.0.0.0:8080 or [::1]:8080");
  }
  return std::pair(std::move(host), port);
}

std::vector<std::string> tolerated_mistakes(const Settings& settings) {
  std::vector<std::string> mistakes;
  if (const std::string problem = own_url_problem(settings.url); !problem.empty()) {
    mistakes.push_back("url: " + problem);
  }
  for (const std::string& origin : settings.cors_origins) {
    if (!client::parse_url(origin)) mistakes.push_back("cors_origins: " + not_an_origin(origin));
  }
  return mistakes;
}

}  // namespace vcp::daemon
