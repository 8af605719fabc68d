// SPDX-License-Identifier: Apache-2.0
// The files of a circuit: the snarkjs proving key and the circom witness generator, which nodes
// need to prove it, and the manifest.

#include "circuits.hpp"
#include "content/routes/content.hpp"
#include "proofs/commands.hpp"
#include "rest/authorization.hpp"
#include "rest/catalogs.hpp"
#include "rest/endpoint.hpp"
#include "rest/responses.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"
#include "vcp/circom/witness.hpp"
#include "vcp/wasm2r1cs/call.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::rest {

using http::Exchange;
using server::Circuit;
using server::StoredFile;
using wasm2r1cs::ProvedFunction;

namespace {

using CircuitPtr = server::Catalog<Circuit>::Ptr;

/// Describes one of the two files. `check` runs on the slow pool and records its findings in the
/// circuit.
struct FileKind {
  std::string_view name;
  std::string_view media_type;
  std::optional<StoredFile> Circuit::* file;
  Result<> (*check)(ProofState& api, const Digest& content, Circuit& circuit);
};

Result<zk::Prover> open_prover(ProofState& api, const Digest& proving_key) {
  const store::ContentStore& files = api.contents.files();
  VCP_TRY_ASSIGN(const auto kept, files.keep(proving_key));
  return zk::Prover::open(files.path(proving_key), api.spool_directory / "checked-zkeys", 1,
                          api.random);
}

/// Rejects a witness generator whose witness size does not match the proving key, which means that
/// it was compiled from a different version of the circuit. The proving key is known to be right,
/// because it contains the circuit's verification key.
Result<> check_fit(const std::string& witness_generator, const zk::Prover& prover) {
  const auto values = circom::witness_values(witness_generator);
  if (!values || *values == prover.witness_values()) return {};
  return fail(Code::invalid, Cause::circuit_mismatch,
              "the witness generator belongs to another circuit, or to another version of this "
              "one: its witnesses have " +
                  std::to_string(*values) + " values, but the proving key needs " +
                  std::to_string(prover.witness_values()) +
                  ". The .wasm and the key's .r1cs must come from one compilation: use that .wasm, "
                  "or make a new key from the current .r1cs");
}

Result<> check_proving_key(ProofState& api, const Digest& content, Circuit& circuit) {
  VCP_TRY_ASSIGN(const auto known, api.proofs.load(circuit.digest));
  VCP_TRY_ASSIGN(const auto prover, open_prover(api, content));
  if (!known.has(prover.verifying_key())) {
    return fail(Code::invalid, "the proving key's verification key is not this circuit's");
  }
  const std::uint64_t bytes =
      circuit.proving_key->size + prover.memory_bytes(1) + prover.witness_bytes();
  circuit.proving_mb = static_cast<std::uint32_t>((bytes >> 20) + 1);
  if (!circuit.witness_generator) return {};
  const auto generator = api.contents.files().read(circuit.witness_generator->digest);
  return generator ? check_fit(*generator, prover) : std::unexpected(generator.error());
}

Result<> check_witness_generator(ProofState& api, const Digest& content, Circuit& circuit) {
  if (circuit.function && circuit.function->witness_generator != content) {
    return fail(
        Code::invalid,
        "this is not the witness generator that the circuit's manifest was made with. If that "
        "manifest was registered by mistake, replace both: run vcp circuits add --replace, or "
        "repeat this request with ?replace=true and then upload the right manifest");
  }
  VCP_TRY_ASSIGN(const auto binary, api.contents.files().read(content));
  const auto info = circom::inspect_calculator(binary, {.module_bytes = api.limits.module_bytes});
  if (!info) return fail(Code::invalid, info.error().message);
  const Result<> valid = api.compiler.validate(binary);
  if (!valid || !circuit.proving_key) return valid;
  const auto prover = open_prover(api, circuit.proving_key->digest);
  return prover ? check_fit(binary, *prover) : std::unexpected(prover.error());
}

constexpr FileKind kProvingKey{.name = "proving key",
                               .media_type = kBytes,
                               .file = &Circuit::proving_key,
                               .check = check_proving_key};

constexpr FileKind kWitnessGenerator{.name = "witness generator",
                                     .media_type = kWasm,
                                     .file = &Circuit::witness_generator,
                                     .check = check_witness_generator};

constexpr Parameter kReplaceGenerator{
    "replace", param::Flag{},
    "Whether to accept the file even though the circuit's manifest names a different one. Upload "
    "the matching manifest next."};

Async<Handled> receive_file(ProofState& api, Exchange& exchange, const FileKind& kind,
                            Result<bool> replaces) {
  VCP_CO_TRY_ASSIGN(const auto found,
                    find_in_path(api.views.circuits, exchange.request(), "circuit"));
  if (found->format != zk::Format::snarkjs) {
    co_return fail(Code::conflict, "nodes can only prove snarkjs circuits, and this one is for " +
                                       std::string(to_string(found->format)));
  }
  VCP_CO_TRY(replaces);
  CheckPart anything = [](std::string_view) { return Result<>(); };
  VCP_CO_TRY_ASSIGN(const auto received,
                    co_await receive_content(api, exchange, found->owner, std::move(anything)));

  Circuit circuit = *found;
  // A manifest and its generator refer to each other, so one of them must be replaced first. Only
  // the check ignores the manifest: the stored one remains until a new one is uploaded.
  if (*replaces) circuit.function.reset();
  circuit.*kind.file = {.digest = received.pin.digest(), .size = received.size};
  const auto check = [&]() -> Result<bool> {
    VCP_TRY(kind.check(api, received.pin.digest(), circuit));
    return true;
  };
  VCP_CO_TRY(co_await api.pools.slow.run(check));
  const server::PutCircuitFile command{.owner = circuit.owner,
                                       .circuit = circuit.digest,
                                       .member = kind.file,
                                       .file = *(circuit.*kind.file),
                                       .proving_mb = circuit.proving_mb};
  VCP_CO_TRY_ASSIGN(const auto fresh,
                    co_await api.coordinator.send(command, token_of(exchange.request().principal)));
  const CircuitPtr now = api.views.circuits.find(circuit.owner, circuit.digest);
  co_return json_response(render_circuit(now ? *now : circuit), fresh ? 201 : 200);
}

/// Finds the circuit if the caller may see it. A node must hold a lease that needs the file.
Async<Result<CircuitPtr>> find_readable(ProofState& api, const http::Request& request,
                                        const FileKind& kind) {
  if (request.principal.role != Role::node) {
    co_return find_in_path(api.views.circuits, request, "circuit");
  }
  const auto digest = kCircuitId.in_path(request);
  if (!digest) co_return not_found("circuit");
  for (CircuitPtr& circuit : api.views.circuits.find_all(*digest)) {
    const auto& file = *circuit.*kind.file;
    if (!file) continue;
    VCP_CO_TRY_ASSIGN(const auto held,
                      co_await holds_lease_for(api, request.principal.subject, file->digest));
    if (held) co_return std::move(circuit);
  }
  co_return not_found("circuit");
}

Async<Result<>> send_file(ProofState& api, Exchange& exchange, const FileKind& kind) {
  VCP_CO_TRY_ASSIGN(const auto circuit, co_await find_readable(api, exchange.request(), kind));
  const auto file = *circuit.*kind.file;
  if (!file) co_return fail(Code::not_found, "the circuit has no " + std::string(kind.name));
  ContentHead head{.media_type = kind.media_type};
  co_return co_await send_content(api, exchange, file->digest, file->size, std::move(head));
}

Async<Handled> put_proving_key(ProofState& api, Exchange& exchange) {
  return receive_file(api, exchange, kProvingKey, false);
}

Async<Result<>> get_proving_key(ProofState& api, Exchange& exchange) {
  return send_file(api, exchange, kProvingKey);
}

Async<Handled> put_witness_generator(ProofState& api, Exchange& exchange, Query query) {
  return receive_file(api, exchange, kWitnessGenerator, query.get(kReplaceGenerator));
}

Async<Result<>> get_witness_generator(ProofState& api, Exchange& exchange) {
  return send_file(api, exchange, kWitnessGenerator);
}

Async<Handled> put_manifest(ProofState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto found, find_in_path(api.views.circuits, request, "circuit"));
  if (found->format != zk::Format::snarkjs) {
    co_return fail(Code::conflict, "only snarkjs circuits can have a manifest");
  }
  VCP_CO_TRY_ASSIGN(auto function, co_await api.pools.quick.run(
                                       [&] { return wasm2r1cs::read_manifest(request.body); }));
  Circuit circuit = *found;
  circuit.function = std::move(function);
  server::PutManifest command{
      .owner = circuit.owner, .circuit = circuit.digest, .function = *circuit.function};
  VCP_CO_TRY_ASSIGN(const auto fresh,
                    co_await api.coordinator.send(std::move(command), token_of(request.principal)));
  co_return json_response(render_circuit(circuit), fresh ? 201 : 200);
}

Schema manifest_schema() {
  return Schema::object()
      .help("The .json file that `vcp circuits compile` writes, unchanged.")
      .other_members(true)
      .required("module", Schema::named("Digest"))
      .required("function", Schema::string().at_least(1))
      .required("options", Schema::any_object())
      .required("r1cs", Schema::named("Digest"))
      .required("witness_generator", Schema::named("Digest"))
      .required("public_signals", Schema::array(Schema::any_object()));
}

}  // namespace

void add_circuit_file_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::proofs);
  endpoints.add(
      {.method = Method::put,
       .path = "/api/v1/circuits/{id}/proving-key",
       .roles = kSubmitters,
       .summary = "Upload a snarkjs circuit's .zkey, so that nodes can prove it",
       .detail =
           "The server checks every index and point, and that the file contains the circuit's "
           "verification key. Returns 200 if the file already exists; 409 while unfinished tasks "
           "need a different one. An interrupted upload leaves nothing behind and must start over.",
       .parameters = {kCircuitId},
       .body = Body::bytes(endpoints.limits().proving_key_bytes),
       .success = {.status = 201, .schema = "Circuit", .or_existing = true},
       .errors = {409},
       .handler = put_proving_key});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/circuits/{id}/proving-key",
                 .roles = kReadersAndNodes,
                 .summary = "A circuit's .zkey",
                 .parameters = {kCircuitId},
                 .success = {.media_type = kBytes, .ranges = true},
                 .handler = get_proving_key});
  endpoints.add(
      {.method = Method::put,
       .path = "/api/v1/circuits/{id}/witness-generator",
       .roles = kSubmitters,
       .summary = "Upload a circuit's witness generator, the .wasm from circom",
       .detail = "Its witnesses must have the size that the proving key expects. Returns 200 if "
                 "the file already exists; 409 while unfinished tasks need a different one.",
       .parameters = {kCircuitId, kReplaceGenerator},
       .lenient_query = true,
       .body = Body::bytes(endpoints.limits().module_bytes),
       .success = {.status = 201, .schema = "Circuit", .or_existing = true},
       .errors = {409},
       .handler = put_witness_generator});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/circuits/{id}/witness-generator",
                 .roles = kReadersAndNodes,
                 .summary = "A circuit's witness generator",
                 .parameters = {kCircuitId},
                 .success = {.media_type = kWasm, .ranges = true},
                 .handler = get_witness_generator});
  endpoints.add({.method = Method::put,
                 .path = "/api/v1/circuits/{id}/manifest",
                 .roles = kSubmitters,
                 .summary = "Declare which WebAssembly function a circuit was compiled from",
                 .detail = "The body is the .json from `vcp circuits compile`. Proofs of calls "
                           "then need no `bind`. Returns 200 if the manifest already exists; 409 "
                           "while unfinished tasks need a different one.",
                 .parameters = {kCircuitId},
                 .body = Body::json("CircuitManifest", endpoints.limits().body_bytes),
                 .success = {.status = 201, .schema = "Circuit", .or_existing = true},
                 .errors = {409},
                 .handler = put_manifest});

  endpoints.define("CircuitManifest", manifest_schema());
}

}  // namespace vcp::rest
