// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/file_list.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"
#include "vcp/model/run.hpp"

/// Reads which content and which other tasks a receipt names. The receipt may be a stranger's.
namespace vcp::cli::exports {

using model::HashedContent;

inline constexpr std::uint64_t kMaxListBytes = std::uint64_t{64} << 20;
inline constexpr std::uint64_t kMaxContentBytes = std::uint64_t{1} << 40;

struct Link {
  std::string task_id;
  std::optional<Digest> receipt_id;  ///< unset if the task did not complete
};

/// The statements of a receipt. None of them has been verified with a key.
struct Claims {
  std::string receipt;  ///< in canonical form
  Digest receipt_id;
  std::string task_id;
  std::string completed_at;
  log::Assurance level = log::Assurance::unknown;

  HashedContent output;
  std::optional<HashedContent> output_files;

  bool is_replayable = false;  ///< If false, the next three members are empty.
  Digest module_id;
  HashedContent input;
  std::optional<HashedContent> files;

  std::vector<Link> sources;
  bool omits_sources = false;
  std::optional<Link> previous;
  bool begins_run = true;   ///< whether the task is a first segment, or no segment
  bool wants_next = false;  ///< whether the task is a segment that asked for another one
};

/// Parses a receipt with its evidence, and checks that the receipt agrees with itself.
[[nodiscard]] Result<Claims> parse_claims(std::string_view evidence);

/// Parses a list of files, which must be canonical and have valid, ascending paths.
[[nodiscard]] Result<std::vector<ListedFile>> parse_file_list(std::string_view text);

}  // namespace vcp::cli::exports
