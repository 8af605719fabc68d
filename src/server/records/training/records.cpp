// SPDX-License-Identifier: Apache-2.0
#include "records.hpp"

#include <algorithm>
#include <array>

#include "kept_round.hpp"
#include "records/record_members.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/json.hpp"

namespace vcp::server {

namespace {

/// Returns whether the job has the strategy, the model and the terms that its state requires.
bool is_consistent(const FlJob& job) {
  const bool needs_model = job.state != FlState::waiting;
  const bool has_model = !job.models.empty() && job.models.back().round == job.round;
  return fl::find_strategy(job.terms.strategy.name) && (has_model || !needs_model) &&
         (job.terms.keep_best || !job.choice);
}

}  // namespace

std::span<const std::string_view> names_of(FlState) {
  static constexpr std::array<std::string_view, 4> kNames{"waiting", "running", "paused",
                                                          "completed"};
  return kNames;
}

std::string_view to_string(FlState state) {
  return names_of(state)[static_cast<std::size_t>(state)];
}

std::span<const std::string_view> names_of(FlSampling) {
  static constexpr std::array<std::string_view, 2> kNames{"first", "random"};
  return kNames;
}

std::string FlTerms::config_of(std::uint64_t round) const {
  std::map<std::string, std::string_view> members;
  const auto apply = [&members](const std::string& object) {
    json::Document document;
    const Result<json::Value> parsed = document.parse(object);
    VCP_CHECK(parsed.has_value());
    for (const json::Item item : *parsed) members[std::string(item.name)] = item.value.source();
  };
  apply(config);
  for (const FlConfigChange& change : config_schedule) {
    if (change.from_round <= round) apply(change.config);
  }
  std::string text;
  json::Writer writer(text);
  writer.begin_object();
  for (const auto& [key, value] : members) writer.key(key).raw(value);
  writer.end_object();
  return text;
}

std::uint64_t FlTerms::target() const {
  const auto buffer = strategy.parameters.find("buffer_size");
  return buffer == strategy.parameters.end() ? target_clients
                                             : static_cast<std::uint64_t>(buffer->second);
}

std::uint64_t FlTerms::least() const { return std::min(min_clients, target()); }

bool FlTerms::accepts_stale_updates() const {
  const auto info = fl::find_strategy(strategy.name);
  return info && info->accepts_stale_updates;
}

// The names of external clients cannot contain a colon.
constexpr std::string_view kNodePrefix = "node:";

std::string client_of(const NodeId& node) { return std::string(kNodePrefix) + node.value; }

std::optional<NodeId> node_of(std::string_view client) {
  if (!client.starts_with(kNodePrefix)) return std::nullopt;
  return NodeId{std::string(client.substr(kNodePrefix.size()))};
}

const FlModel* FlJob::model(std::uint64_t trained_by) const {
  const auto found = std::ranges::lower_bound(models, trained_by, {}, &FlModel::round);
  return found != models.end() && found->round == trained_by ? &*found : nullptr;
}

bool FlSite::has_evaluated(std::uint64_t round) const {
  const auto next = evaluated.upper_bound(round);
  return next != evaluated.begin() && std::prev(next)->second >= round;
}

std::string encode(const FlJob& job) { return encode_record(job); }
std::string encode(const FlUpdate& update) { return encode_record(update); }
std::string encode(const FlRound& round) { return encode_record(round); }
std::string encode(const FlSite& site) { return encode_record(site); }
std::string encode(const FlEvaluation& evaluation) { return encode_record(evaluation); }

Result<FlJob> decode_fl_job(std::string_view bytes) {
  Result<FlJob> job = decode_record<FlJob>(bytes, "FL job");
  if (job && !is_consistent(*job)) return fail(Code::corrupt, "a stored FL job is damaged");
  return job;
}
Result<FlUpdate> decode_fl_update(std::string_view bytes) {
  return decode_record<FlUpdate>(bytes, "FL update");
}
Result<FlRound> decode_fl_round(std::string_view bytes) {
  return decode_record<FlRound>(bytes, "FL round");
}
Result<FlSite> decode_fl_site(std::string_view bytes) {
  return decode_record<FlSite>(bytes, "FL client");
}
Result<FlEvaluation> decode_fl_evaluation(std::string_view bytes) {
  return decode_record<FlEvaluation>(bytes, "FL evaluation");
}

std::string fl_round_key(const FlJobId& job, std::uint64_t round) {
  std::string key(job.view());
  append_u64(key, round);
  return key;
}

std::string fl_update_key(const FlJobId& job, const FlUpdate& update) {
  return fl_round_key(job, update.round) + update.client;
}

std::string fl_site_key(const FlJobId& job, std::string_view client) {
  return std::string("fl_site/").append(job.view()).append(client);
}

std::string fl_evaluation_key(const FlJobId& job, std::uint64_t round, std::string_view client) {
  return std::string("fl_evaluation/").append(fl_round_key(job, round)).append(client);
}

std::string fl_kept_prefix(const FlJobId& job) {
  return std::string("fl_kept/").append(job.view());
}

std::string encode(const FlKeptRound& kept) { return encode_record(kept); }

Result<FlKeptRound> decode_fl_kept_round(std::string_view bytes) {
  return decode_record<FlKeptRound>(bytes, "kept FL round");
}

}  // namespace vcp::server
