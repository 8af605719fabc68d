// SPDX-License-Identifier: Apache-2.0
#include "vcp/log/cosignature.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <limits>
#include <utility>

#include "key_list.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::log {
namespace {

constexpr char kLogKeyType = 1;
constexpr char kWitnessKeyType = 4;

template <std::size_t Size>
std::string chars_of(const std::array<std::uint8_t, Size>& bytes) {
  return {bytes.begin(), bytes.end()};
}

std::string typed_witness_key(const WitnessKey& key) { return kWitnessKeyType + chars_of(key.key); }

/// Adds the key unless its witness is already in the list.
void add_witness(std::vector<WitnessKey>& witnesses, const WitnessKey& key) {
  const auto is_same = [&key](const WitnessKey& other) {
    return other.name == key.name || other.key == key.key;
  };
  if (std::ranges::none_of(witnesses, is_same)) witnesses.push_back(key);
}

bool names_witness(const Note::Signature& signature, const WitnessKey& key) {
  return signature.name == key.name && signature.key_id == key.id();
}

/// Verifies a cosignature: an eight-byte timestamp followed by an Ed25519 signature.
Result<> check_cosignature(std::string_view bytes, const WitnessKey& key, const std::string& text) {
  ed25519::Signature signature;
  if (bytes.size() == sizeof(std::uint64_t) + signature.size()) {
    const std::uint64_t time = read_u64(bytes);
    std::memcpy(signature.data(), bytes.data() + sizeof time, signature.size());
    const std::string message = "cosignature/v1\ntime " + std::to_string(time) + '\n' + text;
    if (std::cmp_less_equal(time, std::numeric_limits<std::int64_t>::max()) &&
        ed25519::verify(key.key, message, signature)) {
      return {};
    }
  }
  return fail(Code::invalid, "the cosignature by " + key.to_string() + " is invalid");
}

}  // namespace

KeyId WitnessKey::id() const {
  const Digest digest = sha256(name + '\n' + typed_witness_key(*this));
  KeyId id;
  std::copy_n(digest.bytes.begin(), id.size(), id.begin());
  return id;
}

std::string WitnessKey::to_string() const {
  return name + '+' + to_hex(chars_of(id())) + '+' + to_base64(typed_witness_key(*this));
}

Result<WitnessKey> WitnessKey::parse(std::string_view text) {
  WitnessKey key{.name = std::string(text.substr(0, text.find('+')))};
  const std::size_t id_start = key.name.size() + 1;
  const std::size_t id_end = text.find('+', id_start);
  KeyId id;
  if (id_end == std::string_view::npos || !is_key_name(key.name) ||
      !read_hex(text.substr(id_start, id_end - id_start), id)) {
    return fail(Code::malformed, "the witness key is not of the form name+hash+base64");
  }
  const auto bytes = from_base64(text.substr(id_end + 1));
  if (!bytes) return fail(Code::malformed, "the end of the witness key is not standard base64");
  if (bytes->starts_with(kLogKeyType)) {
    return fail(Code::malformed,
                "this is the key of a log (signature type 1), not of a witness (type 4)");
  }
  if (!bytes->starts_with(kWitnessKeyType) || bytes->size() != 1 + key.key.size()) {
    return fail(Code::malformed,
                "the witness key is not an Ed25519 cosignature key (signature type 4)");
  }
  std::memcpy(key.key.data(), bytes->data() + 1, key.key.size());
  if (key.id() != id) {
    return fail(Code::malformed, "the hash in the witness key does not match its name and key");
  }
  return key;
}

Result<std::vector<WitnessKey>> parse_witness_keys(std::string_view text) {
  return parse_key_list<WitnessKey>(text, "witness key");
}

std::size_t count_witnesses(std::span<const WitnessKey> keys) {
  std::vector<WitnessKey> distinct;
  for (const WitnessKey& key : keys) add_witness(distinct, key);
  return distinct.size();
}

Result<std::vector<WitnessKey>> verify_cosignatures(const Note& note,
                                                    std::span<const WitnessKey> keys) {
  std::vector<WitnessKey> signers;
  for (const WitnessKey& key : keys) {
    for (const Note::Signature& signature : note.signatures) {
      if (!names_witness(signature, key)) continue;
      VCP_TRY(check_cosignature(signature.bytes, key, note.text));
      add_witness(signers, key);
    }
  }
  return signers;
}

Result<std::string> extract_cosignature(std::string_view checkpoint, std::string_view response,
                                        const WitnessKey& key) {
  VCP_TRY_ASSIGN(const Note sent, parse_note(checkpoint));
  const Result<Note> cosigned = parse_note(sent.text + '\n' + std::string(response));
  // A blank line in the response would make the lines before it part of the signed text.
  if (!cosigned || cosigned->text != sent.text) {
    return fail(Code::malformed, "the response is not a list of signature lines");
  }
  for (const Note::Signature& signature : cosigned->signatures) {
    const std::string_view line = response.substr(0, response.find('\n') + 1);
    response.remove_prefix(line.size());
    if (!names_witness(signature, key)) continue;
    VCP_TRY(check_cosignature(signature.bytes, key, sent.text));
    return std::string(line);
  }
  return fail(Code::invalid, "the response has no cosignature by " + key.to_string());
}

}  // namespace vcp::log
