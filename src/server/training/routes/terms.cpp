// SPDX-License-Identifier: Apache-2.0
// Parses the request for a job. The record descriptions validate individual members; this file
// checks the rules that involve several.
#include "terms.hpp"

#include <algorithm>
#include <cmath>

#include "training/secure/charter.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::rest {

using protocol::Fields;
using server::FlTerms;

namespace {

/// Adds the field errors of `error`, whose pointers are relative to the member `part`.
void add(Fields& fields, std::string_view part, const Error& error) {
  for (const FieldError& field : error.fields) {
    fields.errors().add(fields.pointer(part) + field.pointer, field.detail);
  }
}

void check_strategy(Fields& fields, FlTerms& terms) {
  if (terms.strategy.name.empty()) return;  // already reported
  auto validated = fl::validate_strategy(terms.strategy, terms.min_clients);
  if (!validated) return add(fields, "strategy", validated.error());
  terms.strategy = std::move(*validated);
  if (terms.target() > server::kMaxFlClients) {
    fields.errors().add(json::pointer(fields.pointer("strategy"), "buffer_size"),
                        "must be at most " + std::to_string(server::kMaxFlClients));
  }
}

void check_trainer(Fields& fields, const server::FlTrainer& trainer, const Limits& limits) {
  std::string problem = limits.scratch_problem(trainer.limits.scratch_bytes);
  if (problem.empty()) return;
  fields.errors().add(fields.pointer("client") + "/limits/scratch_bytes", std::move(problem));
  fields.errors().add_cause(
      cause_entry(Cause::scratch_over_limit, std::to_string(limits.scratch_bytes)));
}

void check_config(Fields& fields, const FlTerms& terms) {
  if (!terms.config.starts_with('{')) fields.fail("config", "must be an object");
  std::size_t bytes = terms.config.size();
  for (std::size_t i = 0; i < terms.config_schedule.size(); ++i) {
    const server::FlConfigChange& change = terms.config_schedule[i];
    const std::string pointer = json::pointer(fields.pointer("config_schedule"), i);
    if (!change.config.starts_with('{')) {
      fields.errors().add(pointer + "/config", "must be an object");
    }
    if (i > 0 && change.from_round <= terms.config_schedule[i - 1].from_round) {
      fields.errors().add(pointer + "/from_round", "must be later than in the previous entry");
    }
    bytes += change.config.size();
  }
  if (bytes > server::kMaxFlConfigBytes) {
    fields.fail("config_schedule", "must not exceed " + std::to_string(server::kMaxFlConfigBytes) +
                                       " bytes together with config");
  }
}

void check_secure(Fields& fields, FlTerms& terms) {
  if (!fields.errors().empty()) return;  // The checks below would only add their consequences.
  for (const auto& [client, key] : terms.secure->clients) {
    if (is_client_id(client)) continue;
    fields.errors().add(json::pointer("/secure/clients", client),
                        "the name must be 1 to 64 letters, digits, '_', '-' and '.'");
  }
  for (const FieldError& error : server::settle_secure_terms(terms)) {
    fields.errors().add(error.pointer, error.detail);
  }
}

void check_record_privacy(Fields& fields, FlTerms& terms) {
  if (terms.trainer) {
    fields.fail("record_privacy",
                "cannot be combined with training on nodes, because they run whatever the "
                "coordinator sends them and keep no ledger");
  }
  if (terms.privacy) {
    fields.fail("record_privacy", "cannot be combined with privacy, which protects whole clients");
  }
  if (terms.max_samples.value_or(1) != 1) {
    fields.fail("max_samples_per_client",
                "must be left out with record_privacy, because clients withhold their counts");
  }
  terms.max_samples = 1;
}

void check_keep_best(Fields& fields, const FlTerms& terms) {
  if (!fields.errors().empty()) return;  // A secure job may then lack its default metrics.
  if (terms.privacy || terms.record_privacy) {
    fields.fail("keep_best",
                "cannot be combined with privacy or record_privacy, because evaluations have no "
                "noise, and the choice would give them away");
  } else if (terms.secure &&
             std::ranges::count(*terms.secure->metrics, terms.keep_best->metric) == 0) {
    fields.errors().add("/keep_best/metric", "must be one of secure.metrics");
  }
}

FlRequest read_job(Fields& fields, const Limits& limits) {
  FlRequest asked;
  FlTerms& terms = asked.terms;
  protocol::read_members(fields, asked);
  terms.round_timeout_ms = static_cast<std::uint64_t>(std::llround(asked.round_timeout_sec * 1e3));
  if (terms.record_privacy) check_record_privacy(fields, terms);
  if (terms.secure) check_secure(fields, terms);
  if (terms.target_clients == 0) terms.target_clients = terms.min_clients;
  if (terms.target_clients < terms.min_clients) {
    fields.fail("target_clients", "must not be below min_clients");
  }
  if (terms.max_update_bytes == 0) terms.max_update_bytes = limits.fl_model_bytes;
  if (terms.max_update_bytes > limits.fl_model_bytes) {
    fields.fail("max_update_bytes", "must be at most " + std::to_string(limits.fl_model_bytes));
  }
  if (terms.trainer) check_trainer(fields, *terms.trainer, limits);
  check_strategy(fields, terms);
  check_config(fields, terms);
  if (terms.keep_best) check_keep_best(fields, terms);
  if (terms.keep_updates && terms.privacy && !terms.secure) {
    fields.fail("keep_updates",
                "would keep updates without noise, and no audit can repeat the coordinator's "
                "noise; in a secure job the clients add it");
  }
  // An asynchronous job counts late updates too, so nobody trains in vain.
  if (terms.accepts_stale_updates()) terms.sampling = server::FlSampling::first;
  if (!terms.privacy || !fields.errors().empty()) return asked;
  auto plan =
      fl::PrivacyPlan::make(*terms.privacy, terms.strategy, terms.rounds, terms.noise_source());
  if (plan) {
    asked.plan = std::move(*plan);
  } else {
    add(fields, "privacy", plan.error());
  }
  return asked;
}

}  // namespace

Result<FlRequest> parse_fl_job(json::Value body, const Limits& limits) {
  return protocol::read_object(body,
                               [&limits](Fields& fields) { return read_job(fields, limits); });
}

bool is_client_id(std::string_view text) {
  return !text.empty() && text.size() <= 64 && protocol::consists_of_name_characters(text, "_-.");
}

}  // namespace vcp::rest
