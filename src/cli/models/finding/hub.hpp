// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

/// Gets models with Hugging Face's client `hf`, so that the user's cache, token and mirror apply.
namespace vcp::cli {

/// The paths of a model's files, with their sizes where those are known.
using FileSizes = std::map<std::string, std::optional<std::uint64_t>>;

/// Returns whether `text` has the form of a name on huggingface.co, [OWNER/]NAME[@REVISION].
[[nodiscard]] bool is_hub_name(std::string_view text);

/// Returns whether `hf` is from before version 1.0, which transformers 4 still demands.
[[nodiscard]] bool has_old_hub_client();

/// Downloads the files that match the patterns, and returns the folder of their revision. If the
/// hub is out of reach, the folder may hold only some of them.
[[nodiscard]] Result<std::filesystem::path> download_model(
    const std::string& name, const std::vector<std::string>& patterns);

/// Returns the commit whose files a folder in the client's cache holds, or "" for any other folder.
[[nodiscard]] std::string cached_commit(const std::filesystem::path& folder);

/// Returns the name of a model at the revision in `folder`, which cannot move meanwhile.
[[nodiscard]] std::string pinned_name(const std::string& name, const std::filesystem::path& folder);

/// Returns all files of the revision in a cached folder, or nullopt if the hub never listed them.
[[nodiscard]] std::optional<FileSizes> list_revision(const std::string& name,
                                                     const std::filesystem::path& folder);

/// Fails with `corrupt` if `file` is in the client's cache and `content` is not what was published.
[[nodiscard]] Result<> check_download(const std::filesystem::path& file, const Digest& content);

}  // namespace vcp::cli
