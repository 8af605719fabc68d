// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "vcp/base/hash.hpp"
#include "vcp/zk/field.hpp"

/// Bindings tie a proof to one run of a task by specifying the value of each public signal.
namespace vcp::server {

/// The binding `any`, which accepts every value.
struct AnySignal {};

/// The binding `literal:<decimal>`, which requires a constant.
struct LiteralSignal {
  zk::Fr value;
};

/// A binding such as `module_sha256.hi`, which requires 16 bytes of a hash, read as a big-endian
/// number. For `task_id`, the hash is the SHA-256 of the id's text form.
struct HalfOfHash {
  enum class Of : std::uint8_t { module, input, output, task };
  Of of = Of::module;
  bool high = true;
};

/// The binding `output[i]`, which requires element i of the output. The output must be a JSON
/// array, and the element an integer from 0 to r - 1.
struct OutputElement {
  std::size_t index = 0;
};

using Binding = std::variant<AnySignal, LiteralSignal, HalfOfHash, OutputElement>;

/// Parses an entry of `bind`. Returns nothing if it is malformed.
[[nodiscard]] std::optional<Binding> parse_binding(std::string_view entry);

/// A run to which a proof can be bound.
struct BoundRun {
  Digest module;
  Digest input;
  Digest task;  ///< SHA-256 of the task id's text form
  std::string_view output;
};

/// Describes the first signal that does not have the value required by `bind`, or returns nothing
/// if all match. `output[i]` never matches an output larger than 4 MiB.
[[nodiscard]] std::optional<std::string> find_unbound(std::span<const std::string> bind,
                                                      std::span<const zk::Fr> signals,
                                                      const BoundRun& run);

}  // namespace vcp::server
