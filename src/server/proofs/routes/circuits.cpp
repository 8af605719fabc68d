// SPDX-License-Identifier: Apache-2.0
#include "circuits.hpp"

#include <array>

#include "content/routes/content.hpp"
#include "proofs/commands.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/proved_calls.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::Circuit;
using server::PutCircuit;
using server::StoredFile;
using server::StoredResponse;

namespace {

/// A circuit as it appears in responses.
struct CircuitResponse {
  const Circuit& circuit;
};

template <class Visitor>
void describe(Visitor& visit, const CircuitResponse& r) {
  visit(std::string_view("groth16"), {.name = "protocol"});
  visit(std::string_view("bn254"), {.name = "curve"});
  describe(visit, r.circuit);
  std::string function;
  json::Writer writer(function);
  if (r.circuit.function) write_function(writer, *r.circuit.function);
  visit(function,
        {.name = "function",
         .help = "The WebAssembly function that the owner says the circuit was compiled from.",
         .text = Text::json,
         .empty = Empty::null});
}

StoredResponse render_stored_circuit(const server::Stored<Circuit>& stored) {
  return {.status = stored.is_new ? 201U : 200U,
          .body = render_circuit(stored.record),
          .subject = stored.record.digest.to_string()};
}

/// Parses, validates and stores the circuit in the request body. Runs on a thread pool.
Result<PutCircuit> store_circuit(ProofState& api, const http::Request& request) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(request.body));
  VCP_TRY_ASSIGN(const auto circuit, api.proofs.read(body));
  VCP_TRY(check_storage(api, request.principal.owner, circuit.canonical()));
  VCP_TRY_ASSIGN(auto pin, api.contents.put(circuit.canonical()));
  return PutCircuit{
      .circuit = {.digest = circuit.id(),
                  .owner = request.principal.owner,
                  .size = circuit.canonical().size(),
                  .format = circuit.format(),
                  .public_signals = static_cast<std::uint32_t>(circuit.public_signals()),
                  .created_at = api.now(),
                  .development_key = circuit.has_development_key(),
                  .hash_to_field = circuit.hash_to_field()},
      .pin = std::move(pin)};
}

Async<Handled> post_circuit(ProofState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  auto command = co_await api.pools.for_content().run([&] { return store_circuit(api, request); });
  VCP_CO_TRY_ASSIGN(const auto created,
                    co_await api.coordinator.create(command, render_stored_circuit,
                                                    token_of(request.principal), idempotency_key));
  co_return created_response(created, "/api/v1/circuits/");
}

Async<Handled> list_circuits(State& api, http::Request& request, Query query) {
  std::function<Result<std::string>(const Circuit&)> shown = render_circuit;
  return list_catalog(api, request, std::move(query), api.views.circuits, std::move(shown));
}

Async<Handled> get_circuit(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto circuit, find_in_path(api.views.circuits, request, "circuit"));
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return json_response(render_circuit(*circuit));
}

// The formats of keys have no record descriptions, because zk parses each one itself.

Schema snarkjs_key_schema() {
  constexpr std::array<std::string_view, 2> kProtocols{"groth16", "groth"};
  const Schema point = Schema::array(Schema::any());
  return Schema::object()
      .help(
          "verification_key.json from snarkjs. Versions before 0.3 call the protocol `groth`, name "
          "no curve and spell alpha `alfa`.")
      .other_members(false)
      .required("protocol", Schema::choice(kProtocols))
      .optional("curve", Schema::string().with("const", "bn128"))
      .required("nPublic", Schema::integer().at_least(0).at_most(4'096))
      .optional("vk_alpha_1", point)
      .required("vk_beta_2", point)
      .required("vk_gamma_2", point)
      .required("vk_delta_2", point)
      .optional("vk_alphabeta_12", Schema::any().help("Ignored."))
      .optional("vk_alfa_1", Schema(point).help("In old keys, instead of `vk_alpha_1`."))
      .optional("vk_alfabeta_12", Schema::any().help("Ignored."))
      .required("IC", Schema::array(point).at_least(1).at_most(4'097));
}

Schema zokrates_key_schema() {
  const Schema point = Schema::array(Schema::any());
  return Schema::object()
      .help("verification.key from ZoKrates.")
      .other_members(false)
      .optional("scheme", Schema::string().with("const", "g16"))
      .optional("curve", Schema::string().with("const", "bn128"))
      .required("alpha", point)
      .required("beta", point)
      .required("gamma", point)
      .required("delta", point)
      .required("gamma_abc", Schema::array(point).at_least(1).at_most(4'097))
      .optional("raw", Schema::any().help("Ignored."));
}

Schema circuit_registration_schema() {
  constexpr std::array<std::string_view, 2> kBinaryFormats{"gnark", "arkworks"};
  const auto only = [](std::string_view format) -> Schema {
    return Schema::string().with("const", format);
  };
  const auto form = [](const Schema& format, std::string_view name, const Schema& key) -> Schema {
    return Schema::object().other_members(false).required("format", format).required(name, key);
  };
  const Schema program_id = Schema::string().pattern("^(0x)?[0-9a-fA-F]{64}$");
  const Schema hash = Schema::choice(names_of(zk::HashToField{}))
                          .help(
                              "Only for gnark: the hash with which the prover turns commitments "
                              "into signals. If the key has any, it is part of the circuit's id.");
  return Schema::any()
      .help(
          "For snarkjs and ZoKrates, the JSON of the key, either directly or as `key`. For gnark "
          "and arkworks, the key as the tool serializes it, compressed or not. For RISC Zero and "
          "SP1, the program's id.")
      .any_of(Schema::named("SnarkjsKey"))
      .any_of(form(only("snarkjs"), "key", Schema::named("SnarkjsKey")))
      .any_of(form(Schema::choice(kBinaryFormats), "key", Schema::named("Base64"))
                  .optional("hash_to_field", hash))
      .any_of(form(only("risc0"), "image_id", program_id))
      .any_of(form(only("sp1"), "program_vkey", program_id))
      .any_of(Schema::named("ZokratesKey"))
      .any_of(form(only("zokrates"), "key", Schema::named("ZokratesKey")));
}

}  // namespace

std::string render_circuit(const Circuit& circuit) {
  return protocol::to_json(CircuitResponse{circuit}, Empty::written);
}

void add_circuit_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::proofs);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/circuits",
                 .roles = kSubmitters,
                 .summary = "Register a circuit, against which proofs are verified",
                 .detail = "Returns 200 if the circuit already exists. 422 explains what is wrong "
                           "with a key, or why proofs under it could be forged.",
                 .body = Body::json("CircuitRegistration", endpoints.limits().body_bytes),
                 .success = {.status = 201, .schema = "Circuit", .or_existing = true},
                 .handler = post_circuit});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/circuits",
                 .roles = kReaders,
                 .summary = "List circuits",
                 .parameters = {kLimit, kCursor},
                 .success = {.schema = "CircuitList", .paged = true},
                 .handler = list_circuits});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/circuits/{id}",
                 .roles = kReaders,
                 .summary = "A circuit",
                 .parameters = {kCircuitId},
                 .success = {.schema = "Circuit", .etag = true},
                 .handler = get_circuit});

  endpoints.define("CircuitRegistration", circuit_registration_schema());
  endpoints.define("SnarkjsKey", snarkjs_key_schema());
  endpoints.define("ZokratesKey", zokrates_key_schema());
  endpoints.define("Circuit",
                   response_schema("Nodes can generate proofs for a snarkjs circuit once its "
                                   "proving key and witness generator have been uploaded.",
                                   CircuitResponse{.circuit = {}}));
  endpoints.define("CircuitFile", response_schema("", StoredFile{}));
  endpoints.define("CircuitList", list_schema("Circuit"));
}

}  // namespace vcp::rest
