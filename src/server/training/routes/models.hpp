// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "rest/state.hpp"
#include "vcp/fl/incoming.hpp"

namespace vcp::rest {

inline constexpr std::string_view kSafetensors = "application/vnd.safetensors";

/// A model or update that has been validated and written to disk.
struct ReceivedModel {
  server::Contents::Pin pin;
  std::uint64_t size;
  fl::Layout layout;

  [[nodiscard]] server::StoredFile file() const { return {.digest = pin.digest(), .size = size}; }
};

/// Validates the body while streaming it to disk.
[[nodiscard]] Async<Result<ReceivedModel>> receive_model(State& api, http::Exchange& exchange,
                                                         const std::string& owner,
                                                         fl::IncomingModel incoming,
                                                         std::uint64_t max_bytes);

}  // namespace vcp::rest
