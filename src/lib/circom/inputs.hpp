// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::circom {

/// An input signal and its values. Array elements are in index order.
struct InputSignal {
  std::string name;     ///< circom's name for it; "bus.member" for a member of a bus
  std::string pointer;  ///< its JSON pointer
  std::vector<zk::Fr> values;
};

/// A callback that receives each signal. Returning an error stops the reading.
using SignalSink = std::function<Result<>(const InputSignal&)>;

/// Returns an upper bound on the memory that read_inputs uses, without parsing the JSON.
[[nodiscard]] std::uint64_t max_parse_bytes(std::string_view json);

/// Reads a JSON object of signals the way snarkjs and circom's runner do. A value is a decimal or
/// 0x string, an integer or a boolean; it may be negative and is reduced modulo r. Arrays are
/// flattened, and an object is a bus. Integers beyond ±2^53 must be strings, because JavaScript
/// would round them. Fails with `unavailable` if a stop is requested.
[[nodiscard]] Result<> read_inputs(std::string_view json, const SignalSink& sink,
                                   const std::stop_token& stop = {});

}  // namespace vcp::circom
