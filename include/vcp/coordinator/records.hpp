// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/circuit/call.hpp"
#include "vcp/mesh/node.hpp"
#include "vcp/mesh/task.hpp"
#include "vcp/zk/circuit.hpp"

/// The records that the coordinator keeps, and their form on disk: a version byte, then the fields
/// in order, integers as LEB128, texts with their length before them. store::Table lists them.
namespace vcp::coordinator {

/// The one client of one FL job that a token speaks for.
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

/// A bearer token, but for the secret itself.
struct Token {
  TokenId id = {};
  Digest secret = {};  ///< SHA-256 of the token
  std::string role = {};
  std::string owner = {};
  std::string name = {};
  std::string node = {};  ///< the one node that a node token is for
  Time created_at = {};
  std::optional<Time> expires_at = {};
  std::optional<FlClient> fl = {};
  std::optional<std::uint32_t> max_nodes = {};  ///< of a join token: that it may have at a time

  friend bool operator==(const Token&, const Token&) = default;
};

/// Roles that tokens are made for on request.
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
                  .help = "Default: `default`.",
                  .least = 1,
                  .greatest = 64,
                  .schema = "Owner"});
  visit(r.name, {.name = "name", .help = "A description for people.", .greatest = 256});
  visit(r.node, r.created_at);
  visit(r.expires_at,
        {.name = "expires_at",
         .help = "In the future, with any offset. By default, the token is valid until revoked."});
  visit(
      r.fl,
      {.name = "fl",
       .help = "fl_client, required: the job and the client. The token belongs to the job's owner.",
       .required = true,
       .when = r.role == "fl_client",
       .schema = "FlClient"});
  visit(r.max_nodes, {.name = "max_nodes",
                      .help = "join: how many nodes may be registered with the token at a time; "
                              "one more is 403. By default, 100000.",
                      .least = 1,
                      .greatest = 1'000'000,
                      .since = 2,
                      .when = r.role == "join"});
}

/// A WebAssembly module that an owner uploaded; its bytes are content under `digest`.
struct Module {
  Digest digest;
  std::string owner;
  std::uint64_t size = 0;
  std::string description;  ///< JSON members: abi, exports, imports
  Time created_at;
  std::string name = {};  ///< that only this one of the owner's modules has; empty: none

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

/// What an owner has proofs verified against: a Groth16 key, or a program of a zkVM. The canonical
/// bytes of the zk::Circuit are content under `digest`.
struct Circuit {
  Digest digest;
  std::string owner;
  std::uint64_t size = 0;
  zk::Format format{};
  std::uint32_t public_signals = 0;  ///< of a zkVM, those of its latest release
  Time created_at;
  std::optional<StoredFile> proving_key = {};        ///< snarkjs' `.zkey`
  std::optional<StoredFile> witness_generator = {};  ///< circom's `.wasm`
  std::uint32_t proving_mb = 0;                      ///< memory that a proof takes with that key
  std::optional<circuit::ProvedFunction> function = {};  ///< that it was made of, as its owner says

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
         .help = "The number of public signals; for a zkVM, that of its latest release."});
  visit(r.created_at, {.name = "created_at"});
  visit(r.proving_key, {.name = "proving_key", .schema = "CircuitFile"});
  visit(r.witness_generator, {.name = "witness_generator", .schema = "CircuitFile"});
  visit(r.proving_mb);
  visit(r.function, {.since = 3});
}

/// The first answer to a request that carried an Idempotency-Key.
struct Answer {
  unsigned status = 0;
  std::string body;
  std::string subject;  ///< the id of what was created

  friend bool operator==(const Answer&, const Answer&) = default;
};
struct AnswerRecord {
  Digest request;  ///< of the method, path and body
  Time expires_at;
  Answer answer;

  friend bool operator==(const AnswerRecord&, const AnswerRecord&) = default;
};

/// How often content is referred to; a file with no reference left is removed.
struct ContentRecord {
  std::uint64_t size = 0;
  std::uint64_t references = 0;
};

/// Tasks that have ended, for the statistics.
struct EndedCounts {
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t cancelled = 0;
  std::uint64_t forgotten = 0;  ///< of these, so many are not kept any more

  [[nodiscard]] std::uint64_t kept() const { return completed + failed + cancelled - forgotten; }
};

/// Something that clients are told of: a task, a node or a round of an FL job has a new state.
struct Event {
  struct OfTask {
    TaskId task;
    mesh::TaskStatus status;
    std::string owner;

    friend bool operator==(const OfTask&, const OfTask&) = default;
  };
  struct OfNode {
    NodeId node;
    mesh::NodeStatus status;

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

  Time at;
  std::variant<OfTask, OfNode, OfRound> subject;

  friend bool operator==(const Event&, const Event&) = default;
};
using Events = std::vector<Event>;

[[nodiscard]] std::string encode(const mesh::Node& node);
[[nodiscard]] std::string encode(const mesh::Task& task);
[[nodiscard]] std::string encode(const mesh::Set& set);
[[nodiscard]] std::string encode(const Token& token);
[[nodiscard]] std::string encode(const Module& module);
[[nodiscard]] std::string encode(const Blob& blob);
[[nodiscard]] std::string encode(const Circuit& circuit);
[[nodiscard]] std::string encode(const AnswerRecord& record);
[[nodiscard]] std::string encode(const ContentRecord& record);
[[nodiscard]] std::string encode(const EndedCounts& counts);
[[nodiscard]] std::string encode(const Events& events);

/// Appends what `encode` gives.
void append_task(std::string& out, const mesh::Task& task);

// `corrupt` for anything that `encode` does not write.
[[nodiscard]] Result<mesh::Node> decode_node(std::string_view bytes);
[[nodiscard]] Result<mesh::Task> decode_task(std::string_view bytes);
[[nodiscard]] Result<mesh::Set> decode_set(std::string_view bytes);
[[nodiscard]] Result<Token> decode_token(std::string_view bytes);
[[nodiscard]] Result<Module> decode_module(std::string_view bytes);
[[nodiscard]] Result<Blob> decode_blob(std::string_view bytes);
[[nodiscard]] Result<Circuit> decode_circuit(std::string_view bytes);
[[nodiscard]] Result<AnswerRecord> decode_answer(std::string_view bytes);
[[nodiscard]] Result<ContentRecord> decode_content(std::string_view bytes);
[[nodiscard]] Result<EndedCounts> decode_counts(std::string_view bytes);
[[nodiscard]] Result<Events> decode_events(std::string_view bytes);

/// A key that sorts by owner, then by the rest.
[[nodiscard]] std::string owned_key(std::string_view owner, std::string_view rest);

/// What lists find tasks by: a key and its value; without a key, the name.
using Tag = std::pair<std::string, std::string>;
[[nodiscard]] bool has_tag(const mesh::TaskSpec& spec, const Tag& tag);

/// What the keys of an owner's tasks with that tag begin with in Table::by_tag, or without an owner
/// those of all tasks with it.
[[nodiscard]] std::string tag_prefix(std::string_view owner, const Tag& tag);

/// All keys of a task in Table::by_tag.
[[nodiscard]] std::vector<std::string> tag_keys(const mesh::Task& task);

/// The key in Table::set_tasks of a task with that place.
[[nodiscard]] std::string place_key(const mesh::SetPlace& place);

/// The key of the task `owned` (an `owned_key`) among those that this proof completed.
[[nodiscard]] std::string proof_key(const Digest& proof, std::string_view owned);

}  // namespace vcp::coordinator
