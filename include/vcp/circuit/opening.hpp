// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/circuit/call.hpp"
#include "vcp/zk/field.hpp"

// A commitment is opened by its salt and the private arguments. docs/circuits.md has the uses.

namespace vcp::circuit {

/// Draws a salt. `random` must be unpredictable.
[[nodiscard]] zk::Fr random_salt(Random& random);

/// Reads a number below r, in decimal or in hexadecimal after 0x. Larger numbers are not reduced.
/// The message of the `invalid` error begins with "must", and never quotes the text.
[[nodiscard]] Result<zk::Fr> read_field_element(std::string_view text);

/// Reads a salt that somebody chose, like read_field_element(). Also refuses numbers below 2^96,
/// which could be guessed together with the arguments that they should hide.
[[nodiscard]] Result<zk::Fr> read_salt(std::string_view text);

/// Returns the index of the commitment among the public signals; nothing if no argument is private.
[[nodiscard]] std::optional<std::size_t> commitment_signal(const ProvedFunction& function);

}  // namespace vcp::circuit
