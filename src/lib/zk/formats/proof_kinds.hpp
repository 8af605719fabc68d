// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "groth16/commitments.hpp"
#include "vcp/zk/circuit.hpp"

// Tells the bytes of a proof from other bytes, so that a mix-up is not called a false proof.

namespace vcp::zk {

/// Reads a proof of gnark or arkworks, whose key has this number of commitments.
[[nodiscard]] Result<ExtendedProof> decode_proof(Format format, std::string_view bytes,
                                                 std::size_t commitments);

/// Returns a message that names both formats if the bytes are a well-formed proof in another format
/// than `expected`, and otherwise nullopt.
[[nodiscard]] std::optional<std::string> find_other_format(Format expected, std::string_view bytes);

/// Returns true if proofs in this binary format can have the size of `bytes`.
[[nodiscard]] bool has_size_of_proof(Format format, std::string_view bytes,
                                     std::size_t commitments);

/// Says what the bytes seem to be, if their size does not fit the circuit. Unlike
/// find_other_format(), it must not turn an invalid proof into an invalid request, because released
/// programs get a verdict for these.
[[nodiscard]] std::optional<std::string> name_misfit(const Circuit& circuit,
                                                     std::string_view bytes);

/// Decodes hexadecimal digits, ignoring surrounding white space and a 0x prefix. Returns nullopt if
/// the text is empty or contains anything else.
[[nodiscard]] std::optional<std::string> decode_hex_file(std::string_view text);

}  // namespace vcp::zk
