// SPDX-License-Identifier: Apache-2.0
// Parses a task submission. The record descriptions validate individual members; this file checks
// the rules that involve several.
#include "submission.hpp"

#include <set>

#include "checkpoints/routes/options.hpp"
#include "proofs/binding.hpp"
#include "rest/path_set.hpp"
#include "tasks/short_ids.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::rest {

using json::Value;
using model::TaskSpec;
using model::TaskType;
using model::VerificationMode;
using protocol::Fields;

namespace {

constexpr std::size_t kMaxEntries = 1'024;
constexpr std::size_t kMaxEntryBytes = 64 * 1024;

/// Checks the limit that args, argv and env share. The error names the first one to exceed it.
void check_entries(Fields& fields, const TaskSpec& spec) {
  std::size_t entries = spec.args.empty() ? 0 : fields.value("args")->size();
  std::size_t bytes = spec.args.size();
  const auto fits = [&](std::string_view name) {
    if (entries <= kMaxEntries && bytes <= kMaxEntryBytes) return true;
    fields.fail(name, "args, argv and env together may have at most 1024 entries and 64 KiB");
    return false;
  };
  if (!fits("args")) return;
  entries += spec.argv.size();
  for (const std::string& argument : spec.argv) bytes += argument.size();
  if (!fits("argv")) return;
  entries += spec.env.size();
  for (const auto& [name, value] : spec.env) bytes += name.size() + value.size();
  fits("env");
}

void check_input(Fields& fields) {
  const bool has_inputs = fields.has("inputs");
  const bool has_input = fields.has("input");
  if (int{has_inputs} + int{has_input} + int{fields.has("input_blob")} > 1) {
    fields.fail(has_inputs ? "inputs" : "input", "give only one of inputs, input and input_blob");
  }
}

/// Checks that each file has exactly one source, and a valid path that collides with no other path
/// on any file system.
void check_files(Fields& fields, const std::vector<GivenFile>& files) {
  if (files.empty()) return;
  PathSet paths;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const GivenFile& file = files[i];
    const std::string pointer = json::pointer(fields.pointer("files"), i);
    const int sources = int{file.text.has_value()} + int{file.bytes.has_value()} +
                        int{file.blob.has_value()} + int{file.from.has_value()};
    if (sources != 1) {
      fields.errors().add(pointer, "must have exactly one of text, base64, blob_id and from");
    }
    if (!file.from_path.empty() && !file.from) {
      fields.errors().add(json::pointer(pointer, "from_path"), "needs from");
    }
    if (file.path.empty()) continue;  // already reported
    const std::string_view flaw = path_problem(file.path);
    const std::string other = flaw.empty() ? paths.add(file.path) : std::string();
    if (!flaw.empty()) fields.errors().add(json::pointer(pointer, "path"), std::string(flaw));
    if (!other.empty()) {
      fields.errors().add(json::pointer(pointer, "path"),
                          "clashes with " + json::quote(other) + " on some systems");
    }
  }
}

/// Checks that the task may keep files, and that no input file occupies its output folder.
void check_output_folder(Fields& fields, const TaskSpec& spec,
                         const std::vector<GivenFile>& files) {
  if (!spec.keeps_files()) return;
  const bool is_run = spec.segments.has_value();
  const std::string member =
      is_run ? fields.pointer("segments") : json::pointer(fields.pointer("limits"), "files_bytes");
  if (spec.requirements.min_nodes > 1)
    fields.errors().add(member, "is only for tasks with one node");
  if (spec.verification.mode == VerificationMode::proof) {
    fields.errors().add(member,
                        "cannot be combined with proof mode, because proofs do not cover files");
  }
  for (std::size_t i = 0; i < files.size(); ++i) {
    const std::string_view path = files[i].path;
    // A segmented run may receive its initial state as files inside `state/`.
    const bool is_taken = is_run ? path == "state" : path == "out" || path.starts_with("out/");
    if (!is_taken) continue;
    fields.errors().add(json::pointer(fields.pointer("files"), i) + "/path",
                        "is reserved for the program's output");
  }
}

/// Checks the options of a segmented run. Such a run always keeps files, so `files_bytes` gets a
/// default.
void check_segments(Fields& fields, TaskSpec& spec) {
  if (!spec.segments) {
    if (spec.keep_state) fields.fail("keep_state", "needs segments");
    return;
  }
  constexpr std::uint64_t kDefaultStateBytes = std::uint64_t{1} << 30;
  if (spec.limits.files_bytes == 0) spec.limits.files_bytes = kDefaultStateBytes;
  if (spec.reuse) fields.fail("segments", "cannot be combined with reuse");
  if (spec.has_checkpoints()) return;  // That is refused already, whatever the time limit.
  const std::uint64_t seconds =
      *spec.segments * std::uint64_t{spec.requirements.max_execution_time_sec};
  if (seconds > model::kMaxRunSeconds) {
    fields.fail("segments", "multiplied by max_execution_time_sec must be at most 30 days");
  }
}

/// Checks `success_codes`, and gives equivalent lists one form for reuse keys and receipts.
void check_success_codes(Fields& fields, TaskSpec& spec) {
  std::set<std::uint32_t> codes(spec.success_codes->begin(), spec.success_codes->end());
  codes.erase(0);
  spec.success_codes = std::vector<std::uint32_t>(codes.begin(), codes.end());
  if (codes.empty()) return;
  if (spec.segments && codes.contains(model::kNextSegment)) {
    fields.fail("success_codes", "cannot include 75 with segments, where it asks for the next one");
  } else if (spec.requirements.min_nodes > 1) {
    fields.fail("success_codes", "cannot be used for a gang, whose result has no single exit code");
  } else if (spec.verification.mode == VerificationMode::proof) {
    fields.fail("success_codes", "cannot be combined with a proof, which covers no exit code");
  }
}

void check_running_clock(Fields& fields, const TaskSpec& spec) {
  if (spec.segments) {
    fields.fail("running_clock", "cannot be combined with segments; use checkpoints instead");
  } else if (spec.type == TaskType::zk_proof) {
    fields.fail("running_clock", "is not allowed for tasks of type zk_proof");
  }
}

void check_program(Fields& fields, const TaskSpec& spec) {
  if (fields.has("circuit_id")) fields.fail("circuit_id", "is only for tasks of type zk_proof");
  const int modules =
      int{fields.has("module_id")} + int{fields.has("module")} + int{fields.has("wasm_module")};
  if (modules > 1) {
    fields.fail(fields.has("wasm_module") ? "wasm_module" : "module",
                "give only one of module_id, module and wasm_module");
  } else if (modules == 0) {
    fields.fail("module_id", "missing: give module_id, module or wasm_module");
  }
  check_entries(fields, spec);
}

/// Sets the circuit of a zk_proof task. Such a task is always verified by its proof, even if the
/// submission omits `verification`.
void set_circuit(Fields& fields, const Sources& sources, model::Verification& asked) {
  for (const std::string_view name : {"module", "wasm_module"}) {
    if (fields.has(name)) fields.fail(name, "is not allowed for tasks of type zk_proof");
  }
  if (fields.has("files")) fields.fail("files", "is not allowed for tasks of type zk_proof");
  if (!fields.has("circuit_id")) fields.fail("circuit_id", "missing");
  const Digest circuit = sources.circuit.value_or(Digest{});
  if (!fields.has("inputs") && !fields.has("input") && !fields.has("input_blob")) {
    fields.fail("inputs", "missing: the values of the circuit's input signals");
  }
  if (!fields.has("verification")) {
    asked.mode = VerificationMode::proof;
    asked.proof = model::ProofRequirement{.circuit = circuit, .bind = {}};
  } else if (!asked.proof || asked.proof->circuit != circuit) {
    fields.fail("verification", "a zk_proof task is verified by its proof under its own circuit");
  }
}

void check_bind(Fields& fields, const model::ProofRequirement& demand) {
  for (std::size_t i = 0; i < demand.bind.size(); ++i) {
    if (demand.bind[i].empty() || server::parse_binding(demand.bind[i])) continue;
    const std::string bind = json::pointer(fields.pointer("verification"), "bind");
    fields.errors().add(json::pointer(bind, i), "is not something a signal can be bound to");
  }
}

/// Checks the options for a referee. Only a disagreement triggers the referee, so every run must be
/// compared with another one.
void check_referee(Fields& fields, model::Verification& asked) {
  const std::string pointer = fields.pointer("verification");
  const auto adaptive = fields.value("verification")->find("adaptive");
  if (adaptive && adaptive->as_bool() == true) {
    fields.errors().add(json::pointer(pointer, "adaptive"), "cannot be true with a referee");
  }
  if (asked.agree < 2) {
    fields.errors().add(json::pointer(pointer, "agree"), "must be at least 2 with a referee");
  }
  asked.adaptive = false;
}

/// `vcp` and the Python package take "refereed" for a mode, so people try it in the API too.
void explain_refereed(Fields& fields) {
  const auto given = fields.value("verification");
  const auto mode = given ? given->find("mode") : std::nullopt;
  if (!mode || mode->as_string() != "refereed") return;
  fields.errors().add(json::pointer(fields.pointer("verification"), "mode"),
                      R"(for a refereed quorum, give "mode": "quorum" and "referee": true)");
}

void check_verification(Fields& fields, TaskSpec& spec) {
  model::Verification& asked = spec.verification;
  if (asked.referee) check_referee(fields, asked);
  if (asked.agree > asked.max_replicas) {
    fields.errors().add(
        json::pointer(fields.pointer("verification"), "agree"),
        "must not be more than max_replicas, which is " + std::to_string(asked.max_replicas));
  }
  if (asked.proof) check_bind(fields, *asked.proof);

  const bool proves = asked.mode == VerificationMode::proof;
  const auto requirements = fields.value("requirements");
  const auto needs_proof = requirements ? requirements->find("require_proof") : std::nullopt;
  if (needs_proof && needs_proof->as_bool() == true && !proves) {
    fields.fail("verification", "require_proof requires proof mode");
  }
  if (spec.requirements.min_nodes == 1) return;
  if (proves) fields.fail("verification", "proof mode is only for tasks with one node");
  if (asked.distinct_owners) {
    fields.fail("verification", "distinct_owners is only for tasks with one node");
  }
}

/// Parses `private` and `salt`. `tie_to_call` later checks that the circuit has private arguments.
void set_privacy(Fields& fields, const Sources& sources, Submission& submission) {
  const TaskSpec& spec = submission.spec;
  if (spec.type == TaskType::zk_proof || spec.verification.mode != VerificationMode::proof) {
    constexpr const char* kNeedsProof = "needs a module whose call is verified in proof mode";
    if (sources.keeps_private) fields.fail("private", kNeedsProof);
    if (sources.salt) fields.fail("salt", kNeedsProof);
    return;
  }
  submission.keeps_private = sources.keeps_private;
  if (!sources.salt) return;
  const auto salt = wasm2r1cs::read_salt(*sources.salt);
  if (!salt) return fields.fail("salt", salt.error().message);
  submission.salt = *salt;
}

void set_place(Fields& fields, const Sources& sources, Submission& submission) {
  if (!sources.set) {
    if (sources.set_index) fields.fail("set_index", "needs set_id");
    return;
  }
  const auto id = model::SetId::parse(*sources.set);
  if (!id) {
    if (!server::is_short_id(*sources.set)) return fields.fail("set_id", "there is no such set");
    submission.short_set_id = *sources.set;
  }
  submission.spec.set =
      model::SetPosition{.set = id.value_or(model::SetId{}),
                         .index = sources.set_index.value_or(model::SetPosition::kNext)};
}

/// Replaces `{index}` at the start of a `from_path` with the task's own index.
void fill_in_index(Fields& fields, Sources& sources) {
  constexpr std::string_view kOwnIndex = "{index}";
  for (GivenFile& file : sources.files) {
    if (!file.from_path.starts_with(kOwnIndex)) continue;
    if (!sources.set_index) return fields.fail("set_index", "missing: from_path has {index}");
    file.from_path.replace(0, kOwnIndex.size(), std::to_string(*sources.set_index));
  }
}

void set_order(Fields& fields, const Sources& sources, Submission& submission) {
  if (sources.after.empty() && sources.after_failure == model::AfterFailure::cancel) return;
  model::After after{.work = {}, .on_failure = sources.after_failure};
  for (std::size_t i = 0; i < sources.after.size(); ++i) {
    const auto id = model::WorkId::parse(sources.after[i]);
    if (!id && server::is_short_id(sources.after[i])) {
      submission.short_after.emplace_back(i, sources.after[i]);
    } else if (!id) {
      fields.errors().add(json::pointer(fields.pointer("after"), i),
                          "is not the id of a task or set");
    }
    after.work.push_back(id.value_or(model::WorkId{}));
  }
  submission.spec.after = std::move(after);
}

void read_task(Fields& fields, Submission& submission) {
  Sources sources;
  explain_refereed(fields);  // The first error becomes the summary.
  protocol::read_members(fields, submission.spec, sources);
  check_input(fields);
  if (submission.spec.type == TaskType::zk_proof) {
    set_circuit(fields, sources, submission.spec.verification);
  } else {
    check_program(fields, submission.spec);
  }
  check_checkpoints(fields, submission.spec);
  check_segments(fields, submission.spec);
  if (!submission.spec.success_codes.is_default()) check_success_codes(fields, submission.spec);
  if (submission.spec.running_clock) check_running_clock(fields, submission.spec);
  check_files(fields, sources.files);
  check_output_folder(fields, submission.spec, sources.files);
  check_verification(fields, submission.spec);
  set_privacy(fields, sources, submission);
  set_place(fields, sources, submission);
  set_order(fields, sources, submission);
  fill_in_index(fields, sources);

  model::Payload& input = submission.spec.input;
  if (sources.inputs) input.bytes = std::move(*sources.inputs);
  if (sources.input) input.bytes = std::move(*sources.input);
  input.size = input.bytes.size();
  submission.module = std::move(sources.module);
  submission.wasm_module = std::move(sources.wasm_module);
  submission.input_blob = sources.input_blob;
  submission.files = std::move(sources.files);
}

}  // namespace

Result<Submission> parse_submission(Value body) {
  Result<Submission> submission;  // filled in place, because it is large
  const auto read = [&submission](Fields& fields) { read_task(fields, *submission); };
  if (Result<> valid = protocol::visit_object(body, read); !valid) {
    submission = std::unexpected(std::move(valid.error()));
  }
  return submission;
}

}  // namespace vcp::rest
