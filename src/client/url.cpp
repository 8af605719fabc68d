// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/url.hpp"

#include <algorithm>
#include <memory>
#include <new>

#include "url_parts.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client {

namespace {

/// The maximum length of a DNS name. IP addresses are shorter.
constexpr std::size_t kMaxHostBytes = 253;

/// Excludes user information, percent-encoding and international names, which libcurl accepts.
bool is_authority_char(char c) {
  return is_alpha(c) || is_digit(c) || std::string_view("-._:[]").contains(c);
}

bool is_path_char(char c) { return c > ' ' && c < 0x7f && c != '?' && c != '#'; }

std::unexpected<Error> bad_url(std::string_view text, std::string_view why) {
  return fail(Code::invalid, std::string(text) + ": " + std::string(why));
}

/// Sets the host and port of `url` from `HOST[:PORT]`. Returns what is wrong, or "" on success.
std::string_view read_authority(std::string_view authority, Url& url) {
  const std::string allowed(authority.begin(),
                            std::ranges::find_if_not(authority, is_authority_char));
  const UrlParts parts("http://" + allowed + "/", 0);
  url.host = parts.host();
  if (allowed.empty() || allowed.starts_with(':') || parts.error() == CURLUE_BAD_IPV6 ||
      url.host.size() > kMaxHostBytes) {
    return "the URL has no host";
  }
  const bool is_valid = parts.error() == CURLUE_OK && allowed == authority;
  if (allowed.contains(allowed.starts_with('[') ? "]:" : ":")) {
    if (!is_valid || parts.port() == 0) return "the port must be a number from 1 to 65535";
    url.port = static_cast<std::uint16_t>(parts.port());
  }
  return is_valid ? "" : "unexpected character after the host";
}

}  // namespace

std::string Url::authority() const {
  std::string text = host.contains(':') ? "[" + host + "]" : host;
  if (port != (tls ? 443 : 80)) text += ":" + std::to_string(port);
  return text;
}

std::string Url::origin() const { return (tls ? "https://" : "http://") + authority(); }

Result<Url> parse_url(std::string_view text) {
  Url url{.tls = text.starts_with("https://")};
  if (!url.tls && !text.starts_with("http://")) {
    return bad_url(text, "the URL must begin with http:// or https://");
  }
  if (url.tls) url.port = 443;
  std::string_view rest = text.substr(text.find("://") + 3);
  const std::string_view authority = rest.substr(0, rest.find('/'));
  rest.remove_prefix(authority.size());
  if (const auto why = read_authority(authority, url); !why.empty()) return bad_url(text, why);
  if (!std::ranges::all_of(rest, is_path_char))
    return bad_url(text, "unexpected character in the path");
  while (rest.ends_with('/')) rest.remove_suffix(1);
  url.path = rest;
  return url;
}

Result<std::vector<Url>> parse_urls(std::string_view text) {
  std::vector<Url> urls;
  while (true) {
    const std::size_t end = std::min(text.find(','), text.size());
    std::string_view one = text.substr(0, end);
    while (one.starts_with(' ')) one.remove_prefix(1);
    while (one.ends_with(' ')) one.remove_suffix(1);
    VCP_TRY_ASSIGN(Url url, parse_url(one));
    urls.push_back(std::move(url));
    if (end == text.size()) return urls;
    text.remove_prefix(end + 1);
  }
}

std::string percent_encode(std::string_view text) {
  if (text.empty()) return {};  // libcurl takes a length of 0 to mean a null-terminated string
  const std::unique_ptr<char, decltype(&curl_free)> encoded(
      curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free);
  if (!encoded) throw std::bad_alloc();
  return encoded.get();
}

}  // namespace vcp::client
