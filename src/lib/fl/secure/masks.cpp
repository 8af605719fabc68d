// SPDX-License-Identifier: Apache-2.0
#include "masks.hpp"

#include <openssl/evp.h>
#include <sodium.h>

#include <cstring>
#include <memory>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string_view key_bytes(const Mask::Key& key) {
  return {reinterpret_cast<const char*>(key.data()), key.size()};
}

Mask::Key hmac_sha256(const Mask::Key& key, std::string_view message) {
  Mask::Key mac{};
  crypto_auth_hmacsha256(mac.data(), unsigned_bytes(message), message.size(), key.data());
  return mac;
}

/// Computes one block of HKDF-SHA-256 (RFC 5869), with the context as the salt.
Mask::Key derive_key(std::string_view secret, const Digest& context, const std::string& purpose) {
  return hmac_sha256(hmac_sha256(context.bytes, secret), purpose + '\1');
}

std::unexpected<Error> wrong_secret(const OpenedSecret& opened) {
  return fail(Code::invalid, "the shares do not open the secret that client " +
                                 json::quote(opened.client) + " advertised");
}

/// Appends the masks that the survivors share with a client that dropped out.
Result<> add_pair_masks(const Unmasking& unmasking, const OpenedSecret& dropped,
                        const MaskedTotals& survivors, std::vector<Mask>& masks) {
  const Mask::Key private_key = derive_key(dropped.secret, unmasking.context, "pairing");
  Mask::Key public_key{};
  crypto_scalarmult_base(public_key.data(), private_key.data());
  if (key_bytes(public_key) != dropped.pairing_key) return wrong_secret(dropped);
  for (const OpenedSecret& peer : unmasking.secrets) {
    if (!survivors.contains(peer.client)) continue;
    const unsigned char* const peer_key = unsigned_bytes(peer.pairing_key);
    Mask::Key shared{};
    if (peer.pairing_key.size() != kSecretBytes ||
        crypto_scalarmult(shared.data(), private_key.data(), peer_key) != 0) {
      return fail(Code::invalid, "client " + json::quote(peer.client) + " has an invalid key");
    }
    masks.push_back({.key = derive_key(key_bytes(shared), unmasking.context, "pair mask"),
                     .was_added = peer.client > dropped.client});
  }
  return {};
}

}  // namespace

void Mask::generate(std::uint64_t offset, std::span<char> out) const {
  constexpr std::size_t kBlockBytes = 16;
  std::string counter;
  append_u64(counter, 0);
  append_u64(counter, offset / kBlockBytes);
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(
      EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  const auto fill_with_stream = [&cipher](std::span<char> part) {
    auto* const bytes = reinterpret_cast<unsigned char*>(part.data());
    std::memset(bytes, 0, part.size());
    int size = static_cast<int>(part.size());
    return EVP_EncryptUpdate(cipher.get(), bytes, &size, bytes, size) == 1;
  };
  std::array<char, kBlockBytes> skipped{};
  const bool done = cipher &&
                    EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_ctr(), nullptr, key.data(),
                                       unsigned_bytes(counter)) == 1 &&
                    fill_with_stream(std::span(skipped).first(offset % kBlockBytes)) &&
                    fill_with_stream(out);
  VCP_CHECK(done);
}

Result<std::vector<Mask>> remaining_masks(const Unmasking& unmasking,
                                          const MaskedTotals& survivors) {
  const int status = sodium_init();
  VCP_CHECK(status >= 0);
  std::vector<Mask> masks;
  MaskedTotals unopened = survivors;
  for (const OpenedSecret& opened : unmasking.secrets) {
    if (unopened.erase(opened.client) == 0) {
      VCP_TRY(add_pair_masks(unmasking, opened, survivors, masks));
      continue;
    }
    const Mask::Key commitment = derive_key(opened.secret, unmasking.context, "commitment");
    if (key_bytes(commitment) != opened.commitment) return wrong_secret(opened);
    masks.push_back(
        {.key = derive_key(opened.secret, unmasking.context, "own mask"), .was_added = true});
  }
  if (unopened.empty()) return masks;
  return fail(Code::invalid,
              "the seed of client " + json::quote(unopened.begin()->first) + " is missing");
}

}  // namespace vcp::fl
