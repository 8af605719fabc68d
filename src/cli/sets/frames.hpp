// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// The input and the output of a task with many items. Each item is a frame: a line with a JSON
/// object, followed by as many bytes as its member `bytes` says.
namespace vcp::cli {

/// The result of one item. The views point into the task's output.
struct ResultFrame {
  std::string_view header = {};  ///< JSON, with details such as counts of tokens
  std::string_view content = {};
  std::string error = {};  ///< empty unless the item has failed
  std::string warning = {};
};

/// Appends an item. `options` are further members of its header, each with a comma before it.
void append_frame(std::string& input, std::string_view content, std::string_view options = {});

/// Splits an untrusted output. Fails with `malformed` unless it is exactly `count` frames.
[[nodiscard]] Result<std::vector<ResultFrame>> read_frames(std::string_view output,
                                                           std::size_t count);

}  // namespace vcp::cli
