// SPDX-License-Identifier: Apache-2.0
// Resolves, validates and stores the parts of a submission before it reaches the core.
#include <algorithm>

#include "content/routes/content.hpp"
#include "input_files.hpp"
#include "modules/routes/modules.hpp"
#include "nodes/node_protocol.hpp"
#include "proofs/routes/proved_calls.hpp"
#include "rest/responses.hpp"
#include "submission.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::Contents;
using server::Coordinator;
using server::Views;

namespace {

std::unexpected<Error> no_such_module() {
  return fail_field("/module_id", "there is no such module");
}

std::unexpected<Error> no_such_blob() { return fail_field("/input_blob", "there is no such blob"); }

/// Resolves the module's name to its digest, if the submission uses a name.
Result<> resolve_module_name(State& api, const http::Principal& who, Submission& submission) {
  if (submission.module.empty()) return {};
  const auto module = api.views().modules.find_named(who.owner, submission.module);
  if (!module) return fail_field("/module", "there is no module with this name");
  submission.spec.module = module->digest;
  return {};
}

Result<> check_call(const wasm::ModuleInfo& info, const model::TaskSpec& spec) {
  return wasm::check_call(info, spec.function, spec.args);
}

/// Resolves `input_blob` to the task's input, if the submission uses a blob.
Result<> resolve_input_blob(State& api, const http::Principal& who, Submission& submission) {
  if (!submission.input_blob) return {};
  const auto blob = api.views().blobs.find(who.owner, *submission.input_blob);
  if (!blob) return no_such_blob();
  submission.spec.input = {.bytes = {}, .content = blob->digest, .size = blob->size};
  return {};
}

bool is_large(const model::Payload& payload) {
  return payload.bytes.size() > server::kMaxRecordBytes;
}

std::optional<model::ProvingFiles> proving_files(const server::Circuit& circuit) {
  if (!circuit.proving_key || !circuit.witness_generator) return std::nullopt;
  return model::ProvingFiles{.proving_key = circuit.proving_key->digest,
                             .witness_generator = circuit.witness_generator->digest,
                             .memory_mb = circuit.proving_mb};
}

/// Checks the task's proof requirement against its circuit, and fills in the files that nodes need
/// to generate the proof.
Result<> prepare_proof(const Views& views, const std::string& owner, model::TaskSpec& spec) {
  if (!spec.verification.proof) return {};
  model::ProofRequirement demand = *spec.verification.proof;
  const bool proves = spec.type == model::TaskType::zk_proof;
  const auto circuit = views.circuits.find(owner, demand.circuit);
  if (!circuit) {
    return fail_field(proves ? "/circuit_id" : "/verification/circuit_id",
                      "there is no such circuit");
  }
  demand.files = proving_files(*circuit);
  if (proves) {
    if (!demand.files) {
      return fail_field("/circuit_id",
                        "the circuit lacks its proving key or its witness generator");
    }
    spec.module = demand.files->witness_generator;
    if (demand.bind.empty()) demand.bind.assign(circuit->public_signals, "any");
  }
  const std::size_t entries = demand.bind.size();
  spec.verification.proof = std::move(demand);
  if (is_receipt(circuit->format)) {
    if (entries == 0) return {};
    return fail_field("/verification/bind",
                      "must be empty, because a zkVM receipt is bound by its output");
  }
  if (entries == circuit->public_signals || find_function(*circuit, spec)) return {};
  return fail_field(
      "/verification/bind",
      "must have an entry for each public signal: the circuit has " +
          std::to_string(circuit->public_signals) + ", but there are " + std::to_string(entries) +
          (entries == 0 ? "; no entries are needed once the circuit has a manifest" : ""));
}

/// Returns whether the task runs a module. A zk_proof task has a circuit instead.
bool runs_module(const model::TaskSpec& spec) { return spec.type != model::TaskType::zk_proof; }

/// Returns the approximate memory usage of `info`.
std::size_t bytes_of(const wasm::ModuleInfo& info) {
  std::size_t bytes = sizeof info;
  for (const wasm::Import& each : info.imports) {
    bytes += sizeof each + each.module.size() + each.name.size();
  }
  for (const wasm::Export& each : info.exports) bytes += sizeof each + each.name.size();
  return bytes;
}

}  // namespace

ModuleInfoCache::Ptr ModuleInfoCache::find(const Digest& digest) const {
  const std::lock_guard lock(mutex_);
  const auto found = infos_.find(digest);
  return found == infos_.end() ? nullptr : found->second;
}

ModuleInfoCache::Ptr ModuleInfoCache::put(const Digest& digest, wasm::ModuleInfo info) {
  auto record = std::make_shared<const wasm::ModuleInfo>(std::move(info));
  const std::lock_guard lock(mutex_);
  const auto [entry, fresh] = infos_.try_emplace(digest, std::move(record));
  Ptr kept = entry->second;
  if (fresh) {
    oldest_.push_back(digest);
    bytes_ += bytes_of(*kept);
  }
  while (infos_.size() > kMaxEntries || (bytes_ > kMaxBytes && infos_.size() > 1)) {
    const auto oldest = infos_.extract(oldest_.front());
    bytes_ -= bytes_of(*oldest.mapped());
    oldest_.pop_front();
  }
  return kept;
}

Result<> QuickPreparer::find_module(const Digest& module) {
  if (module == module_) return {};
  if (!api_.views().modules.find(who_.owner, module)) return no_such_module();
  module_ = module;
  info_ = api_.modules.find(module);
  return {};
}

Result<bool> QuickPreparer::operator()(Submission& submission) {
  model::TaskSpec& spec = submission.spec;
  if (submission.wasm_module || is_large(spec.input)) return false;
  if (!submission.files.empty() || spec.files || spec.borrowed || spec.keeps_files()) return false;
  if (!has_room_) {
    VCP_TRY(api_.coordinator().has_room());
    has_room_ = true;
  }
  VCP_TRY(resolve_module_name(api_, who_, submission));
  if (runs_module(spec)) {
    VCP_TRY(find_module(spec.module));
    if (!info_) return false;
  }
  VCP_TRY(prepare_proof(api_.views(), who_.owner, spec));
  if (is_proved_call(api_, who_.owner, submission)) return false;
  VCP_TRY(resolve_input_blob(api_, who_, submission));
  VCP_TRY(runs_module(spec) ? check_call(*info_, spec) : Result<>());
  spec.owner = who_.owner;
  return true;
}

std::optional<Result<Prepared>> prepare_now(State& api, const http::Principal& who,
                                            Submission& submission) {
  VCP_TRY_ASSIGN(const bool done, QuickPreparer(api, who)(submission));
  if (!done) return std::nullopt;
  return std::make_optional<Result<Prepared>>(std::in_place, std::move(submission.spec));
}

Async<Result<Prepared>> prepare(State& api, const http::Principal& who, Submission submission) {
  Prepared prepared;
  model::TaskSpec& spec = submission.spec;
  VCP_CO_TRY(check_storage(api, who.owner, spec.input.bytes));
  VCP_CO_TRY(resolve_module_name(api, who, submission));
  VCP_CO_TRY(resolve_input_blob(api, who, submission));
  VCP_CO_TRY(resolve_files(api, who, submission));
  VCP_CO_TRY(prepare_proof(api.views(), who.owner, spec));

  ModuleInfoCache::Ptr info;
  if (submission.wasm_module) {
    auto stored = co_await store_module(api, who.owner, std::move(*submission.wasm_module));
    if (!stored) {
      Error error = stored.error();
      if (error.fields.empty()) error.fields = {{"/wasm_module", error.message}};
      if (error.code == Code::malformed) error.code = Code::invalid;
      co_return std::unexpected(std::move(error));
    }
    info = stored->info;
    spec.module = stored->record.digest;
    prepared.pins.push_back(std::move(stored->pin));
    if (!api.views().modules.find(who.owner, spec.module)) {
      prepared.module = std::move(stored->record);
    }
  } else if (runs_module(spec)) {
    if (!api.views().modules.find(who.owner, spec.module)) co_return no_such_module();
    VCP_CO_TRY_ASSIGN(auto found, co_await module_info(api, spec.module));
    info = found;
  }
  VCP_CO_TRY(info ? check_call(*info, spec) : Result<>());

  VCP_CO_TRY(info ? check_files(api, *info, spec) : Result<>());
  if (spec.files) {
    model::TaskFiles files = *spec.files;
    std::move_only_function<Result<std::vector<Contents::Pin>>()> keep = [&api, &files] {
      return store_files(api.coordinator().contents(), files);
    };
    VCP_CO_TRY_ASSIGN(auto pins, co_await api.coordinator().pools().quick.run(std::move(keep)));
    std::ranges::move(pins, std::back_inserter(prepared.pins));
    spec.files = std::move(files);
  }
  if (is_proved_call(api, who.owner, submission)) {
    std::move_only_function<Result<bool>()> tie = [&api, &who, &submission]() -> Result<bool> {
      const Result<> tied = tie_to_call(api, who.owner, submission);
      return tied ? Result<bool>(true) : std::unexpected(tied.error());
    };
    VCP_CO_TRY(co_await api.coordinator().pools().quick.run(std::move(tie)));
  }
  if (is_large(spec.input)) {
    std::move_only_function<Result<Contents::Pin>()> put = [&api, &spec] {
      return api.coordinator().contents().put(spec.input.bytes);
    };
    VCP_CO_TRY_ASSIGN(auto pin, co_await api.coordinator().pools().quick.run(std::move(put)));
    spec.input.content = pin.digest();
    spec.input.bytes.clear();
    prepared.pins.push_back(std::move(pin));
  }
  spec.owner = who.owner;
  prepared.spec = std::move(spec);
  co_return prepared;
}

Result<model::TaskPtr> submit(Coordinator::Transaction& transaction, Prepared&& prepared) {
  model::TaskSpec& spec = prepared.spec;
  std::vector<server::StoredFile> contents;
  if (prepared.module) contents.push_back({prepared.module->digest, prepared.module->size});
  for (const model::Payload* payload : spec.payloads()) {
    contents.push_back({*payload->content, payload->size});
  }
  const std::uint64_t bytes = transaction.views.added_bytes(spec.owner, contents);
  const bool begins_run = spec.segments && !spec.set;
  const std::uint64_t objects =
      std::uint64_t{prepared.module.has_value()} + std::uint64_t{begins_run};
  VCP_TRY(transaction.views.may_store(spec.owner, bytes, objects));
  const auto known = [&] { return transaction.has_module(spec.owner, spec.module); };
  if (prepared.module && !known()) transaction.put_module(std::move(*prepared.module));
  if (runs_module(spec) && !known()) return no_such_module();
  // Check the circuit again: its files may have been replaced since the task was prepared.
  VCP_TRY(prepare_proof(transaction.views, spec.owner, spec));
  const auto pins_input = [&spec](const Contents::Pin& pin) {
    return pin.digest() == *spec.input.content;
  };
  if (spec.input.content && std::ranges::none_of(prepared.pins, pins_input) &&
      !transaction.views.blobs.find(spec.owner, *spec.input.content)) {
    return no_such_blob();
  }
  return transaction.submit(std::move(spec), prepared.replaced_status);
}

}  // namespace vcp::rest
