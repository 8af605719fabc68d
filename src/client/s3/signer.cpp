// SPDX-License-Identifier: Apache-2.0
#include "signer.hpp"

#include <openssl/hmac.h>

#include <new>
#include <utility>

#include "vcp/base/text/encoding.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client::s3 {

namespace {

constexpr const char* kAlgorithm = "AWS4-HMAC-SHA256";

std::string hmac(std::string_view key, std::string_view text) {
  Digest code;
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), code.bytes.data(),
           nullptr) == nullptr) {
    throw std::bad_alloc();
  }
  return std::string(code.view());
}

std::string encoded_path(std::string_view path) {
  std::string encoded;
  for (std::size_t slash = 0; (slash = path.find('/')) != std::string_view::npos;) {
    encoded += percent_encode(path.substr(0, slash)) + '/';
    path.remove_prefix(slash + 1);
  }
  return encoded + percent_encode(path);
}

std::string encoded_query(const Fields& query) {
  std::string encoded;
  for (const auto& [name, value] : query) {
    if (!encoded.empty()) encoded += '&';
    encoded += percent_encode(name) + '=' + percent_encode(value);
  }
  return encoded;
}

Fields signed_headers(const Message& message) {
  Fields headers = message.headers;
  headers.emplace("host", message.host);
  return headers;
}

std::string signed_names(const Message& message) {
  std::string names;
  for (const auto& [name, value] : signed_headers(message)) names += name + ';';
  names.pop_back();
  return names;
}

std::string compact_time(Time time) {
  std::string text = to_rfc3339(time);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text.substr(0, text.find('.')) + 'Z';
}

}  // namespace

std::string Message::target() const {
  if (query.empty()) return encoded_path(path);
  return encoded_path(path) + '?' + encoded_query(query);
}

Signer::Signer(Keys keys, std::string_view region, Time now)
    : keys_(std::move(keys)),
      region_(region),
      time_(compact_time(now)),
      scope_(time_.substr(0, 8) + '/' + region_ + "/s3/aws4_request") {}

void Signer::sign_headers(Message& message, const Digest& body) const {
  Fields& headers = message.headers;
  headers["x-amz-content-sha256"] = body.hex();
  headers["x-amz-date"] = time_;
  if (!keys_.session_token.empty()) headers["x-amz-security-token"] = keys_.session_token;
  std::string authorization = std::string(kAlgorithm) + " Credential=" + keys_.id + '/' + scope_ +
                              ",SignedHeaders=" + signed_names(message) +
                              ",Signature=" + signature(message, body.hex());
  headers["authorization"] = std::move(authorization);
}

void Signer::sign_query(Message& message, std::chrono::seconds lifetime) const {
  Fields& query = message.query;
  query.emplace("X-Amz-Algorithm", kAlgorithm);
  query.emplace("X-Amz-Credential", keys_.id + '/' + scope_);
  query.emplace("X-Amz-Date", time_);
  query.emplace("X-Amz-Expires", std::to_string(lifetime.count()));
  if (!keys_.session_token.empty()) query.emplace("X-Amz-Security-Token", keys_.session_token);
  query.emplace("X-Amz-SignedHeaders", signed_names(message));
  query.emplace("X-Amz-Signature", signature(message, "UNSIGNED-PAYLOAD"));
}

std::string Signer::signature(const Message& message, std::string_view body_hash) const {
  std::string request = std::string(message.method) + '\n' + encoded_path(message.path) + '\n' +
                        encoded_query(message.query) + '\n';
  for (const auto& [name, value] : signed_headers(message)) request += name + ':' + value + '\n';
  request.append("\n").append(signed_names(message)).append("\n").append(body_hash);

  const std::string daily = hmac("AWS4" + keys_.secret, time_.substr(0, 8));
  const std::string key = hmac(hmac(hmac(daily, region_), "s3"), "aws4_request");
  return to_hex(hmac(
      key, std::string(kAlgorithm) + '\n' + time_ + '\n' + scope_ + '\n' + sha256(request).hex()));
}

}  // namespace vcp::client::s3
