// SPDX-License-Identifier: Apache-2.0
#include "transcript.hpp"

#include <algorithm>
#include <iterator>

#include "records/codec.hpp"
#include "vcp/base/signature.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::server {

using fl::kSecretBytes;

namespace {

/// A nonce, a share of the seed, a share of the pairing secret, and a tag.
constexpr std::size_t kSealedSharesBytes = 12 + 2 * kSecretBytes + 16;

std::string step_name(SecureStep step) {
  return std::string(kSecureSteps[std::to_underlying(step)]);
}

Digest attempt_context(const FlJob& job) {
  return sha256(std::string(kSecureProtocol) + '\n' + sha256(job.secure->charter).to_string() +
                '\n' + std::to_string(job.round) + '\n' + std::to_string(job.secure->attempt) +
                '\n' + job.models.back().file.digest.to_string() + '\n' +
                (job.evaluates_early() ? "evaluation\n" : ""));
}

Digest hash_senders(const SecureTranscript::Messages& messages) {
  Sha256 hash;
  for (const auto& [client, message] : messages) hash.update(client + '\n');
  return hash.finish();
}

template <class Value>
std::size_t rank_by_name(const std::map<std::string, Value>& clients, const std::string& client) {
  return static_cast<std::size_t>(std::distance(clients.begin(), clients.find(client)));
}

bool is_signed_by_site(const FlJob& job, const SecureMessage& message) {
  const std::string bytes = from_base64(job.terms.secure->clients.at(message.client)).value_or("");
  ed25519::PublicKey key{};
  ed25519::Signature signature{};
  if (bytes.size() != key.size() || message.signature.size() != signature.size()) return false;
  std::ranges::copy(bytes, key.begin());
  std::ranges::copy(message.signature, signature.begin());
  return ed25519::verify(key, signed_bytes(job, message), signature);
}

double secure_unit(const FlTerms& terms, const fl::PrivacyPlan* plan) {
  const SecureTerms& secure = *terms.secure;
  const std::uint64_t n = secure.clients.size();
  if (plan == nullptr)
    return fl::weighted_unit(n, secure.range, *terms.max_samples, secure.width());
  return fl::private_unit(n, secure.honest(), plan->first_clip(), plan->noise_multiplier());
}

}  // namespace

bool SecureTranscript::contains(const SecureMessage& message) const {
  const auto found = of(message.step).find(message.client);
  return found != of(message.step).end() && found->second == message;
}

void SecureTranscript::add(const SecureMessage& message) {
  steps_[std::to_underlying(message.step)].emplace(message.client, message);
}

bool SecureTranscript::awaits(const FlJob& job, const std::string& client) const {
  const SecureStep step = job.secure->step;
  if (of(step).contains(client)) return false;
  if (step == SecureStep::keys) return job.terms.secure->clients.contains(client);
  if (step == SecureStep::shares) return of(SecureStep::keys).contains(client);
  if (step == SecureStep::upload) return of(SecureStep::shares).contains(client);
  return of(SecureStep::upload).contains(client) && of(step).size() < *job.terms.secure->threshold;
}

std::vector<std::string> SecureTranscript::awaited(const FlJob& job) const {
  std::vector<std::string> clients;
  for (const auto& [client, key] : job.terms.secure->clients) {
    if (awaits(job, client)) clients.push_back(client);
  }
  return clients;
}

Result<> SecureTranscript::check(const FlJob& job, const SecureMessage& message) const {
  if (message.step != job.secure->step || !awaits(job, message.client)) {
    return fail(Code::conflict, "the step " + json::quote(step_name(message.step)) +
                                    " is not waiting for this client");
  }
  if (!is_well_formed(job, message.body)) return fail_field("/body", "does not fit this step");
  if (is_signed_by_site(job, message)) return {};
  return fail_field("/signature", "does not match the client's key in the charter");
}

bool SecureTranscript::is_well_formed(const FlJob& job, std::string_view body) const {
  switch (job.secure->step) {
    case SecureStep::keys:
      return body.size() == 3 * kSecretBytes;
    case SecureStep::shares:
      return body.size() == of(SecureStep::keys).size() * kSealedSharesBytes;
    case SecureStep::upload: {
      const std::uint64_t totals = fl::masked_bytes(0, job.terms.secure->metrics->size());
      return body.size() == (job.secure->evaluating ? totals : sizeof(Digest)) + sizeof(Digest) &&
             body.ends_with(hash_senders(of(SecureStep::shares)).view());
    }
    case SecureStep::confirm:
      return body == hash_senders(of(SecureStep::upload)).view();
    case SecureStep::reveal:
      return body.size() == of(SecureStep::shares).size() * kSecretBytes;
  }
  VCP_UNREACHABLE("every step has a case");
}

std::vector<SecureMessage> SecureTranscript::needed_by(const FlJob& job,
                                                       const std::string& client) const {
  std::vector<SecureMessage> needed;
  const auto add_all = [&](SecureStep earlier) {
    for (const auto& [sender, message] : of(earlier)) needed.push_back(message);
  };
  const SecureStep step = job.secure->step;
  if (step == SecureStep::shares) add_all(SecureStep::keys);
  if (step == SecureStep::upload) {
    const std::size_t offset = rank_by_name(of(SecureStep::keys), client) * kSealedSharesBytes;
    for (const auto& [sender, message] : of(SecureStep::shares)) {
      needed.push_back({.client = sender,
                        .step = SecureStep::shares,
                        .body = message.body.substr(offset, kSealedSharesBytes)});
    }
  }
  if (step >= SecureStep::confirm) add_all(SecureStep::upload);
  if (step == SecureStep::reveal) add_all(SecureStep::confirm);
  return needed;
}

fl::Unmasking SecureTranscript::unmasking(const FlJob& job, const fl::PrivacyPlan* plan) const {
  std::vector<fl::Shares> holders;
  for (const auto& [client, message] : of(SecureStep::reveal)) {
    const std::size_t point = rank_by_name(job.terms.secure->clients, client) + 1;
    holders.push_back({.point = static_cast<std::uint8_t>(point), .values = message.body});
  }
  const std::vector<std::string> secrets = fl::combine_shares(holders);
  fl::Unmasking opened{.context = attempt_context(job),
                       .unit = secure_unit(job.terms, plan),
                       .is_private = plan != nullptr,
                       .metrics = *job.terms.secure->metrics,
                       .bits = job.terms.secure->bits};
  for (const auto& [client, message] : of(SecureStep::shares)) {
    const std::string& keys = of(SecureStep::keys).at(client).body;
    opened.secrets.push_back({.client = client,
                              .pairing_key = keys.substr(kSecretBytes, kSecretBytes),
                              .commitment = keys.substr(2 * kSecretBytes),
                              .secret = secrets.at(opened.secrets.size())});
  }
  return opened;
}

fl::MaskedTotals SecureTranscript::masked_totals() const {
  fl::MaskedTotals masked;
  for (const auto& [client, message] : of(SecureStep::upload)) {
    masked.emplace(client, message.body.substr(0, message.body.size() - sizeof(Digest)));
  }
  return masked;
}

std::string signed_bytes(const FlJob& job, const SecureMessage& message) {
  return std::string(kSecureProtocol) + '\n' + step_name(message.step) + '\n' + message.client +
         '\n' + std::string(attempt_context(job).view()) + message.body;
}

std::string secure_message_prefix(const FlJobId& job) {
  return std::string("fl_secure/").append(job.view());
}

std::string secure_message_key(const FlJobId& job, const SecureMessage& message) {
  return secure_message_prefix(job) + step_name(message.step) + '/' + message.client;
}

std::string encode(const SecureMessage& message) { return encode_record(message); }

Result<SecureMessage> decode_secure_message(std::string_view bytes) {
  return decode_record<SecureMessage>(bytes, "message of a secure job");
}

}  // namespace vcp::server
