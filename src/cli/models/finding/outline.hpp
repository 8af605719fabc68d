// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace vcp::cli {

/// Returns a file of weights without its numbers: the header of safetensors, or an ONNX model
/// without the data of its larger tensors. Of a damaged file, it returns the start, from which the
/// program can tell what is wrong. Returns nullopt for other kinds of file, or above `max_bytes`.
[[nodiscard]] std::optional<std::string> outline_of(std::string_view path, std::string_view content,
                                                    std::size_t max_bytes);

}  // namespace vcp::cli
