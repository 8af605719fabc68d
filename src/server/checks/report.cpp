// SPDX-License-Identifier: Apache-2.0
#include "report.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

namespace vcp::server {
namespace {

constexpr double kSignificance = 0.05;

/// Formats a count such as "50,000".
std::string grouped(std::uint32_t count) {
  std::string text = std::to_string(count);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, ",");
  return text;
}

std::string with_verb(std::uint32_t count, std::string_view one, std::string_view several) {
  return grouped(count).append(" ").append(count == 1 ? one : several);
}

/// Formats a share as a percentage with two significant digits, rounded up.
std::string percent_at_most(std::uint32_t part, std::uint32_t whole) {
  const double percent = 100.0 * part / whole;
  const double scale = std::pow(10, std::max(0.0, 1 - std::floor(std::log10(percent))));
  std::array<char, 32> text{};
  const auto written = std::to_chars(text.data(), text.data() + text.size(),
                                     std::ceil(percent * scale) / scale, std::chars_format::fixed);
  return std::string(text.data(), written.ptr) + " %";
}

std::string summary_of_one_result(const Check& check) {
  const CheckCounts& counts = check.counts;
  if (counts.known_wrong > 0) return "The result is wrong, as an earlier run has shown.";
  if (counts.known_right > 0) return "The result is right, as an earlier run or a proof has shown.";
  if (counts.wrong > 0) return "The result is wrong.";
  if (counts.right > 0) return "The result is right.";
  if (counts.not_compared > 0) return "The result could not be compared, and nobody is blamed.";
  return check.status == CheckStatus::running ? "The check is running."
                                              : "The check was cancelled.";
}

/// Describes the rows that this check has run.
std::string summary_of_runs(const Check& check) {
  const CheckCounts& counts = check.counts;
  const std::string run = grouped(counts.done()) + " of " + with_verb(counts.drawn, "row", "rows");
  std::string text;
  if (check.status == CheckStatus::running) text = "The coordinator has run " + run + " so far. ";
  if (check.status == CheckStatus::cancelled) text = "The check was cancelled after " + run + ". ";
  if (counts.wrong > 0) {
    text += grouped(counts.wrong) + " of " + grouped(counts.done()) + " checked " +
            (counts.done() == 1 ? "row " : "rows ") + (counts.wrong == 1 ? "is" : "are") +
            " wrong. ";
  } else if (const auto most = max_wrong_of(check)) {
    text += grouped(counts.right) + " of " + grouped(counts.rows) + " rows " +
            (counts.right == 1 ? "is" : "are") + " right, so with 95 % confidence fewer than " +
            percent_at_most(*most + 1, counts.rows) + " are wrong. ";
  } else if (counts.right == counts.rows && counts.not_completed == 0) {
    text += counts.rows == 1 ? "The row is right. "
                             : "All " + grouped(counts.rows) + " rows are right. ";
  } else if (counts.right > 0) {
    text += with_verb(counts.right, "row is", "rows are") + " right. ";
  }
  if (counts.not_compared > 0) {
    text += with_verb(counts.not_compared, "row", "rows") +
            " could not be compared, for which nobody is blamed. ";
  }
  return text;
}

}  // namespace

std::span<const std::string_view> names_of(CheckVerdict) {
  static constexpr std::array<std::string_view, 3> kNames{"right", "wrong", "unfinished"};
  return kNames;
}

std::optional<CheckVerdict> verdict_of(const Check& check) {
  const CheckCounts& counts = check.counts;
  if (check.status == CheckStatus::running) return std::nullopt;
  if (counts.wrong + counts.known_wrong > 0) return CheckVerdict::wrong;
  const bool is_whole = counts.right == counts.drawn && counts.not_ended == 0;
  return is_whole ? CheckVerdict::right : CheckVerdict::unfinished;
}

std::uint32_t most_wrong_rows(std::uint32_t rows, std::uint32_t sample) {
  double chance_of_none = 1;
  for (std::uint32_t wrong = 0; wrong + sample < rows; ++wrong) {
    // One more wrong row is missed if it is among the rows that the sample leaves out.
    chance_of_none *= static_cast<double>(rows - wrong - sample) / (rows - wrong);
    if (chance_of_none <= kSignificance) return wrong;
  }
  return rows - sample;
}

std::optional<std::uint32_t> max_wrong_of(const Check& check) {
  const CheckCounts& counts = check.counts;
  if (verdict_of(check) != CheckVerdict::right || counts.drawn == counts.unknown()) {
    return std::nullopt;
  }
  return most_wrong_rows(counts.unknown(), counts.drawn);
}

std::string summary_of(const Check& check) {
  const CheckCounts& counts = check.counts;
  std::string text =
      check.stage.is_set ? summary_of_runs(check) : summary_of_one_result(check) + ' ';
  if (check.stage.is_set && counts.known_wrong > 0) {
    text += "Earlier runs have shown that " + with_verb(counts.known_wrong, "row is", "rows are") +
            " wrong. ";
  }
  if (check.stage.is_set && counts.known_right > 0) {
    text += "Earlier runs or proofs have shown that " +
            with_verb(counts.known_right, "row is", "rows are") + " right. ";
  }
  if (check.options.indexes || check.options.node) text += "Only the chosen rows count here. ";
  if (counts.not_ended > 0) {
    text += with_verb(counts.not_ended, "further row has", "further rows have") +
            " not ended yet, so check again later. ";
  }
  if (const std::uint32_t failed = counts.not_completed - counts.not_ended; failed > 0) {
    text += with_verb(failed, "failed or cancelled row was", "failed or cancelled rows were") +
            " not checked; if you doubt a failure, retry it. ";
  }
  if (!check.sources.empty()) text += "The files from earlier stages were taken as given. ";
  text.pop_back();
  return text;
}

}  // namespace vcp::server
