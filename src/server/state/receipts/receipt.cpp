// SPDX-License-Identifier: Apache-2.0
// Renders receipts directly in canonical form, in which members are sorted by name (RFC 8785).
#include <algorithm>
#include <array>
#include <concepts>
#include <optional>
#include <string>
#include <vector>

#include "level.hpp"
#include "receipt_log.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/log/canonical_json.hpp"
#include "vcp/model/protocol/member_writer.hpp"
#include "vcp/model/repair.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::server {

using model::RunField;
using model::Task;
using model::TaskSpec;
using model::VerificationMode;

namespace {

constexpr std::size_t kUsualReceiptBytes = 1'280;

/// The parts of a receipt that are written straight from the task.
struct Answers {
  const Task& task;
};
struct RequestedVerification {
  const Task& task;
};
struct ResumedRun {
  const model::Stretches* progress;
};

/// The ways in which the members of one receipt are written differently from those of others.
struct ReceiptStyle {
  bool is_private = false;
  bool quotes_gas = false;  ///< With checkpoints, gas may pass 2^53, and so is always a string.
};

/// A run, and the facts about its task: who asked for it, who ran it, and how it was verified.
struct Receipt {
  model::RunInputsView inputs;
  model::RunResult result;
  const Task& task;
  Answers answers;
  RequestedVerification verification;
  std::string_view engine;
  std::string_view salt;
  std::string_view commitment;
  std::optional<const model::Link*> previous;  ///< Null for the first segment of a run.
  std::optional<std::uint64_t> sources_omitted;
  std::optional<ResumedRun> resumed = {};
  std::uint8_t version = 1;

  static constexpr void for_each_member(auto&& visit, auto&... r) {
    model::RunInputsView::for_each_member(visit, r.inputs...);
    model::RunResult::for_each_member(visit, r.result...);
    visit({.name = "task_id"}, r.task.id...);
    visit({.name = "task_type"}, r.task.spec->type...);
    visit({.name = "owner"}, r.task.spec->owner...);
    visit({.name = "created_at"}, r.task.created_at...);
    visit({.name = "completed_at"}, r.task.updated_at...);
    visit({.name = "answers"}, r.answers...);
    visit({.name = "verification"}, r.verification...);
    visit({.name = "engine"}, r.engine...);
    visit({.name = "salt"}, r.salt...);
    visit({.name = "version"}, r.version...);
    visit({.name = "reused", .version = 2}, r.task.reused...);
    visit({.name = "previous", .version = 2}, r.previous...);
    visit({.name = "sources", .version = 2}, r.task.spec->lineage->sources...);
    visit({.name = "sources_omitted", .version = 2}, r.sources_omitted...);
    visit({.name = "commitment", .version = 3}, r.commitment...);
    visit({.name = "checkpoints", .version = 6}, r.task.stretches...);
    visit({.name = "resumed", .version = 8}, r.resumed...);
  }
};

/// Returns the lowest version that can express the receipt, so that older readers can read as many
/// receipts as possible. Version 2 adds members; version 3 omits some that version 1 requires;
/// versions 4, 5, 7 and 8 have an input without which an older reader would replay another run;
/// version 6 has `answers` for only the end of a run, which an older reader would overrate.
std::uint8_t version_of(const Receipt& receipt) {
  const auto& proof = receipt.task.spec->verification.proof;
  std::uint8_t version = proof && proof->call ? 2 : 1;
  const auto raise = [&version](const RunField& field, const auto& member) {
    if (field.version > version && protocol::has_content(member)) version = field.version;
  };
  model::for_each_leaf(raise, receipt);
  // An older reader would overlook the mark, and take a proof that anyone can forge for a real one.
  return proof && proof->development_key ? std::max<std::uint8_t>(version, 5) : version;
}

void write_part(json::Writer& writer, const Answers& answers) {
  const Task& task = answers.task;
  writer.begin_array();
  const bool anonymous = model::replication_of(task).anonymous;
  for (const model::NodeResult& node_result : task.node_results) {
    if (anonymous) break;
    writer.begin_object()
        .member("epoch", std::to_underlying(node_result.lease.epoch))
        .member("exit_code", node_result.result->exit_code);
    if (const auto& written = node_result.result->written) {
      writer.member("files_sha256", written->sha256.text());
    }
    if (task.stretches) {
      writer.member("gas_used", std::to_string(node_result.result->gas_used));
    } else if (!task.spec->is_private()) {
      writer.member("gas_used", node_result.result->gas_used);
    }
    writer.member("judgement", to_string(node_result.judgement))
        .member("node_id", node_result.lease.node.value)
        .member("output_sha256", node_result.result->output_sha256.text())
        .member("rank", node_result.lease.rank)
        .member("status", to_string(node_result.outcome))
        .end_object();
  }
  writer.end_array();
}

void write_part(json::Writer& writer, const BoxedOptional<model::Stretches>& stretches) {
  const model::CheckRecord& checks = stretches->verified.checks;
  writer.begin_object()
      .member("audits", checks.audits)
      .member("count", checks.verified.count)
      .member("disputes", checks.disputes)
      .member("fewest_votes", checks.fewest_votes)
      .member("nodes", checks.nodes.size())
      .member("outvoted", checks.outvoted)
      .member("owners", checks.owners.size())
      .member("plans", stretches->planned_teams)
      .key("rerun")
      .begin_array();
  for (const model::IntervalRange& range : checks.rerun) {
    writer.begin_object().member("first", range.first).member("last", range.last).end_object();
  }
  writer.end_array()
      .member("rerun_omitted", checks.rerun_omitted)
      .member("sha256", checks.verified.sha256.text())
      .end_object();
}

void write_part(json::Writer& writer, const std::optional<ResumedRun>& resumed) {
  const model::Stretches& progress = *resumed.value().progress;
  writer.begin_object().key("intervals").begin_array();
  for (const model::EarlierInterval& each : progress.verified.earlier_intervals) {
    writer.begin_object().member("gas", each.gas).member("last", each.last).end_object();
  }
  writer.end_array().member("task_id", progress.first_task.value().text()).end_object();
}

/// Formats a probability as a string, because all numbers in a receipt must be integers.
std::string to_text(double probability) {
  std::string text;
  json::Writer(text).number(probability);
  return text;
}

/// Writes the verification that was actually applied.
void write_verification(json::Writer& writer, const Task& task) {
  const model::Verification& held = task.verification();
  const bool rechecked = is_wholly_rechecked(task);
  writer.begin_object();
  if (held.mode == VerificationMode::quorum) {
    writer.member("accepted_adaptively", accepted_adaptively(task))
        .member("adaptive", held.adaptive)
        .member("agree", held.agree);
    if (held.distinct_owners) writer.member("distinct_owners", true);
    writer.member("max_replicas", held.max_replicas);
  }
  if (held.proof) {
    writer.key("bind").begin_array();
    for (const std::string& entry : held.proof->bind) writer.string(entry);
    writer.end_array().member("circuit_id", held.proof->circuit.text());
  }
  if (held.proof && held.proof->call) {
    writer.member("constraints_sha256", held.proof->call->r1cs.text());
  }
  writer.member("mode", to_string(held.mode));
  if (held.mode == VerificationMode::recheck) {
    writer.member("probability", to_text(held.probability)).member("rechecked", rechecked);
  }
  // Probation, a repair or a reused result can bring the coordinator's run to other modes too.
  if (held.referee || (rechecked && held.mode != VerificationMode::recheck && !held.proof)) {
    writer.member("rechecked", rechecked);
  }
  if (held.referee) writer.member("referee", true);
  if (held.proof) writer.member("proof_id", task.evidence()->id.text());
  if (held.proof && held.proof->call && held.proof->files) {
    writer.member("proving_key_sha256", held.proof->files->proving_key.text());
  }
  if (held.proof && held.proof->development_key) writer.member("unsafe_development_key", true);
  writer.end_object();
}

/// Writes the requested verification. For `auto`, adds the chosen plan and its estimated risk.
void write_part(json::Writer& writer, const RequestedVerification& requested) {
  const Task& task = requested.task;
  if (!task.plan) return write_verification(writer, task);
  writer.begin_object()
      .member("estimated_wrong", to_text(task.stretches ? task.stretches->wrong : task.plan->wrong))
      .member("max_wrong", to_text(task.spec->verification.max_wrong))
      .member("mode", to_string(task.spec->verification.mode))
      .key("plan");
  write_verification(writer, task);
  writer.end_object();
}

void write_part(json::Writer& writer, const model::Link& link) {
  writer.begin_object().key("receipt_id");
  link.receipt ? writer.string(link.receipt->text()) : writer.null();
  writer.member("task_id", link.task.text()).end_object();
}

void write_part(json::Writer& writer, const std::optional<const model::Link*>& previous) {
  if (previous.value() != nullptr) return write_part(writer, **previous);
  writer.null();
}

void write_part(json::Writer& writer, const std::vector<model::Link>& links) {
  writer.begin_array();
  for (const model::Link& link : links) write_part(writer, link);
  writer.end_array();
}

void write_part(json::Writer& writer, const BoxedOptional<model::Reused>& reused) {
  write_part(writer, model::Link{.task = reused->task, .receipt = reused->receipt});
}

template <class T>
void write_part(json::Writer& writer, const T& value) {
  protocol::write_value(writer, value, Text::any);
}

void write_part(json::Writer& writer, const model::Payload& input) {
  write_part(writer, hashed(input));
}

void write_part(json::Writer& writer, const BoxedOptional<model::TaskFiles>& files) {
  write_part(writer, hashed(*files));
}

/// Writes names in UTF-16 order, which can differ from the bytewise order of `pairs`.
void write_part(json::Writer& writer, const model::Pairs& pairs) {
  std::string object;
  json::Writer unsorted(object);
  protocol::write_value(unsorted, pairs, Text::any);
  writer.raw(log::canonical_json(object).value());
}

void write_part(json::Writer& writer, const model::RunLimits& limits);

/// The fields of a record, each with its position in the description, sorted by name.
template <class Record>
constexpr auto kCanonicalOrder = [] {
  constexpr std::size_t kCount = [] {
    std::size_t count = 0;
    Record::for_each_member([&count](const RunField& /*field*/) { ++count; });
    return count;
  }();
  std::array<std::pair<RunField, std::size_t>, kCount> fields{};
  std::size_t at = 0;
  Record::for_each_member([&](const RunField& field) {
    fields[at] = {field, at};
    ++at;
  });
  std::ranges::sort(fields, {}, [](const auto& each) { return each.first.name.text(); });
  return fields;
}();

/// A member of any type that is waiting for its turn to be written.
struct PendingMember {
  const void* value;
  void (*write)(json::Writer&, const void*);
  bool is_empty;
};

void write_quoted_gas(json::Writer& writer, const void* gas) {
  writer.string(std::to_string(*static_cast<const std::uint64_t*>(gas)));
}

template <class Record>
void write_canonical(json::Writer& writer, const Record& record, ReceiptStyle style) {
  std::array<PendingMember, kCanonicalOrder<Record>.size()> members{};
  std::size_t count = 0;
  const auto collect = [&]<class T>([[maybe_unused]] const RunField& field, const T& member) {
    const auto write = [](json::Writer& out, const void* value) {
      write_part(out, *static_cast<const T*>(value));
    };
    members[count++] = {&member, write, !protocol::has_content(member)};
    if constexpr (std::same_as<T, std::uint64_t>) {
      // These are the limit `gas` and the result's `gas_used`.
      const bool is_gas = style.quotes_gas && field.name.text().starts_with("gas");
      if (is_gas) members[count - 1].write = write_quoted_gas;
    }
  };
  Record::for_each_member(collect, record);
  writer.begin_object();
  for (const auto& [field, position] : kCanonicalOrder<Record>) {
    const PendingMember& member = members[position];
    const bool is_unused = member.is_empty && field.version > 1;
    if (field.name.text().empty() || is_unused || (style.is_private && field.is_secret)) continue;
    writer.key(field.name);
    if (member.is_empty && !field.if_empty.empty()) {
      writer.raw(field.if_empty);
    } else {
      member.write(writer, member.value);
    }
  }
  writer.end_object();
}

void write_part(json::Writer& writer, const model::RunLimits& limits) {
  write_canonical(writer, limits, {.quotes_gas = limits.checkpoint_interval.has_value()});
}

std::optional<const model::Link*> previous_segment(const TaskSpec& spec) {
  if (spec.lineage->previous) return &*spec.lineage->previous;
  // Null distinguishes a first segment from a later one of release 0.2.0, which omits `previous`.
  if (spec.segment && spec.set && spec.segment_index() == 0) return nullptr;
  return std::nullopt;
}

}  // namespace

std::string render_receipt(const Task& task, std::string_view engine, std::string_view salt) {
  const TaskSpec& spec = *task.spec;
  const std::string salt_text = to_hex(salt);
  Receipt receipt{.inputs = spec.run_inputs(),
                  .result = task.result()->run_result(),
                  .task = task,
                  .answers = {task},
                  .verification = {task},
                  .engine = engine,
                  .salt = salt_text,
                  .commitment = {},
                  .previous = previous_segment(spec),
                  .sources_omitted = {}};
  if (task.reused) receipt.inputs.seed = task.reused->seed;
  if (spec.is_private()) receipt.commitment = spec.verification.proof->call->commitment;
  if (spec.lineage->sources_omitted > 0) receipt.sources_omitted = spec.lineage->sources_omitted;
  if (task.stretches && task.stretches->first_task && !task.reused) {
    receipt.resumed = ResumedRun{&*task.stretches};
  }
  receipt.version = version_of(receipt);

  std::string out;
  out.reserve(kUsualReceiptBytes);
  json::Writer writer(out);
  write_canonical(writer, receipt,
                  {.is_private = spec.is_private(), .quotes_gas = spec.has_checkpoints()});
  return out;
}

}  // namespace vcp::server
