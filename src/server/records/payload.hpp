// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "vcp/base/result.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/content.hpp"

namespace vcp::server {

/// Returns all bytes of a payload, from its record or from the content store. May block on I/O.
[[nodiscard]] inline Result<std::string> read_payload(const model::Payload& payload,
                                                      const store::ContentStore& files) {
  if (payload.content) return files.read(*payload.content);
  return payload.bytes;
}

/// Returns up to `length` bytes of a payload, starting at `offset`.
[[nodiscard]] inline Result<std::string> read_payload(const model::Payload& payload,
                                                      const store::ContentStore& files,
                                                      std::uint64_t offset, std::size_t length) {
  if (payload.content) return files.read(*payload.content, offset, length);
  return payload.bytes.substr(std::min<std::uint64_t>(offset, payload.bytes.size()), length);
}

}  // namespace vcp::server
