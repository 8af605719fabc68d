// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "vcp/base/kept_log.hpp"
#include "vcp/model/protocol/report.hpp"

/// Converts between a KeptLog and the text and LogCut that reports and records hold.
namespace vcp::protocol {

[[nodiscard]] inline LogCut cut_of(const KeptLog& log) {
  return {.offset = static_cast<std::uint32_t>(log.cut_at),
          .omitted_bytes = std::min(log.omitted, kMaxCount)};
}

/// Combines a text with its optional LogCut.
[[nodiscard]] KeptLog kept_log(std::string text, const auto& cut) {
  if (!cut || cut->omitted_bytes == 0) return {.text = std::move(text)};
  const std::size_t cut_at = std::min<std::size_t>(cut->offset, text.size());
  return {.text = std::move(text), .cut_at = cut_at, .omitted = cut->omitted_bytes};
}

/// Replaces the log of a Report or a model::TaskResult.
void assign_log(auto& run, KeptLog log) {
  run.log_truncated = log.omitted > 0;
  run.log_cut.reset();
  if (run.log_truncated) run.log_cut = cut_of(log);
  run.log = std::move(log.text);
}

}  // namespace vcp::protocol
