// SPDX-License-Identifier: Apache-2.0
// Parses any bytes as a message of a secure job, and plays them as a round in which the clients
// sign whatever they like. Whatever the transcript accepts can be relayed and opened safely.
#include <fuzzer/FuzzedDataProvider.h>

#include <array>
#include <string>

#include "state/training/transcript.hpp"
#include "training/secure/charter.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/signature.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace {

using namespace vcp;
using server::SecureMessage;
using server::SecureStep;

ed25519::Seed seed_of(const std::string& client) { return sha256(client).bytes; }

server::FlJob make_job() {
  server::FlJob job;
  job.terms.max_samples = 1;
  server::SecureTerms& secure = job.terms.secure.emplace();
  secure.metrics.emplace();
  for (const char* const client : {"a", "b", "c", "d"}) {
    const ed25519::PublicKey key = ed25519::public_key(seed_of(client));
    secure.clients[client] = to_base64(std::string(key.begin(), key.end()));
  }
  job.terms.target_clients = 0;
  const auto errors = server::settle_secure_terms(job.terms);
  VCP_CHECK(errors.empty());
  job.models.emplace_back();
  job.secure.emplace().evaluating = true;
  return job;
}

/// Returns a body that is well formed unless the input says otherwise.
std::string make_body(FuzzedDataProvider& input, SecureStep step, const std::string& senders,
                      const server::SecureTranscript& transcript) {
  std::string body = input.ConsumeRandomLengthString();
  if (input.ConsumeBool()) return body;
  const std::array<std::size_t, 5> sizes{96, 92 * transcript.of(SecureStep::keys).size(), 64, 0,
                                         32 * transcript.of(SecureStep::shares).size()};
  body.resize(sizes[std::to_underlying(step)]);
  if (step == SecureStep::upload || step == SecureStep::confirm) body += sha256(senders).view();
  return body;
}

void play_round(FuzzedDataProvider& input) {
  static const server::FlJob kJob = make_job();
  server::FlJob job = kJob;
  server::SecureTranscript transcript;
  std::string senders;
  for (std::size_t number = 0; number < server::kSecureSteps.size(); ++number) {
    const SecureStep step = job.secure->step = static_cast<SecureStep>(number);
    const std::string previous = std::exchange(senders, {});
    for (const std::string& client : transcript.awaited(job)) {
      for (const SecureMessage& relayed : transcript.needed_by(job, client)) {
        VCP_CHECK(relayed.step < step && !relayed.body.empty());
      }
      SecureMessage message{client, step, make_body(input, step, previous, transcript)};
      const auto signature = ed25519::sign(seed_of(client), server::signed_bytes(job, message));
      message.signature.assign(signature.begin(), signature.end());
      if (!transcript.check(job, message)) continue;
      transcript.add(message);
      senders += client + '\n';
    }
    if (transcript.of(step).size() < job.terms.least()) return;
  }
  const auto totals =
      fl::unmask_totals(transcript.masked_totals(), transcript.unmasking(job, nullptr));
  VCP_CHECK(totals || totals.error().code == Code::invalid);
}

void parse_message(std::string_view text) {
  json::Document document;
  const auto value = document.parse(text);
  if (!value) return;
  if (const auto message = protocol::read_message<SecureMessage>(*value)) {
    VCP_CHECK(server::decode_secure_message(server::encode(*message)).value() == *message);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  parse_message({reinterpret_cast<const char*>(data), size});
  FuzzedDataProvider input(data, size);
  play_round(input);
  return 0;
}
