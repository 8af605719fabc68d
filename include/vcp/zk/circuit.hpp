// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/zk/groth16.hpp"
#include "vcp/zk/hash_to_field.hpp"
#include "vcp/zk/receipts.hpp"

// Reads and verifies circuits and proofs in the formats of common tools and zkVMs, from the JSON of
// a request to a readable verdict. docs/reference/proof-formats.md says what is accepted.

namespace vcp::zk {

/// The tool that produced a key and its proofs.
enum class Format : std::uint8_t { snarkjs, gnark, arkworks, risc0, sp1, zokrates };

[[nodiscard]] std::span<const std::string_view> names_of(Format);
[[nodiscard]] std::string_view to_string(Format format);
[[nodiscard]] std::optional<Format> parse_format(std::string_view name);

/// Returns true if proofs in this format are zkVM receipts, which attest to a program's output.
[[nodiscard]] bool is_receipt(Format format);

/// Returns the name of the request member that holds the statement being proved: `journal` for
/// risc0, `public_values` for sp1, and `public_signals` otherwise.
[[nodiscard]] std::string_view statement_member(Format format);

/// A validated and prepared Groth16 key, or a zkVM program, against which proofs are verified.
/// Copies share their state. Thread-safe.
class Circuit {
 public:
  struct State;
  explicit Circuit(std::shared_ptr<const State> state) : state_(std::move(state)) {}

  /// Returns the SHA-256 of canonical(). It does not depend on how the key was encoded, but does
  /// depend on the format, because that determines how proofs are parsed.
  [[nodiscard]] const Digest& id() const;
  [[nodiscard]] Format format() const;
  /// Returns the number of public signals. For a zkVM, this is the number in its latest release.
  [[nodiscard]] std::size_t public_signals() const;
  /// Returns the number of commitments in each proof. Only gnark's keys have any.
  [[nodiscard]] std::size_t commitments() const;
  /// Returns the hash of the commitments, or nullopt if there are none.
  [[nodiscard]] std::optional<HashToField> hash_to_field() const;
  /// Returns the canonical encoding for storage, which `restore_circuit` reads back.
  [[nodiscard]] const std::string& canonical() const;

  /// Returns true if anyone can forge this circuit's proofs. See is_development().
  [[nodiscard]] bool has_development_key() const;

  /// Returns true if this circuit's verifying key is `key`. Always false for a zkVM program.
  [[nodiscard]] bool has(const VerifyingKey& key) const;

  [[nodiscard]] const State& state() const { return *state_; }

 private:
  std::shared_ptr<const State> state_;
};

/// Parses the body of POST /circuits: a plain key of snarkjs or ZoKrates, `{format, key}` with an
/// optional `hash_to_field` for gnark, `{format, image_id}` or `{format, program_vkey}`. Fails with
/// `invalid` and lists the bad fields, or explains why the key is unsafe. Takes a few milliseconds,
/// plus a few microseconds per public signal.
[[nodiscard]] Result<Circuit> read_circuit(const json::Value& body,
                                           std::shared_ptr<const ReceiptVerifiers> verifiers);

/// Restores a circuit from its canonical() bytes. Fails with `corrupt` on any other input.
[[nodiscard]] Result<Circuit> restore_circuit(std::string_view canonical,
                                              std::shared_ptr<const ReceiptVerifiers> verifiers);

/// A submitted proof, parsed and ready to verify.
struct Presentation {
  std::optional<PreparedKey> key;  ///< the circuit's or zkVM release's key; may be empty if flawed
  Proof proof;
  std::vector<Fr> signals;  ///< the public signals; for a receipt, computed from the statement
  std::string flaw;         ///< why the proof is invalid, if parsing already showed that

  /// Set if the key has commitments and the proof has no flaw.
  struct Committed;
  std::shared_ptr<const Committed> committed = {};

  /// Set if the text of a receipt's output is valid as both base64 and hexadecimal. Holds the
  /// receipt under the other decoding, and the advice to give if only that one verifies.
  struct Alternative;
  std::shared_ptr<const Alternative> alternative = {};

  bool is_unreadable = false;  ///< whether `flaw` is an error of read_presentation()

  /// Turns such an error into a flaw, so that it affects no other proof of a batch.
  [[nodiscard]] static Presentation unreadable(const Error& error);
};

struct Presentation::Alternative {
  Presentation presentation;
  FieldError advice;
};

/// Parses the members `proof` and statement_member() of `object`, which is at `pointer` in the
/// request. Other members are left to the caller. Fails with `invalid` only for JSON of the wrong
/// shape or type, for bad base64, and for a proof in another format than the circuit's. Any other
/// problem is reported in `flaw`.
///
/// For gnark, `public_witness` may replace the statement member. For ZoKrates, it may be left out.
/// If `output` is given, a receipt is checked against it and the statement member is ignored.
[[nodiscard]] Result<Presentation> read_presentation(
    const Circuit& circuit, const json::Value& object, const std::string& pointer = "",
    std::optional<std::string_view> output = std::nullopt);

/// The result of verifying a proof, with a readable reason if it is invalid.
struct Outcome {
  bool valid = false;
  std::string reason;  ///< empty if valid

  /// Set if the receipt is valid but its output was sent in the wrong encoding. Names the member
  /// and explains how to fix it. In this case the request is at fault, not the receipt.
  std::optional<FieldError> misread = {};

  bool is_unreadable = false;    ///< set only in a batch; see Presentation::unreadable()
  bool development_key = false;  ///< set only for files; see Circuit::has_development_key()
};

/// Verifies one proof. The pairings take about half a millisecond.
[[nodiscard]] Outcome verify(const Presentation& presentation);

/// Verifies many proofs at a fraction of the cost per proof, using Groth16 batch verification.
[[nodiscard]] std::vector<Outcome> verify_batch(std::span<const Presentation> presentations,
                                                Random& random);

}  // namespace vcp::zk
