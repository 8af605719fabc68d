// SPDX-License-Identifier: Apache-2.0
#include "authority_keys.hpp"

#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <utility>

#include "openssl.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"

namespace vcp::daemon {
namespace {

constexpr std::string_view kReplacesComment = "# replaces ";
constexpr const char* kCurve = "prime256v1";

/// Takes ownership of `key`, which must not be null.
Result<TlsKey> adopt_key(EVP_PKEY* key) {
  std::shared_ptr<EVP_PKEY> owned(key, &EVP_PKEY_free);
  std::array<char, 32> curve{};
  EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr);
  ERR_clear_error();
  if (std::string_view(curve.data()) != kCurve) {
    return fail(Code::malformed, "it contains a key that vcpd has not made");
  }
  const auto write = [key](BIO* out) {
    return PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
  };
  VCP_TRY_ASSIGN(std::string pem, written_pem(write));
  return TlsKey{
      .key = std::move(owned), .pem = std::move(pem), .fingerprint = client::fingerprint_of(*key)};
}

/// Returns whether the key's halves belong together. A key with a damaged secret still parses and
/// has its fingerprint, but nobody accepts its signatures.
bool is_whole_key(const TlsKey& key) {
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new(key.key.get(), nullptr));
  const bool is_whole = context && EVP_PKEY_pairwise_check(context.get()) == 1;
  ERR_clear_error();
  return is_whole;
}

}  // namespace

Result<TlsKey> TlsKey::generate() {
  EVP_PKEY* const made = EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", kCurve);
  if (made == nullptr) return openssl_failure("make a key");
  return adopt_key(made);
}

Result<TlsKey> TlsKey::parse(std::string_view text) {
  const auto reader = reader_of(text);
  EVP_PKEY* const read =
      reader ? PEM_read_bio_PrivateKey(reader.get(), nullptr, no_passphrase, nullptr) : nullptr;
  ERR_clear_error();
  if (read == nullptr) return fail(Code::malformed, "it is damaged, or is not a key");
  Result<TlsKey> parsed = adopt_key(read);
  if (parsed && !is_whole_key(*parsed)) return fail(Code::malformed, "it is damaged");
  return parsed;
}

bool AuthorityKeys::continues(const Digest& fingerprint) const {
  return std::ranges::find(keys, fingerprint, &TlsKey::fingerprint) != keys.end() ||
         std::ranges::find(replaced, fingerprint) != replaced.end();
}

std::string to_text(const AuthorityKeys& file) {
  std::string text;
  for (const TlsKey& key : file.keys) text += key.pem;
  for (const Digest& earlier : file.replaced) {
    text += std::string(kReplacesComment) + earlier.to_string() + '\n';
  }
  return text + key_file_comment(file.mesh);
}

Result<AuthorityKeys> parse_authority_keys(std::string_view text) {
  AuthorityKeys file;
  std::string pem;
  for (const std::string_view line : nonempty_lines(text)) {
    if (auto mesh = mesh_in_comment(line)) {
      if (!file.mesh.empty() && file.mesh != *mesh) {
        return fail(Code::malformed, "it contains keys of two meshes");
      }
      file.mesh = std::move(*mesh);
    } else if (line.starts_with(kReplacesComment)) {
      VCP_TRY_ASSIGN(const Digest earlier,
                     client::parse_fingerprint(line.substr(kReplacesComment.size())));
      file.replaced.push_back(earlier);
    } else if (!line.starts_with('#')) {
      pem.append(line).push_back('\n');
    }
    if (!line.starts_with("-----END ")) continue;
    if (file.keys.size() == AuthorityKeys::kMaxKeys) {
      return fail(Code::malformed, "it contains more than two keys");
    }
    VCP_TRY_ASSIGN(TlsKey key, TlsKey::parse(std::exchange(pem, {})));
    file.keys.push_back(std::move(key));
  }
  if (!pem.empty()) return fail(Code::malformed, "it is cut off, or is not a key");
  if (file.keys.empty()) return fail(Code::malformed, "it contains no key");
  return file;
}

}  // namespace vcp::daemon
