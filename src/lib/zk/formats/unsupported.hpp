// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/zk/circuit.hpp"

// Names the curves and proof systems that we cannot verify. These functions only explain input that
// has already been refused, and never decide whether it is.

namespace vcp::zk {

/// Returns a message if the bytes are laid out as an unsupported key of gnark or arkworks.
[[nodiscard]] std::optional<std::string> name_unsupported_key(std::string_view bytes);

/// Returns a message if the bytes are laid out as an unsupported proof of this tool.
[[nodiscard]] std::optional<std::string> name_unsupported_proof(Format format,
                                                                std::string_view bytes);

/// Returns the end of a message about the name of a curve or protocol in a JSON file.
[[nodiscard]] std::string not_supported(const json::Value& name);

/// Return true for the output of Go's json.Marshal for a key or a proof of gnark.
[[nodiscard]] bool is_gnark_json_key(const json::Value& json);
[[nodiscard]] bool is_gnark_json_proof(const json::Value& json);

inline constexpr const char* kGnarkJsonKey =
    "gnark's JSON is not supported: write the key with WriteTo, after json.Unmarshal if you have "
    "only this file";
inline constexpr const char* kGnarkJsonProof =
    "gnark's JSON is not supported: write the proof with WriteTo, after json.Unmarshal if you have "
    "only this file";
inline constexpr const char* kGnarkJsonWitness =
    "gnark's JSON is not supported: write witness.Public() with WriteTo, or give its values in "
    "the circuit's order as an array of decimal strings";

}  // namespace vcp::zk
