// SPDX-License-Identifier: Apache-2.0
#include "idempotency.hpp"

#include <algorithm>

#include "records/keys.hpp"
#include "records/records.hpp"
#include "vcp/base/cause.hpp"

namespace vcp::rest {

using http::Request;
using server::IdempotencyKey;

namespace {

constexpr std::size_t kMaxKey = 255;

}  // namespace

Result<std::optional<IdempotencyKey>> idempotency_key_of(const Request& request, const Digest& body,
                                                         std::string_view subject) {
  if (!request.has_header("Idempotency-Key")) return std::nullopt;
  const std::string_view key = request.header("Idempotency-Key");
  const auto printable = [](char c) { return c >= 0x20 && c < 0x7f; };
  if (key.empty() || key.size() > kMaxKey || !std::ranges::all_of(key, printable)) {
    return fail(Code::invalid, "Idempotency-Key must have 1 to 255 printable characters");
  }
  Sha256 request_hash;
  request_hash.update(request.path);
  request_hash.update(std::string_view("\0", 1));
  request_hash.update(body.view());
  const http::Principal& who = request.principal;
  if (subject.empty()) subject = who.subject;
  return IdempotencyKey{
      .owner = who.owner,
      .scope = server::owned_key(to_string(who.role), server::owned_key(who.job, subject)),
      .key = std::string(key),
      .request = request_hash.finish()};
}

Result<std::optional<IdempotencyKey>> idempotency_key_of(const Request& request) {
  if (!request.has_header("Idempotency-Key")) return std::nullopt;
  return idempotency_key_of(request, sha256(request.body));
}

Result<InFlightKeys::Hold> InFlightKeys::hold(const server::IdempotencyKey& idempotency_key) {
  auto held = hold(idempotency_key.name(), {});
  if (held) return held;
  return fail(Code::conflict, Cause::request_in_progress,
              "a request with this Idempotency-Key is still in progress");
}

Result<InFlightKeys::Hold> InFlightKeys::hold(std::string key, std::string message) {
  const MutexLock lock(mutex_);
  if (!held_.insert(key).second) return fail(Code::conflict, std::move(message));
  return Hold(*this, std::move(key));
}

InFlightKeys::Hold::~Hold() {
  if (!keys_) return;
  const MutexLock lock(keys_->mutex_);
  keys_->held_.erase(key_);
}

}  // namespace vcp::rest
