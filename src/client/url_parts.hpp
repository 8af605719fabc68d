// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <curl/curl.h>

#include <memory>
#include <new>
#include <string>

namespace vcp::client {

/// A URL as libcurl parses it, and therefore as it will connect to it.
class UrlParts {
 public:
  /// Parses `text` with the `flags` of curl_url_set.
  UrlParts(const std::string& text, unsigned flags) {
    if (!url_) throw std::bad_alloc();
    error_ = curl_url_set(url_.get(), CURLUPART_URL, text.c_str(), flags);
  }

  [[nodiscard]] CURLUcode error() const { return error_; }

  /// Returns the host, or "" if the URL is invalid. Addresses are normalized, without brackets.
  [[nodiscard]] std::string host() const {
    const std::string host = get(CURLUPART_HOST);
    return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
  }

  /// Returns the port, or 0 if the URL has none.
  [[nodiscard]] int port() const {
    const std::string port = get(CURLUPART_PORT);
    return port.empty() ? 0 : std::stoi(port);
  }

 private:
  [[nodiscard]] std::string get(CURLUPart part) const {
    char* text = nullptr;
    if (error_ != CURLUE_OK || curl_url_get(url_.get(), part, &text, 0) != CURLUE_OK) return {};
    return std::unique_ptr<char, decltype(&curl_free)>(text, curl_free).get();
  }

  std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url_{curl_url(), curl_url_cleanup};
  CURLUcode error_ = CURLUE_OK;
};

}  // namespace vcp::client
