// SPDX-License-Identifier: Apache-2.0
#include "charter.hpp"

#include <algorithm>
#include <set>

#include "vcp/base/signature.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::server {

namespace {

void check_site_keys(const SecureTerms& secure, std::vector<FieldError>& errors) {
  std::set<std::string_view> seen;
  for (const auto& [client, key] : secure.clients) {
    const std::string pointer = json::pointer("/secure/clients", client);
    if (from_base64(key).value_or("").size() != sizeof(ed25519::PublicKey)) {
      errors.push_back({pointer, "must be an Ed25519 public key: 32 bytes in base64"});
    } else if (!seen.insert(key).second) {
      errors.push_back({pointer, "is also the key of another client"});
    }
  }
}

/// Requires 2t > n + c, so that two lists of survivors cannot both get t signatures.
void settle_threshold(FlTerms& terms, std::vector<FieldError>& errors) {
  SecureTerms& secure = *terms.secure;
  const std::uint64_t n = secure.clients.size();
  const std::uint64_t c = secure.colluding.value_or(0);
  if (n < c + 2) {
    return errors.push_back({"/secure/clients", "must have at least two that do not collude"});
  }
  const std::uint64_t lowest = (n + c) / 2 + 1;
  const std::uint64_t t = secure.threshold.value_or(std::max(2 * n / 3 + 1, lowest));
  const std::string all = std::to_string(n) + ", the number of secure clients";
  if (t < lowest || t > n) {
    return errors.push_back(
        {"/secure/threshold", "must be from " + std::to_string(lowest) + " to " + all});
  }
  secure.threshold = t;
  secure.colluding = secure.colluding.value_or(std::min(2 * t - n - 1, t - 2));
  if (terms.min_clients > n) return errors.push_back({"/min_clients", "must be at most " + all});
  if (terms.target_clients != 0 && terms.target_clients != n) {
    errors.push_back({"/target_clients", "must be " + all});
  }
  terms.min_clients = std::max(terms.min_clients, t);
  terms.target_clients = n;
}

void check_secure_features(const FlTerms& terms, std::vector<FieldError>& errors) {
  if (terms.trainer) {
    errors.push_back({"/secure",
                      "cannot be combined with training on nodes, because they run whatever the "
                      "coordinator sends them and cannot confirm a charter"});
  }
  const auto rule = fl::find_strategy(terms.strategy.name);
  if (rule && rule->needs_single_updates()) {
    errors.push_back({"/secure", "cannot be combined with " + terms.strategy.name +
                                     ", which needs to see single updates"});
  }
  if (terms.sampling == FlSampling::random) {
    errors.push_back({"/sampling",
                      "a secure job draws no cohorts, because the difference between their sums "
                      "can reveal a client"});
  }
  if (!terms.privacy && !terms.max_samples) {
    errors.push_back({"/max_samples_per_client",
                      "missing: a secure job scales its updates by it, so give roughly the number "
                      "of samples of the largest client, rounded up"});
  }
  if ((terms.privacy || terms.record_privacy) && !terms.secure->metrics->empty()) {
    errors.push_back({"/secure/metrics", "a private job sums no metrics, as they have no noise"});
  }
}

void settle_bits(FlTerms& terms, std::vector<FieldError>& errors) {
  SecureTerms& secure = *terms.secure;
  if (secure.width() == fl::kNarrowBits) {
    secure.bits.reset();
  } else if (!fl::is_masked_width(secure.width())) {
    errors.push_back({"/secure/bits", "must be 32, 64 or 128"});
  } else if (terms.privacy) {
    errors.push_back(
        {"/secure/bits", "must be 32 with privacy, whose noise is far larger than any rounding"});
  }
}

/// Returns the oldest protocol that has all options of the job, so that old sites join if they can.
std::string_view protocol_of(const FlTerms& terms) {
  return terms.secure->bits || terms.record_privacy ? kSecondSecureProtocol : kSecureProtocol;
}

}  // namespace

std::vector<FieldError> settle_secure_terms(FlTerms& terms) {
  if (auto& metrics = terms.secure->metrics; !metrics) {
    metrics.emplace();
    if (!terms.privacy && !terms.record_privacy) metrics->assign({"loss", "accuracy"});
  }
  std::vector<FieldError> errors;
  check_site_keys(*terms.secure, errors);
  settle_threshold(terms, errors);
  settle_bits(terms, errors);
  check_secure_features(terms, errors);
  return errors;
}

std::string write_charter(const FlJob& job, const Digest& first_model,
                          const fl::PrivacyPlan* plan) {
  FlTerms terms = job.terms;
  if (plan != nullptr) terms.privacy->noise_multiplier = plan->noise_multiplier();
  std::string text;
  json::Writer writer(text);
  writer.begin_object()
      .member("protocol", protocol_of(terms))
      .member("job_id", job.id.to_string())
      .member("first_model", first_model.to_string());
  protocol::MemberWriter members(writer);
  describe(members, std::as_const(terms));
  writer.end_object();
  return text;
}

}  // namespace vcp::server
