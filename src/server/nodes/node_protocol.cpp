// SPDX-License-Identifier: Apache-2.0
#include "node_protocol.hpp"

#include <algorithm>

#include "claims.hpp"
#include "result_storage.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/text/utf8_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/log/canonical_json.hpp"
#include "vcp/model/protocol/log_cut.hpp"

namespace vcp::server {

namespace {

constexpr std::uint64_t kMaxInlineInput = std::uint64_t{64} << 10;
constexpr std::uint64_t kMaxInlineInputs = std::uint64_t{8} << 20;  // total per response

/// Returns whether to read the input from disk and include it in the lease. Models are never
/// included, because many nodes get the same one.
bool is_inlined(const model::TaskSpec& spec, std::uint64_t left) {
  return spec.input.content && spec.input.size <= std::min(kMaxInlineInput, left);
}

void read_from_disk(const store::ContentStore& files, const scheduler::Offer& offer,
                    LeasedInput& input) {
  auto bytes = files.read(*offer.task->spec->input.content);
  if (bytes) {
    input = {.bytes = std::move(*bytes), .as_blob = false};
  } else {
    spdlog::warn("cannot read the input of task {}: {}", offer.task->id.to_string(),
                 bytes.error().message);
  }
}

constexpr std::size_t kMaxDetail = 4'096;
constexpr std::size_t kMaxProgress = 128;
constexpr std::size_t kMaxProof = 16 * 1024;
constexpr std::size_t kMaxSignals = 512 * 1024;

/// Truncates an overlong detail instead of rejecting it, because the result is still valid.
std::string shortened_detail(std::string detail) {
  if (detail.size() <= kMaxDetail) return detail;
  return with_cut_shown(as_text({.text = std::move(detail)}, kMaxDetail), kMaxDetail);
}

/// Returns whether `cut` omits at least one byte and lies on a character boundary of `log`.
bool is_cut_of(std::string_view log, const protocol::LogCut& cut) {
  if (cut.omitted_bytes == 0 || cut.offset > log.size()) return false;
  const std::string_view end = log.substr(cut.offset);
  return without_partial_start(end).size() == end.size();
}

/// Returns the first line of the `progress` file, in which a program may report its progress.
Async<std::string> read_progress(const Core& core, const model::TaskFiles& state) {
  const model::TaskFile* const file = state.find("progress");
  if (file == nullptr) co_return std::string();
  const auto size = static_cast<std::size_t>(std::min<std::uint64_t>(file->size, kMaxProgress));
  const model::Payload& content = state.contents[file->content];
  std::string text;
  if (content.content) {
    const auto bytes = co_await core.pools.for_content().run(
        [&] { return core.contents.files().read(*content.content, file->offset, size); });
    text = bytes.value_or("");
  } else {
    text = content.bytes.substr(file->offset, size);
  }
  if (size < file->size) text.resize(without_partial_end(text).size());
  text.resize(std::min(text.find_first_of("\r\n"), text.size()));
  co_return plain_text(text);
}

/// Returns untrusted JSON of at most `most` bytes in canonical form. Errors name `pointer`.
Result<std::string> canonical(std::string_view json, std::string_view pointer, std::size_t most) {
  if (json.empty()) return "";
  if (json.size() > most) {
    return fail_field(std::string(pointer), "is longer than " + std::to_string(most) + " bytes");
  }
  auto text = log::canonical_json(json);
  if (text) return text;
  return fail_field(std::string(pointer),
                    "must not contain numbers other than integers below 2^53");
}

/// Returns whether a node failed while a bucket that is away or slow held up content of its task.
/// That must count against neither the task nor the node.
bool is_fault_of_bucket(const Contents& contents, const model::Task& task, RunStatus status) {
  if (status != RunStatus::node_error) return false;
  bool is_held_up = false;
  const auto check = [&](const Digest& content) {
    is_held_up = is_held_up || contents.is_held_up_by_bucket(content);
  };
  task.spec->for_each_content(check);
  for (const model::Payload* state : kept_states(task)) check(*state->content);
  return is_held_up;
}

/// Returns whether a report is a reason to check the coordinator's copy of the verified state. A
/// browser tab hands back a state that it cannot load, but so does any node that is shut down.
bool casts_doubt_on_state(const model::Task& task, const scheduler::Report& report) {
  const bool is_refused =
      report.outcome == RunStatus::handed_back && !report.over_quota &&
      (report.unfit || std::ranges::count(*task.drops, report.node, &model::Drop::node) > 0);
  return (is_refused || report.outcome == RunStatus::node_error) && verified_state_file(task);
}

/// A node's word never costs a task its state. If the pool is busy, the next report checks again.
Async<bool> has_lost_state(const Core& core, const model::Task& task) {
  const Digest state = verified_state_file(task).value();
  if (core.contents.is_held_up_by_bucket(state)) co_return false;
  const Result<bool> lost =
      co_await core.pools.slow.run([&] { return Result<bool>(core.contents.is_lost(state)); });
  co_return lost.value_or(false);
}

/// Checks what a report says about a stretch, and adds that to its result.
Result<> take_claim(const model::Task& task, protocol::Report& sent,
                    const std::optional<ReceivedFiles>& files, scheduler::Report& report) {
  if (task.stretches && report.over_quota) {
    // Failing the task would throw away all its verified work.
    report.outcome = RunStatus::handed_back;
    report.result = {};
    return {};
  }
  VCP_TRY(check_claim(task, sent));
  if (!task.stretches || !is_deterministic(report.outcome)) return {};
  model::StretchClaim claim{.checkpoints = std::move(sent.checkpoints)};
  if (report.outcome == RunStatus::paused) {
    if (!files) {
      return fail_field("/state_size", "must be sent with its bytes to /tasks/{id}/result/files");
    }
    claim.state = files->state;
    report.result.gas_used = claim.checkpoints.back().gas;
    report.result.exit_code = 0;
  }
  report.result.claim = std::move(claim);
  return {};
}

/// Moves a payload's bytes from memory to the content store.
Async<Result<Contents::Pin>> store(const Core& core, const NodeId& node, model::Payload& payload) {
  auto pin = co_await store_result(core, node, [&] { return core.contents.put(payload.bytes); });
  if (pin) {
    payload.content = pin->digest();
    payload.bytes.clear();
  }
  co_return pin;
}

}  // namespace

Async<std::vector<LeasedInput>> read_inputs(const Core& core,
                                            const std::vector<scheduler::Offer>& offers) {
  std::vector<LeasedInput> inputs;
  std::vector<std::size_t> to_read;
  const store::ContentStore& files = core.contents.files();
  std::vector<store::ContentStore::Kept> kept;
  std::uint64_t left = kMaxInlineInputs;
  for (const scheduler::Offer& offer : offers) {
    const model::TaskSpec& spec = *offer.task->spec;
    // An input that is only in the bucket is left to the node, so that no lease waits for it.
    auto local = is_inlined(spec, left) ? files.keep_if_at_hand(*spec.input.content) : std::nullopt;
    if (local) {
      kept.push_back(std::move(*local));
      left -= spec.input.size;
      to_read.push_back(inputs.size());
    }
    const bool as_blob = spec.training || spec.input.content;
    inputs.push_back({.bytes = spec.input.bytes, .as_blob = as_blob});
  }
  if (to_read.empty()) co_return inputs;

  const auto read = [&] {
    for (const std::size_t i : to_read) read_from_disk(files, offers[i], inputs[i]);
    return Result<bool>(true);
  };
  const Result<bool> done = co_await core.pools.quick.run(read);
  static_cast<void>(done);  // if the pool is busy, the node downloads the inputs itself
  co_return inputs;
}

model::Evidence make_evidence(const Digest& circuit, std::string_view proof,
                              std::string_view public_signals) {
  model::Evidence evidence;
  std::string& text = evidence.document.bytes;
  json::Writer writer(text);
  writer.begin_object().member("circuit_id", circuit.to_string()).key("proof").raw(proof);
  if (!public_signals.empty()) writer.key("public_signals").raw(public_signals);
  writer.end_object();
  evidence.id = sha256(text);
  evidence.document.size = text.size();
  return evidence;
}

model::Registration to_registration(protocol::Registration given, std::string owner) {
  model::Registration node;
  node.id.value = std::move(given.node_id);
  node.owner = std::move(owner);
  node.region = std::move(given.region);
  node.type = model::parse_node_type(given.node_type).value_or(model::NodeType::any);
  node.capabilities = given.capabilities;
  node.slots = given.slots;
  node.threads = given.threads;
  node.labels.insert(given.labels.begin(), given.labels.end());
  model::SafetyPolicy& policy = node.safety_policy;
  const protocol::SafetyPolicy& asked = given.safety_policy;
  policy.max_temperature_c = asked.max_temperature_c.value_or(policy.max_temperature_c);
  policy.has_explicit_latency = asked.max_latency_ms.has_value();
  policy.max_latency_ms = asked.max_latency_ms.value_or(policy.max_latency_ms);
  policy.max_consecutive_errors =
      asked.max_consecutive_errors.value_or(policy.max_consecutive_errors);
  node.engine = std::move(given.engine);
  node.features = std::move(given.features);
  node.ephemeral = given.ephemeral;
  node.host = std::move(given.host);
  node.life_sec = given.time_left_sec;
  return node;
}

model::Node without_track_record(model::Node node) {
  node.completed = node.failed = node.disputed = node.doubted = 0;
  node.valid_in_a_row = node.confirmed_stretches = 0;
  node.shared_offences = 0;
  node.caught_at = {};
  node.credit = 0;
  return node;
}

Async<Result<protocol::HeartbeatReply>> handle_heartbeat(const Core& core, NodeId node,
                                                         const protocol::Heartbeat& beat) {
  protocol::HeartbeatReply answer;
  Heartbeat command{.node = std::move(node), .telemetry = beat.telemetry, .leases = {}};
  for (const protocol::Renewal& lease : beat.leases) {
    if (const auto task = TaskId::parse(lease.task_id)) {
      command.leases.push_back({*task, lease.epoch, lease.progress, lease.preparing});
    } else {
      answer.cancelled.push_back({lease.task_id, lease.epoch});
    }
  }
  VCP_CO_TRY_ASSIGN(const auto reply, co_await core.coordinator.send(std::move(command)));
  answer.health_score = without_track_record(*reply.node).health_score();
  answer.node_status = to_string(reply.node->status());
  answer.safe_mode = reply.node->safe_mode;
  answer.interval = core.views.settings.heartbeat_interval;
  for (const scheduler::LeaseRef& lease : reply.cancelled) {
    answer.cancelled.push_back({lease.task.to_string(), lease.epoch});
  }
  co_return answer;
}

bool holds(const model::Task& task, const NodeId& node, Epoch epoch) {
  const auto lease = std::ranges::find(task.leases, epoch, &model::Lease::epoch);
  return lease != task.leases.end() && lease->node == node;
}

void take_log(protocol::Report& sent, model::TaskResult& result) {
  result.log_truncated = sent.log_truncated || (sent.log_cut && sent.log_cut->omitted_bytes > 0);
  if (result.log_truncated && !(sent.log_cut && is_cut_of(sent.log, *sent.log_cut))) {
    // The end may be missing, as in logs from older nodes. A `log_cut` would imply it is present.
    result.log = valid_utf8(utf8_prefix(sent.log, kKeptLogBytes));
    return;
  }
  protocol::assign_log(result, as_text(protocol::kept_log(std::move(sent.log), sent.log_cut)));
}

Async<Result<ReportResult>> prepare_report(const Core& core, NodeId node, protocol::Report sent,
                                           std::optional<ReceivedFiles> files) {
  const auto id = TaskId::parse(sent.task_id);
  if (!id) co_return fail_field("/task_id", "is not a task id");
  if (!sent.files.empty() && !files) {
    co_return fail_field("/files", "must be sent with their bytes to /tasks/{id}/result/files");
  }
  if (files && !files->refusal.empty()) {
    sent.status = RunStatus::output_too_large;
    sent.detail = std::string(sent.state_size ? "" : kFilesNotKeptDetail) + files->refusal;
  }
  if (sent.unfit && sent.status != RunStatus::handed_back) {
    co_return fail_field("/unfit", "is only allowed with the status handed_back");
  }
  VCP_CO_TRY_ASSIGN(const auto proof, canonical(sent.proof, "/proof", kMaxProof));
  VCP_CO_TRY_ASSIGN(const auto signals,
                    canonical(sent.public_signals, "/public_signals", kMaxSignals));
  VCP_CO_TRY_ASSIGN(const auto task, core.views.tasks.find(*id));
  if (!task) co_return fail(Code::not_found, "no such task");
  const model::TaskSpec& spec = *task->spec;
  if (is_fault_of_bucket(core.contents, *task, sent.status)) sent.status = RunStatus::handed_back;
  const RunStatus outcome = outcome_of(spec, sent);

  ReportResult prepared;
  prepared.report = {.task = *id,
                     .node = std::move(node),
                     .epoch = sent.epoch,
                     .rank = sent.rank,
                     .outcome = outcome,
                     .detail = shortened_detail(std::move(sent.detail)),
                     .result = {},
                     .unfit = sent.unfit,
                     .over_quota = files && files->over_quota};
  model::TaskResult& result = prepared.report.result;
  take_log(sent, result);
  result.exit_code = sent.exit_code;
  // Gas usage reveals a lot about a program's private inputs.
  result.gas_used = spec.is_private() ? 0 : sent.gas_used;
  result.execution_time_ms = static_cast<std::uint64_t>(sent.execution_time.count());
  const bool ended = outcome == RunStatus::ok || outcome == RunStatus::exit_code;
  if (spec.type == model::TaskType::zk_proof) {
    result.output.bytes = signals;
  } else if (ended) {
    result.output.bytes = std::move(sent.output);
  }
  if (ended && spec.keeps_files()) {
    result.written = files
                         ? std::move(files->files)
                         : model::WrittenFiles{.files = {}, .sha256 = model::TaskFiles().sha256()};
  }
  if (ended && spec.segment) {
    auto progress = co_await read_progress(core, result.written->files);
    result.segment =
        model::Segment{.clock_ns = sent.clock_ns.value_or(0), .progress = std::move(progress)};
  }
  if (files && files->pin) prepared.pins.push_back(std::move(*files->pin));
  result.output.size = result.output.bytes.size();
  result.output_sha256 = sha256(result.output.bytes);

  // A stale report must not fill the disk, or tell a node without a lease anything about the task.
  if (!holds(*task, prepared.report.node, sent.epoch)) co_return prepared;
  VCP_CO_TRY(take_claim(*task, sent, files, prepared.report));
  if (result.output.size > spec.limits.output_bytes) {
    co_return fail_field("/output", "is longer than the task's limit of " +
                                        std::to_string(spec.limits.output_bytes) + " bytes");
  }
  const auto& demand = spec.verification.proof;
  if (!demand && !proof.empty()) co_return fail_field("/proof", "the task requires no proof");
  // A missing proof is detected later, during verification.
  if (!proof.empty()) result.proof = make_evidence(demand->circuit, proof, signals);
  for (model::Payload* const payload :
       {&result.output, result.proof ? &result.proof->document : nullptr}) {
    if (!payload || payload->size <= kMaxRecordBytes) continue;
    VCP_CO_TRY_ASSIGN(auto pin, co_await store(core, prepared.report.node, *payload));
    prepared.pins.push_back(std::move(pin));
  }
  if (casts_doubt_on_state(*task, prepared.report)) {
    prepared.report.is_state_lost = co_await has_lost_state(core, *task);
  }
  co_return prepared;
}

}  // namespace vcp::server
