// SPDX-License-Identifier: Apache-2.0
// On-demand proof verification. Parsing and pairings both run on the thread pool, as one job per
// request. A batch is split into jobs of 500 proofs, with at most one job per pool thread at a
// time, so that a large batch does not starve other requests.
#include <algorithm>
#include <atomic>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <vector>

#include "content/routes/content.hpp"
#include "rest/authorization.hpp"
#include "rest/catalogs.hpp"
#include "rest/endpoint.hpp"
#include "rest/responses.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/fields.hpp"
#include "vcp/zk/files.hpp"

namespace vcp::rest {

using json::Value;
using protocol::FieldErrors;
using protocol::Fields;
using server::CheckedProof;

namespace {

constexpr std::size_t kMaxTaskId = 128;
constexpr std::size_t kMaxProofs = 10'000;
constexpr std::size_t kProofsPerJob = 500;

constexpr Parameter kProofId{"id", param::Id<Digest>{"Digest"}, "The proof's id."};

void mark_development_key(json::Writer& writer, bool is_development) {
  if (is_development) writer.member("unsafe_development_key", true);
}

/// Marks a valid proof whose signals were compared with nothing.
void mark_signals_from_prover(json::Writer& writer, const zk::Circuit& circuit, const Value& item) {
  if (zk::has_signals_from_prover(circuit, item)) writer.member("signals_from_prover", true);
}

/// Loads the circuit named in the request, ready for verification.
Result<zk::Circuit> load_circuit(ProofState& api, const http::Principal& who, Fields& fields) {
  const auto id = fields.digest("circuit_id");
  const bool known = id && find_visible(api.views.circuits, who, *id);
  if (known) return api.proofs.load(*id);
  if (!fields.has("circuit_id")) fields.fail("circuit_id", "missing");
  if (id) fields.fail("circuit_id", "there is no such circuit");
  return std::unexpected(fields.errors().result().error());
}

/// Parses the proof and its statement. The caller must already have read all other members.
Result<zk::Presentation> parse_presentation(const zk::Circuit& circuit, const Value& object,
                                            Fields& fields) {
  static_cast<void>(fields.value("proof"));
  const auto statement = fields.value(zk::statement_member(circuit.format()));
  if (circuit.format() == zk::Format::gnark && fields.value("public_witness") && statement) {
    fields.errors().add("/public_witness", "excludes public_signals");
  }
  fields.finish();
  auto presentation = zk::read_presentation(circuit, object);
  if (!presentation) {
    for (const FieldError& wrong : presentation.error().fields) {
      fields.errors().add(wrong.pointer, wrong.detail);
    }
  }
  VCP_TRY(fields.errors().result());
  return presentation;
}

Result<std::string> verify_one(ProofState& api, const http::Request& request) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(request.body));
  FieldErrors errors;
  Fields fields(body, errors);
  const auto task = fields.text("task_id", {0, kMaxTaskId});
  VCP_TRY_ASSIGN(const auto circuit, load_circuit(api, request.principal, fields));
  VCP_TRY_ASSIGN(const auto presentation, parse_presentation(circuit, body, fields));

  const CheckedProof checked = api.proofs.verify(presentation);
  if (const auto& misread = checked.outcome.misread) {
    return fail_field(misread->pointer, misread->detail);
  }
  std::string response;
  json::Writer writer(response);
  writer.begin_object()
      .member("valid", checked.outcome.valid)
      .member("circuit_id", circuit.id().to_string());
  if (task) writer.member("task_id", *task);
  writer.member("verified_at", to_rfc3339(api.now()))
      .member("verification_time_ms", checked.seconds * 1e3);
  if (!checked.outcome.valid) writer.member("reason", checked.outcome.reason);
  if (checked.outcome.valid) mark_signals_from_prover(writer, circuit, body);
  mark_development_key(writer, circuit.has_development_key());
  writer.end_object();
  return response;
}

/// A batch of proofs, shared by the jobs that verify it. The values point into `document`.
struct Batch {
  json::Document document;
  std::optional<zk::Circuit> circuit = {};
  std::vector<Value> proofs = {};
  std::vector<zk::Outcome> outcomes = {};  ///< one for each proof
  std::atomic<std::size_t> taken = 0;      ///< the number of proofs claimed by jobs
};

Result<bool> open_batch(ProofState& api, const http::Request& request, Batch& batch) {
  VCP_TRY_ASSIGN(const auto body, batch.document.parse(request.body));
  FieldErrors errors;
  Fields fields(body, errors);
  const auto proofs = fields.value("proofs");
  if (!proofs) {
    fields.fail("proofs", "missing");
  } else if (!proofs->is(json::Kind::array) || proofs->size() > kMaxProofs) {
    fields.fail("proofs", "must be an array of at most 10000 proofs");
  }
  static_cast<void>(fields.value("circuit_id"));
  fields.finish();
  VCP_TRY_ASSIGN(auto circuit, load_circuit(api, request.principal, fields));
  VCP_TRY(errors.result());
  batch.circuit = std::move(circuit);
  for (const json::Item& item : *proofs) batch.proofs.push_back(item.value);
  batch.outcomes.resize(batch.proofs.size());
  return true;
}

/// Parses one proof of a batch. A parse error is recorded as a flaw, so that it affects no other
/// proof.
zk::Presentation present_or_flaw(const zk::Circuit& circuit, const Value& item) {
  FieldErrors errors;
  Fields fields(item, errors);
  auto presentation = parse_presentation(circuit, item, fields);
  return presentation ? std::move(*presentation)
                      : zk::Presentation::unreadable(presentation.error());
}

/// Claims and verifies the next chunk of proofs. Returns false if none are left.
Result<bool> verify_next(ProofState& api, Batch& batch) {
  const std::size_t first = batch.taken.fetch_add(kProofsPerJob);
  if (first >= batch.proofs.size()) return false;
  const std::size_t last = std::min(first + kProofsPerJob, batch.proofs.size());
  std::vector<zk::Presentation> presentations;
  presentations.reserve(last - first);
  for (std::size_t i = first; i < last; ++i) {
    presentations.push_back(present_or_flaw(*batch.circuit, batch.proofs[i]));
  }
  std::ranges::move(api.proofs.verify_batch(presentations),
                    batch.outcomes.begin() + static_cast<std::ptrdiff_t>(first));
  return true;
}

/// Verifies all unclaimed proofs, running up to `jobs` jobs at a time.
Async<Result<bool>> verify_rest(ProofState& api, Batch& batch, std::size_t jobs) {
  using asio::experimental::awaitable_operators::operator&&;
  if (jobs > 1) {
    const auto [one, others] =
        co_await (verify_rest(api, batch, 1) && verify_rest(api, batch, jobs - 1));
    co_return one ? others : one;
  }
  while (batch.taken < batch.proofs.size()) {
    const auto done = co_await api.pools.quick.run([&] { return verify_next(api, batch); });
    if (!done) {
      batch.taken = batch.proofs.size();  // stop the other jobs
      co_return done;
    }
  }
  co_return true;
}

std::string render(const Batch& batch) {
  std::string response;
  json::Writer writer(response);
  writer.begin_object().key("results").begin_array();
  for (std::size_t i = 0; i < batch.outcomes.size(); ++i) {
    const zk::Outcome& outcome = batch.outcomes[i];
    writer.begin_object().member("index", i).member("valid", outcome.valid);
    if (!outcome.valid) writer.member("reason", outcome.reason);
    if (outcome.valid) mark_signals_from_prover(writer, batch.circuit.value(), batch.proofs[i]);
    if (outcome.is_unreadable) writer.member("unreadable", true);
    writer.end_object();
  }
  writer.end_array();
  mark_development_key(writer, batch.circuit && batch.circuit->has_development_key());
  writer.end_object();
  return response;
}

Async<Handled> post_proof(ProofState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(auto response,
                    co_await api.pools.for_content().run([&] { return verify_one(api, request); }));
  co_return json_response(std::move(response));
}

Async<Handled> post_proofs(ProofState& api, http::Request& request) {
  Batch batch;
  auto done = co_await api.pools.for_content().run([&] { return open_batch(api, request, batch); });
  if (done) {
    const std::size_t parts = (batch.proofs.size() + kProofsPerJob - 1) / kProofsPerJob;
    done = co_await verify_rest(api, batch, std::min(parts, api.pools.quick.threads()));
  }
  VCP_CO_TRY(done);
  co_return json_response(render(batch));
}

/// Returns the proof that a task was accepted with, and the statement that it proves.
Async<Handled> get_proof(ProofState& api, http::Request& request) {
  const auto id = kProofId.in_path(request);
  if (!id) co_return not_found("proof");
  VCP_CO_TRY_ASSIGN(const auto task,
                    api.views.tasks.find_proven(*id, visible_owner(request.principal)));
  const model::Evidence* evidence = task ? task->evidence() : nullptr;
  if (!evidence) co_return not_found("proof");
  VCP_CO_TRY_ASSIGN(const auto document, co_await read_payload(api, evidence->document));
  std::string body;
  json::Writer writer(body);
  writer.begin_object().member("proof_id", id->to_string()).member("task_id", task->id.to_string());
  const auto& demand = task->spec->verification.proof;
  mark_development_key(writer, demand && demand->development_key);
  // The document is a JSON object too, so splice its members into this one.
  co_return json_response(body + "," + document.substr(1));
}

// --- Schemas. Proofs have no record descriptions, because zk parses each format itself.

/// Adds the members that hold a proof and what it proves.
Schema with_statement(Schema object) {
  return object.required("proof", Schema::named("ProofData"))
      .optional("public_signals", Schema::named("PublicSignals"))
      .optional(
          "public_witness",
          Schema::string().help("For gnark, instead of `public_signals`: the bytes of the public "
                                "witness. Never send the full witness, which has the secrets."))
      .optional("journal", Schema::named("PublicBytes"))
      .optional("public_values", Schema::named("PublicBytes"));
}

void define_proof_requests(Endpoints& endpoints) {
  const Schema for_circuit =
      Schema::object().other_members(false).required("circuit_id", Schema::named("Digest"));
  endpoints.define(
      "ProofVerification",
      with_statement(for_circuit)
          .help("A proof, what it proves, and the circuit to verify it against.")
          .optional("task_id",
                    Schema::string().at_most(kMaxTaskId).help("Any text, returned unchanged.")));
  endpoints.define(
      "ProofBatch",
      Schema(for_circuit)
          .required("proofs", Schema::array(Schema::named("ProofStatement")).at_most(kMaxProofs)));
  endpoints.define("ProofStatement",
                   with_statement(Schema::object())
                       .help("A proof and what it proves: `public_signals` for a key, `journal` "
                             "for RISC Zero, `public_values` for SP1. A proof of ZoKrates contains "
                             "its signals, so `public_signals` is optional."));
  endpoints.define(
      "ProofData",
      Schema::any().help(
          "For snarkjs and ZoKrates, the object in proof.json. For gnark, arkworks and SP1, the "
          "proof's bytes; for RISC Zero, those of the seal. Bytes are base64, or hexadecimal "
          "digits after `0x`."));
  endpoints.define("PublicSignals",
                   Schema::array(Schema::string().pattern("^(0|[1-9][0-9]*|0x[0-9a-f]{64})$"))
                       .at_most(4'096)
                       .help("Decimal numbers. Only those for ZoKrates may be hexadecimal."));
  endpoints.define(
      "PublicBytes",
      Schema::string().help("Base64, or hexadecimal digits after `0x`. If a receipt would be valid "
                            "only with that `0x`, the response is 422 and says so."));
}

void define_proof_responses(Endpoints& endpoints) {
  const Schema reason = Schema::string().help("Why the proof is not valid.");
  const Schema unsafe = Schema::boolean().help(
      "Present if the circuit has a development key, under which anyone can forge proofs.");
  const Schema from_prover = Schema::boolean().help(
      "Present if a valid proof of ZoKrates came without `public_signals`. The prover then chose "
      "what is proved, so compare the proof's `inputs` with those that you expect.");
  endpoints.define("ProofVerdict",
                   Schema::object()
                       .required("valid", Schema::boolean())
                       .required("circuit_id", Schema::named("Digest"))
                       .optional("task_id", Schema::string().help("As sent."))
                       .required("verified_at", Schema::named("Time"))
                       .required("verification_time_ms", Schema::number().at_least(0))
                       .optional("reason", reason)
                       .optional("signals_from_prover", from_prover)
                       .optional("unsafe_development_key", unsafe));
  const Schema verdict =
      Schema::object()
          .required("index", Schema::integer().at_least(0))
          .required("valid", Schema::boolean())
          .optional("reason", reason)
          .optional("signals_from_prover", from_prover)
          .optional("unreadable",
                    Schema::boolean().help("Present if the proof could not be read, for example "
                                           "because it is in another format."));
  endpoints.define("ProofVerdicts", Schema::object()
                                        .required("results", Schema::array(verdict))
                                        .optional("unsafe_development_key", unsafe));
  endpoints.define(
      "Proof",
      Schema::object()
          .required("proof_id", Schema::named("Digest").help(
                                    "The SHA-256 of the members `circuit_id`, `proof` and "
                                    "`public_signals` in canonical JSON (RFC 8785)."))
          .required("task_id", Schema::named("TaskId"))
          .required("circuit_id", Schema::named("Digest"))
          .optional("unsafe_development_key", unsafe)
          .required("proof", Schema::named("ProofData"))
          .optional("public_signals",
                    Schema::array(Schema::string())
                        .help("Left out for zkVM proofs, which prove the task's output.")));
}

}  // namespace

void add_proof_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::proofs);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/proofs/verify",
                 .roles = kSubmitters,
                 .summary = "Verify a proof",
                 .detail = "A proof that is wrong in any way gives `valid: false` and the reason. "
                           "422 is returned only for JSON of the wrong shape, undecodable bytes, "
                           "or a proof in another format than the circuit's.",
                 .body = Body::json("ProofVerification", endpoints.limits().body_bytes),
                 .success = {.schema = "ProofVerdict"},
                 .handler = post_proof});
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/proofs/verify/batch",
       .roles = kSubmitters,
       .summary = "Verify many proofs under one circuit, much faster than one by one",
       .detail =
           "At most 10,000. An unreadable proof counts as invalid and does not affect the others.",
       .body = Body::json("ProofBatch", endpoints.limits().body_bytes),
       .success = {.schema = "ProofVerdicts"},
       .handler = post_proofs});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/proofs/{id}",
                 .roles = kReaders,
                 .summary = "The proof with which a task was accepted",
                 .parameters = {kProofId},
                 .success = {.schema = "Proof", .etag = true},
                 .handler = get_proof});

  define_proof_requests(endpoints);
  define_proof_responses(endpoints);
}

}  // namespace vcp::rest
