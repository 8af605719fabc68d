// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns whether `text` has the form of a model's name on huggingface.co, OWNER/NAME.
[[nodiscard]] bool is_hub_name(std::string_view text);

/// Downloads those of `files` that a model has, and returns their folder. It runs Hugging Face's
/// client `hf`, so the user's cache, token and mirror apply.
[[nodiscard]] Result<std::filesystem::path> download_model(const std::string& name,
                                                           std::span<const std::string_view> files);

/// Fails with `corrupt` if `file` is in the client's cache and `content` is not what was published.
[[nodiscard]] Result<> check_download(const std::filesystem::path& file, std::string_view content);

}  // namespace vcp::cli
