// SPDX-License-Identifier: Apache-2.0
#include "circuits.hpp"

#include "content/routes/content.hpp"
#include "proofs/commands.hpp"
#include "proved_calls.hpp"
#include "rest/catalogs.hpp"
#include "rest/handlers.hpp"
#include "rest/member_schemas.hpp"
#include "rest/openapi_schemas.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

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
Result<PutCircuit> store_circuit(State& api, const http::Request& request) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(request.body));
  VCP_TRY_ASSIGN(const auto circuit, api.coordinator().proofs().read(body));
  VCP_TRY(check_storage(api, request.principal.owner, circuit.canonical()));
  VCP_TRY_ASSIGN(auto pin, api.coordinator().contents().put(circuit.canonical()));
  return PutCircuit{
      .circuit = {.digest = circuit.id(),
                  .owner = request.principal.owner,
                  .size = circuit.canonical().size(),
                  .format = circuit.format(),
                  .public_signals = static_cast<std::uint32_t>(circuit.public_signals()),
                  .created_at = api.now()},
      .pin = std::move(pin)};
}

}  // namespace

std::vector<Schema> circuit_schemas() {
  return {
      {"Circuit", response_schema("Nodes can prove a snarkjs circuit that has both of its files.",
                                  CircuitResponse{.circuit = {}})},
      {"CircuitFile", response_schema("", StoredFile{})},
      {"CircuitList", list_schema("Circuit")}};
}

std::string render_circuit(const Circuit& circuit) {
  return protocol::to_json(CircuitResponse{circuit}, Empty::written);
}

Async<Handled> post_circuit(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  std::move_only_function<Result<PutCircuit>()> store = [&api, &request] {
    return store_circuit(api, request);
  };
  auto command = co_await api.coordinator().pools().quick.run(std::move(store));
  VCP_CO_TRY_ASSIGN(const auto created, co_await api.coordinator().create(
                                            command, render_stored_circuit,
                                            token_of(request.principal), idempotency_key));
  co_return created_response(created, "/api/v1/circuits/");
}

Async<Handled> list_circuits(State& api, http::Request& request) {
  std::function<Result<std::string>(const Circuit&)> shown = render_circuit;
  return list_catalog(api, request, api.views().circuits, std::move(shown));
}

Async<Handled> get_circuit(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto circuit, find_in_path(api.views().circuits, request, "circuit"));
  VCP_CO_TRY(co_await api.coordinator().durable_now());
  co_return json_response(render_circuit(*circuit));
}

}  // namespace vcp::rest
