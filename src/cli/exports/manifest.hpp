// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

/// The layout and the manifest of an exported folder; see docs/reference/export-folders.md.
namespace vcp::cli::exports {

inline constexpr const char* kManifestFile = "manifest.json";
inline constexpr const char* kUnfinishedFile = "export.unfinished";
inline constexpr const char* kGitAttributesFile = ".gitattributes";
inline constexpr std::array kDocumentFiles{"README.md", "index.csv", "ro-crate-metadata.json"};
inline constexpr std::size_t kIndexDocument = 1;

inline constexpr std::size_t kMaxEntries = 1'000'000;
inline constexpr std::size_t kMaxNamePartBytes = 100;
inline constexpr std::uint64_t kMaxManifestBytes = std::uint64_t{256} << 20;
inline constexpr std::uint64_t kMaxDocumentBytes = std::uint64_t{1} << 30;

struct Entry {
  std::string task_id;
  std::string name;
  Digest sha256;                              ///< the hash of the receipt's file
  std::optional<std::size_t> continues = {};  ///< the position of the previous segment's entry
};

struct RowWithoutResult {
  std::string task_id;
  std::string name;
  std::string status;
};

struct Manifest {
  std::array<Digest, kDocumentFiles.size()> documents = {};
  std::vector<Entry> tasks = {};
  std::vector<RowWithoutResult> without_result = {};
};

/// Parses and validates a manifest. Its ids and names are then safe in paths and on a terminal.
[[nodiscard]] Result<Manifest> parse_manifest(std::string_view text);

[[nodiscard]] std::string render_manifest(const Manifest& manifest);

/// Returns whether the text is a task's id in its canonical form.
[[nodiscard]] bool is_task_id(const std::string& text);

/// Returns whether a part of a name may have this character.
[[nodiscard]] bool is_name_character(char c);

[[nodiscard]] inline std::string receipt_path(const std::string& task_id) {
  return "receipts/" + task_id + ".json";
}

[[nodiscard]] inline std::string content_path(const Digest& hash) {
  return "content/" + hash.hex();
}

[[nodiscard]] inline std::string output_path(const std::string& name) {
  return "results/" + name + ".stdout";
}

[[nodiscard]] inline std::string result_path(const std::string& name, const std::string& file) {
  return "results/" + name + "/" + file;
}

}  // namespace vcp::cli::exports
