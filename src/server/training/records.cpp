// SPDX-License-Identifier: Apache-2.0
#include "records.hpp"

#include <algorithm>
#include <array>

#include "records/record_members.hpp"
#include "vcp/base/big_endian.hpp"

namespace vcp::server {

namespace {

/// Returns whether the job has the strategy and the model that its rounds require.
bool is_consistent(const FlJob& job) {
  const bool needs_model = job.state != FlState::waiting;
  const bool has_model = !job.models.empty() && job.models.back().round == job.round;
  return fl::find_strategy(job.terms.strategy.name) && (has_model || !needs_model);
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

std::string encode(const FlJob& job) { return encode_record(job); }
std::string encode(const FlUpdate& update) { return encode_record(update); }
std::string encode(const FlRound& round) { return encode_record(round); }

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

std::string fl_round_key(const FlJobId& job, std::uint64_t round) {
  std::string key(job.view());
  append_u64(key, round);
  return key;
}

std::string fl_update_key(const FlJobId& job, const FlUpdate& update) {
  return fl_round_key(job, update.round) + update.client;
}

}  // namespace vcp::server
