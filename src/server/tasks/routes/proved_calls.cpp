// SPDX-License-Identifier: Apache-2.0
#include "proved_calls.hpp"

#include "proofs/requirement.hpp"
#include "records/payload.hpp"
#include "rest/endpoint.hpp"
#include "rest/responses.hpp"
#include "tasks.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::rest {

using model::TaskSpec;
using wasm2r1cs::ProvedFunction;

namespace {

/// Returns the salt among the call's input signals, or nothing if all arguments are public.
std::optional<zk::Fr> salt_of(const model::ProvedCall& call) {
  json::Document document;
  const auto signals = document.parse(call.signals);
  const auto salt = signals ? signals->find("salt") : std::nullopt;
  return salt ? zk::Fr::from_decimal(salt->as_string().value_or("")) : std::nullopt;
}

/// Checks that the task calls the function that the circuit was compiled from.
Result<> check_program(const ProvedFunction& function, const TaskSpec& spec) {
  if (spec.module != function.module) {
    return fail_field("/verification/circuit_id", "the circuit was compiled from another module, " +
                                                      function.module.to_string());
  }
  // A task may omit the function name when it calls a reactor.
  if (spec.function == function.name || (function.takes_bytes && spec.function.empty())) return {};
  return fail_field("/verification/circuit_id", "the circuit was compiled from another function, " +
                                                    json::quote(function.name));
}

void write_types(json::Writer& writer, std::string_view name,
                 const std::vector<std::uint32_t>& types) {
  writer.key(name).begin_array();
  for (const std::uint32_t bits : types) writer.string(bits == 32 ? "i32" : "i64");
  writer.end_array();
}

Async<Handled> get_opening(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  const TaskSpec& spec = *task->spec;
  if (!spec.is_private()) co_return fail(Code::conflict, "the task has no private arguments");
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  const model::ProvedCall& call = *spec.verification.proof->call;
  const auto salt = salt_of(call);
  if (!salt) co_return fail(Code::corrupt, "the task's signals have no salt");
  std::string body;
  json::Writer writer(body);
  writer.begin_object().member("commitment", call.commitment).member("salt", salt->to_decimal());
  writer.key("args").raw(call.private_args.empty() ? "[]" : call.private_args).end_object();
  co_return json_response(std::move(body));
}

Schema opening_schema() {
  const Schema decimal = Schema::string().pattern("^(0|[1-9][0-9]*)$");
  return Schema::object()
      .required("commitment", decimal)
      .required("salt", decimal)
      .required("args", Schema::array(Schema::any())
                            .help("All arguments; empty if the private value is the input."));
}

}  // namespace

bool is_proved_call(State& api, const std::string& owner, const Submission& submission) {
  if (submission.keeps_private || submission.salt) return true;
  const auto& demand = submission.spec.verification.proof;
  const auto circuit = demand ? api.views.circuits.find(owner, demand->circuit) : nullptr;
  return circuit && find_function(*circuit, submission.spec) != nullptr;
}

Result<> tie_to_call(State& api, const std::string& owner, Submission& submission) {
  TaskSpec& spec = submission.spec;
  model::ProofRequirement demand = *spec.verification.proof;
  const auto circuit = api.views.circuits.find(owner, demand.circuit);
  const ProvedFunction* const function = circuit ? find_function(*circuit, spec) : nullptr;
  const bool hides = function != nullptr && !function->private_arguments.empty();
  if (!hides && (submission.keeps_private || submission.salt)) {
    return fail_field(submission.salt ? "/salt" : "/private",
                      "the circuit keeps no argument private");
  }
  if (!function) return fail_field("/verification/circuit_id", "there is no such circuit");
  VCP_TRY(check_program(*function, spec));
  VCP_TRY_ASSIGN(const auto input, function->takes_bytes
                                       ? server::read_payload(spec.input, api.contents.files())
                                       : Result<std::string>());
  VCP_TRY_ASSIGN(const auto call, wasm2r1cs::Call::read(*function, spec.args, input));

  const zk::Fr salt = submission.salt ? *submission.salt : wasm2r1cs::random_salt(api.random);
  model::ProvedCall proved{.signals = call.signals(salt),
                           .r1cs = function->r1cs,
                           .salt_is_given = submission.salt.has_value()};
  if (function->takes_bytes) proved.input_bytes = function->input_bytes;
  if (const auto commitment = call.commitment(salt)) {
    proved.commitment = commitment->to_decimal();
    proved.private_args = std::exchange(spec.args, call.public_args());
  }
  demand.call = std::move(proved);
  spec.verification.proof = std::move(demand);
  return {};
}

TaskSpec without_call(TaskSpec spec) {
  if (!spec.verification.proof || !spec.verification.proof->call) return spec;
  model::ProofRequirement demand = *spec.verification.proof;
  if (demand.call->is_private()) spec.args = demand.call->private_args;
  demand.call.reset();
  spec.verification.proof = std::move(demand);
  return spec;
}

std::optional<zk::Fr> given_salt(const TaskSpec& spec) {
  if (!spec.is_private()) return std::nullopt;
  const model::ProvedCall& call = *spec.verification.proof->call;
  return call.salt_is_given ? salt_of(call) : std::nullopt;
}

void write_function(json::Writer& writer, const ProvedFunction& function) {
  writer.begin_object()
      .member("module_id", function.module.to_string())
      .member("name", function.name);
  if (function.takes_bytes) {
    writer.member("input_bytes", function.input_bytes)
        .member("output_bytes", function.output_bytes);
  } else {
    write_types(writer, "arguments", function.arguments);
    write_types(writer, "results", function.results);
  }
  writer.key("private").begin_array();
  for (const std::uint32_t argument : function.private_arguments) {
    writer.number(std::uint64_t{argument});
  }
  writer.end_array().member("constraints_sha256", function.r1cs.to_string()).end_object();
}

void add_opening_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/tasks/{id}/opening",
       .roles = kSubmitters,
       .summary = "The opening of the commitment to a task's private arguments; 409 if it has none",
       .parameters = {kTaskId},
       .success = {.schema = "Opening"},
       .errors = {409},
       .handler = get_opening});

  endpoints.define("Opening", opening_schema());
}

}  // namespace vcp::rest
