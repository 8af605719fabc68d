// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/boxed.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"

/// How a submitter asks for a result to be verified.
namespace vcp::model {

enum class VerificationMode : std::uint8_t { none, quorum, recheck, automatic, proof };

[[nodiscard]] std::span<const std::string_view> names_of(VerificationMode);
[[nodiscard]] std::string_view to_string(VerificationMode mode);

/// The files that a node needs to generate a proof.
struct ProvingFiles {
  Digest proving_key;           ///< A `.zkey` file from snarkjs.
  Digest witness_generator;     ///< A `.wasm` file from circom.
  std::uint32_t memory_mb = 0;  ///< Memory needed for proving.

  friend bool operator==(const ProvingFiles&, const ProvingFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvingFiles> auto& r) {
  visit(r.proving_key, r.witness_generator, r.memory_mb);
}

/// The function call to prove, for a circuit that was compiled from that function. Only the
/// submitter, the coordinator and the node may see the private arguments and the salt.
struct ProvedCall {
  std::string signals;  ///< The circuit's input signals as JSON, including the salt.
  /// For a function that takes bytes: the maximum size of its input, which `signals` omits.
  std::optional<std::uint32_t> input_bytes = {};
  /// The commitment to the salt and private arguments, in decimal. Empty if all are public.
  std::string commitment = {};
  std::string private_args = {};  ///< Like TaskSpec::args, where private arguments are null.
  Digest r1cs = {};               ///< The circuit's constraints, as declared by its owner.
  bool salt_is_given = false;     ///< The submitter chose the salt, so a retry keeps it.

  [[nodiscard]] bool is_private() const { return !commitment.empty(); }

  friend bool operator==(const ProvedCall&, const ProvedCall&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvedCall> auto& r) {
  visit(r.signals, r.input_bytes, r.commitment, r.private_args, r.r1cs);
  visit(r.salt_is_given, {.since = 5});
}

/// The proof that a result requires: a proof for `circuit`, bound to the task by either `bind` or
/// `call`.
struct ProofRequirement {
  Digest circuit;
  std::vector<std::string> bind;  ///< The required value of each public signal. Empty for a zkVM.
  std::optional<ProvingFiles> files = {};  ///< If unset, nodes need their own proving files.
  BoxedOptional<ProvedCall> call = {};
  bool development_key = false;  ///< Whether anyone can forge proofs under the circuit's key.

  friend bool operator==(const ProofRequirement&, const ProofRequirement&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProofRequirement> auto& r) {
  visit(r.circuit, {.name = "circuit_id",
                    .help = "proof: the circuit that the proof is verified against.",
                    .required = true});
  visit(r.bind, {.name = "bind",
                 .help = "The required value of each public signal.",
                 .least = 1,
                 .count = 4'096,
                 .schema = "Binding"});
  visit(r.files);
  visit(r.call, {.since = 3});
  visit(r.development_key, {.since = 6});
}

/// Specifies how a result is verified before it is accepted.
struct Verification {
  VerificationMode mode = VerificationMode::none;
  std::uint32_t agree = 2;         ///< quorum: the number of matching results required.
  std::uint32_t max_replicas = 5;  ///< quorum: the maximum number of runs.
  bool adaptive = true;            ///< quorum: one result from a trusted node may be enough.
  double probability = 1;          ///< recheck: the probability of a recheck.
  double max_wrong = 1e-4;         ///< automatic: acceptable probability of a wrong result.
  BoxedOptional<ProofRequirement> proof = {};  ///< proof: what must be proved.
  bool distinct_owners = false;  ///< quorum, automatic: at most one result per node owner.
  bool referee = false;          ///< quorum: the coordinator's run settles disagreements.

  friend bool operator==(const Verification&, const Verification&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Verification> auto& r) {
  using enum VerificationMode;
  visit(r.mode, {.name = "mode", .required = true});
  visit(r.agree, {.name = "agree",
                  .help = "quorum: how many nodes must return the same output hash and exit code.",
                  .least = 1,
                  .greatest = 100,
                  .when = r.mode == quorum});
  visit(r.max_replicas, {.name = "max_replicas",
                         .help = "quorum: how many nodes may run the task in total.",
                         .least = 1,
                         .greatest = 100,
                         .when = r.mode == quorum});
  visit(r.adaptive, {.name = "adaptive",
                     .help = "quorum: accept the result of a single node with a good record, "
                             "except for spot checks.",
                     .when = r.mode == quorum});
  visit(r.probability, {.name = "probability",
                        .help = "recheck: how often the coordinator runs the task again.",
                        .greatest = 1,
                        .when = r.mode == recheck});
  visit(r.max_wrong, {.name = "max_wrong",
                      .help = "auto: the highest acceptable probability of a wrong result.",
                      .greatest = 1,
                      .above = true,
                      .below = true,
                      .when = r.mode == automatic});
  visit(r.proof, Flat{.when = r.mode == proof});
  visit(r.distinct_owners, {.name = "distinct_owners",
                            .help = "quorum, auto: count only one result per node owner. "
                                    "Only for tasks with `min_nodes` 1.",
                            .since = 2,
                            .empty = Empty::left_out,
                            .when = r.mode == quorum || r.mode == automatic});
  visit(r.referee, {.name = "referee",
                    .help = "quorum: if any two nodes disagree, the coordinator runs the task "
                            "itself and votes do not count. Such a quorum is not adaptive.",
                    .since = 5,
                    .empty = Empty::left_out,
                    .when = r.mode == quorum});
}

/// The verification method that the `automatic` mode chose for a task.
struct Plan {
  Verification verification;  ///< Its mode is never `automatic`.
  double wrong = 0;           ///< The probability that an accepted result is wrong.
  double cost = 0;            ///< The expected cost, in runs.

  friend bool operator==(const Plan&, const Plan&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Plan> auto& r) {
  visit(r.verification, r.wrong, r.cost);
}

}  // namespace vcp::model
