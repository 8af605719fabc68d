// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/node.hpp"
#include "vcp/model/task.hpp"
#include "vcp/wasm2r1cs/call.hpp"
#include "vcp/zk/circuit.hpp"

/// The records that the coordinator stores. On disk, a record is a version byte followed by its
/// fields in order, with LEB128 integers and length-prefixed strings. store::Table lists them.
namespace vcp::server {

/// The FL job and client that a token is restricted to.
struct FlClient {
  FlJobId job;
  std::string client;

  friend bool operator==(const FlClient&, const FlClient&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlClient> auto& r) {
  visit(r.job, {.name = "job_id", .required = true});
  visit(r.client, {.name = "client_id",
                   .help = "1 to 64 letters, digits, `_`, `-` and `.`.",
                   .least = 1,
                   .greatest = 64,
                   .required = true});
}

/// A bearer token. The secret itself is not stored.
struct Token {
  TokenId id = {};
  Digest secret = {};  ///< SHA-256 of the token
  std::string role = {};
  std::string owner = {};
  std::string name = {};
  std::string node = {};  ///< for a node token, the node it belongs to
  Time created_at = {};
  std::optional<Time> expires_at = {};
  std::optional<FlClient> fl = {};
  std::optional<std::uint32_t> max_nodes = {};  ///< for a join token, its node limit
  std::optional<TokenId> parent = {};           ///< the token that it is revoked with
  bool is_session = false;                      ///< whether it came from a sign-in link
  bool ephemeral = false;                       ///< for a join token, whether it admits such nodes

  friend bool operator==(const Token&, const Token&) = default;
};

/// The roles for which a token can be requested.
inline constexpr std::array<std::string_view, 5> kTokenRoles{"admin", "submitter", "reader", "join",
                                                             "fl_client"};

template <class Visitor>
void describe(Visitor& visit, Is<Token> auto& r) {
  visit(r.id, r.secret);
  visit(r.role, {.name = "role",
                 .help = "`node` tokens come only from registering a node.",
                 .names = kTokenRoles,
                 .required = true});
  visit(r.owner, {.name = "owner",
                  .help = "Default: `default` for an administrator, otherwise your own.",
                  .least = 1,
                  .greatest = 64,
                  .schema = "Owner"});
  visit(r.name, {.name = "name", .help = "A human-readable description.", .greatest = 256});
  visit(r.node, r.created_at);
  visit(r.expires_at, {.name = "expires_at",
                       .help = "A future time, with any UTC offset. By default, the token is valid "
                               "until revoked, or for as long as its parent."});
  visit(r.fl, {.name = "fl",
               .help = "Required for `fl_client`: the job and the client. The token belongs to the "
                       "job's owner.",
               .required = true,
               .when = r.role == "fl_client",
               .schema = "FlClient"});
  visit(r.max_nodes,
        {.name = "max_nodes",
         .help = "For `join`: how many nodes may be registered with the token at a time. "
                 "Further nodes are rejected with 403. Default: 100000.",
         .least = 1,
         .greatest = 1'000'000,
         .since = 2,
         .when = r.role == "join"});
  visit(r.parent, {.since = 5});
  visit(r.is_session, {.since = 5});
  visit(r.ephemeral,
        {.name = "ephemeral",
         .help = "For `join`: whether the token also admits ephemeral nodes, which free their "
                 "place when they leave or are lost.",
         .since = 6,
         .when = r.role == "join"});
}

/// The owner of the modules that administrators publish for all owners. No token can have it.
inline constexpr std::string_view kPublisher = "*";

/// A WebAssembly module that an owner uploaded. Its bytes are in the content store under `digest`.
struct Module {
  Digest digest;
  std::string owner;
  std::uint64_t size = 0;
  std::string description;  ///< JSON members: abi, exports, imports
  Time created_at;
  std::string name = {};       ///< unique among the owner's modules; empty if unnamed
  std::string file_name = {};  ///< the file that it was last uploaded from, if known

  [[nodiscard]] bool is_published() const { return owner == kPublisher; }

  /// Returns what lists of tasks call the module, which may be empty.
  [[nodiscard]] const std::string& shown_name() const { return name.empty() ? file_name : name; }

  friend bool operator==(const Module&, const Module&) = default;
};

/// Bytes that an owner uploaded.
struct Blob {
  Digest digest;
  std::string owner;
  std::uint64_t size = 0;
  Time created_at;

  friend bool operator==(const Blob&, const Blob&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Blob> auto& r) {
  visit(r.digest, {.name = "blob_id"});
  visit(r.owner);
  visit(r.size, {.name = "size", .help = "In bytes."});
  visit(r.created_at);
}

/// Content that a record refers to.
struct StoredFile {
  Digest digest;
  std::uint64_t size = 0;

  friend bool operator==(const StoredFile&, const StoredFile&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<StoredFile> auto& r) {
  visit(r.digest, {.name = "sha256"});
  visit(r.size, {.name = "size", .help = "In bytes."});
}

/// A Groth16 key or zkVM program against which an owner's proofs are verified. The canonical bytes
/// of the zk::Circuit are in the content store under `digest`.
struct Circuit {
  Digest digest;
  std::string owner;
  std::uint64_t size = 0;
  zk::Format format{};
  std::uint32_t public_signals = 0;  ///< for a zkVM, the count in its latest release
  Time created_at;
  std::optional<StoredFile> proving_key = {};              ///< snarkjs' `.zkey`
  std::optional<StoredFile> witness_generator = {};        ///< circom's `.wasm`
  std::uint32_t proving_mb = 0;                            ///< memory needed to prove with that key
  std::optional<wasm2r1cs::ProvedFunction> function = {};  ///< source, as declared by the owner
  bool development_key = false;                            ///< see zk::is_development
  std::optional<zk::HashToField> hash_to_field = {};

  friend bool operator==(const Circuit&, const Circuit&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Circuit> auto& r) {
  visit(r.digest,
        {.name = "circuit_id", .help = "Depends on the key's value, not on its encoding."});
  visit(r.owner, r.size);
  visit(r.format, {.name = "format"});
  visit(r.public_signals,
        {.name = "n_public",
         .help = "The number of public signals. For a zkVM, the number in its latest release."});
  visit(r.created_at, {.name = "created_at"});
  visit(r.proving_key, {.name = "proving_key", .schema = "CircuitFile"});
  visit(r.witness_generator, {.name = "witness_generator", .schema = "CircuitFile"});
  visit(r.proving_mb);
  visit(r.function, {.since = 3});
  visit(r.development_key,
        {.name = "unsafe_development_key",
         .help = "Present if the key is a development key, under which anyone can forge proofs.",
         .since = 6,
         .empty = Empty::left_out});
  visit(r.hash_to_field, {.name = "hash_to_field",
                          .help = "Present if the key has gnark's commitments.",
                          .since = 8,
                          .empty = Empty::left_out});
}

/// The response to a creation request. It is stored if the request had an Idempotency-Key.
struct StoredResponse {
  unsigned status = 0;
  std::string body;
  std::string subject;  ///< the id of the created object

  friend bool operator==(const StoredResponse&, const StoredResponse&) = default;
};
struct IdempotencyRecord {
  Digest request;  ///< hash of the path and body
  Time expires_at;
  StoredResponse response;

  friend bool operator==(const IdempotencyRecord&, const IdempotencyRecord&) = default;
};

/// The reference count of a content file. The file is removed when the count reaches zero.
struct ContentRecord {
  std::uint64_t size = 0;
  std::uint64_t references = 0;
};

/// Counts of ended tasks, for statistics.
struct EndedCounts {
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t cancelled = 0;
  std::uint64_t forgotten = 0;  ///< how many of these have since been deleted

  [[nodiscard]] std::uint64_t kept() const { return completed + failed + cancelled - forgotten; }
};

/// A state change of a task, a node or an FL round, as reported to clients.
struct Event {
  struct OfTask {
    TaskId task;
    model::TaskStatus status;
    std::string owner;

    friend bool operator==(const OfTask&, const OfTask&) = default;
  };
  struct OfNode {
    NodeId node;
    model::NodeStatus status;

    friend bool operator==(const OfNode&, const OfNode&) = default;
  };
  struct OfRound {
    std::string job;
    std::uint64_t round;
    std::string state;
    std::string owner;
    std::string metrics;  ///< a JSON object; empty if there are none

    friend bool operator==(const OfRound&, const OfRound&) = default;
  };
  /// A node was caught. The task is left out, because every owner may see the event.
  struct OfProbation {
    NodeId node;
    std::uint64_t offences;
    std::uint32_t probation_left;
    std::uint64_t shared_with;

    friend bool operator==(const OfProbation&, const OfProbation&) = default;
  };

  Time at;
  std::variant<OfTask, OfNode, OfRound, OfProbation> subject;

  friend bool operator==(const Event&, const Event&) = default;
};
using Events = std::vector<Event>;

[[nodiscard]] std::string encode(const model::Node& node);
[[nodiscard]] std::string encode(const model::Task& task);
[[nodiscard]] std::string encode(const model::Set& set);
[[nodiscard]] std::string encode(const Token& token);
[[nodiscard]] std::string encode(const Module& module);
[[nodiscard]] std::string encode(const Blob& blob);
[[nodiscard]] std::string encode(const Circuit& circuit);
[[nodiscard]] std::string encode(const IdempotencyRecord& record);
[[nodiscard]] std::string encode(const ContentRecord& record);
[[nodiscard]] std::string encode(const EndedCounts& counts);
[[nodiscard]] std::string encode(const Events& events);

/// Appends `encode(task)` to `out`.
void append_task(std::string& out, const model::Task& task);

// The decoders fail with `corrupt` on any input that `encode` could not have produced.
[[nodiscard]] Result<model::Node> decode_node(std::string_view bytes);
[[nodiscard]] Result<model::Task> decode_task(std::string_view bytes);
[[nodiscard]] Result<model::Set> decode_set(std::string_view bytes);
[[nodiscard]] Result<Token> decode_token(std::string_view bytes);
[[nodiscard]] Result<Module> decode_module(std::string_view bytes);
[[nodiscard]] Result<Blob> decode_blob(std::string_view bytes);
[[nodiscard]] Result<Circuit> decode_circuit(std::string_view bytes);
[[nodiscard]] Result<IdempotencyRecord> decode_idempotency_record(std::string_view bytes);
[[nodiscard]] Result<ContentRecord> decode_content(std::string_view bytes);
[[nodiscard]] Result<EndedCounts> decode_counts(std::string_view bytes);
[[nodiscard]] Result<Events> decode_events(std::string_view bytes);

/// Returns the error for a missing record.
[[nodiscard]] inline std::unexpected<Error> not_found(std::string_view what) {
  return fail(Code::not_found, "there is no such " + std::string(what));
}

}  // namespace vcp::server
