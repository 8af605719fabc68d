// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>

namespace vcp::wasm {

/// A resource that can be limited by `ulimit` or by a `Limit…=` line in a systemd unit.
enum class Resource : std::uint8_t {
  address_space,
  data,
  stack,
  file_size,
  open_files,
  processes,
  processor_time,
};

/// Returns this process's soft limit (in bytes, seconds or as a count), or nullopt if unlimited.
[[nodiscard]] std::optional<std::uint64_t> limit_on(Resource resource);

/// Describes the limits that are set on `resources`, as a suffix for a message: "; the limit on
/// open files is 16 (ulimit -n, LimitNOFILE=)". Returns an empty string if none is set.
[[nodiscard]] std::string describe_limits(std::initializer_list<Resource> resources);

/// If the message quotes a system error that a limit can cause, such as "Too many open files",
/// appends the description of that limit.
[[nodiscard]] std::string with_limit_hint(std::string message);

/// Returns how many more bytes this process may map, or nullopt if neither its address space nor
/// its data segment is limited.
[[nodiscard]] std::optional<std::uint64_t> spare_memory_bytes();

}  // namespace vcp::wasm
