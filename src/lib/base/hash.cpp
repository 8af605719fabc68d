// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/hash.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>

#include "vcp/base/check.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp {
namespace {

constexpr std::string_view kPrefix = "sha256:";

struct FreeContext {
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
};
using Context = std::unique_ptr<EVP_MD_CTX, FreeContext>;

/// Returns the SHA-256 algorithm, fetched once. Otherwise OpenSSL 3 would look it up by name on
/// every use, which costs more than hashing a kilobyte.
const EVP_MD* algorithm() {
  static const EVP_MD* const fetched = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  VCP_CHECK(fetched != nullptr);
  return fetched;
}

void start(EVP_MD_CTX* context) {
  const int done = EVP_DigestInit_ex2(context, algorithm(), nullptr);
  VCP_CHECK(done == 1);
}

void add(EVP_MD_CTX* context, std::string_view bytes) {
  const int done = EVP_DigestUpdate(context, bytes.data(), bytes.size());
  VCP_CHECK(done == 1);
}

Digest end(EVP_MD_CTX* context) {
  Digest digest;
  const int done = EVP_DigestFinal_ex(context, digest.bytes.data(), nullptr);
  VCP_CHECK(done == 1);
  return digest;
}

}  // namespace

std::string Digest::hex() const { return to_hex(view()); }

[[gnu::flatten]] std::array<char, 71> Digest::text() const {
  std::array<char, 71> text;
  write_hex(std::ranges::copy(kPrefix, text.data()).out, view());
  return text;
}

std::string Digest::to_string() const {
  const auto characters = text();
  return {characters.begin(), characters.end()};
}

[[gnu::flatten]] std::optional<Digest> Digest::parse(std::string_view text) {
  Digest digest;
  if (!text.starts_with(kPrefix)) return std::nullopt;
  text.remove_prefix(kPrefix.size());
  // Reject upper case, so that each digest has exactly one text form.
  if (!read_lower_hex(text, digest.bytes)) return std::nullopt;
  return digest;
}

struct Sha256::State {
  Context context{EVP_MD_CTX_new()};
};

Sha256::Sha256() : state_(std::make_unique<State>()) { start(state_->context.get()); }
Sha256::~Sha256() = default;
Sha256::Sha256(Sha256&&) noexcept = default;
Sha256& Sha256::operator=(Sha256&&) noexcept = default;

void Sha256::update(std::string_view bytes) { add(state_->context.get(), bytes); }

Digest Sha256::finish() { return end(state_->context.get()); }

Digest sha256(std::string_view bytes) {
  thread_local const Context context{EVP_MD_CTX_new()};
  start(context.get());
  add(context.get(), bytes);
  return end(context.get());
}

bool equal_constant_time(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  constexpr std::size_t kBlockBytes = 16;  // OpenSSL compares any other length byte by byte
  const std::size_t step = std::min(kBlockBytes, a.size());
  int differ = 0;
  for (std::size_t next = 0; next < a.size(); next += step) {
    const std::size_t at = std::min(next, a.size() - step);  // the last block may overlap
    differ |= CRYPTO_memcmp(&a[at], &b[at], step);
  }
  return differ == 0;
}

}  // namespace vcp
