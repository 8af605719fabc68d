// SPDX-License-Identifier: Apache-2.0
#include "slurm_jobs.hpp"

#include <algorithm>
#include <initializer_list>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/plain_text.hpp"

namespace vcp::cli {

namespace {

/// Removes and returns the text before the next separator.
std::string_view take_slurm_field(std::string_view& text, char separator) {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return trim<is_white_space>(field);
}

/// An unknown state counts as running, so that its job counts against the limit.
SlurmJob::Stage stage_of_state(std::string_view state) {
  using enum SlurmJob::Stage;
  const auto is_among = [state](std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, state) != names.end();
  };
  if (state == "PENDING" || state.starts_with("REQUEUE") || state.ends_with("_HOLD")) return queued;
  if (is_among({"SUSPENDED", "STOPPED", "SPECIAL_EXIT"})) return suspended;
  if (is_among({"COMPLETING", "STAGE_OUT"})) return ending;
  if (is_among({"COMPLETED", "CANCELLED", "PREEMPTED", "REVOKED"})) return over;
  if (is_among({"FAILED", "OUT_OF_MEMORY", "NODE_FAIL", "BOOT_FAIL", "DEADLINE"})) return failed;
  return state == "TIMEOUT" ? timed_out : running;
}

std::unexpected<Error> unexpected_slurm_output(const std::string& program, std::string_view text) {
  return fail(Code::malformed,
              "cannot understand what " + program + " printed: " + plain_text(text.substr(0, 200)));
}

}  // namespace

Result<std::vector<SlurmJob>> parse_squeue(std::string_view text) {
  std::vector<SlurmJob> jobs;
  while (!text.empty()) {
    const std::string_view line = take_slurm_field(text, '\n');
    if (line.empty()) continue;
    std::string_view rest = line;
    const auto id = parse_number<std::uint32_t>(take_slurm_field(rest, '|'));
    const std::string_view state = take_slurm_field(rest, '|');
    const auto processors = parse_number<std::uint32_t>(take_slurm_field(rest, '|'));
    if (!id || state.empty() || !processors) return unexpected_slurm_output("squeue", line);
    jobs.push_back({.id = *id,
                    .stage = stage_of_state(state),
                    .state = std::string(state),
                    .processors = std::max<std::uint64_t>(*processors, 1),
                    .reason = std::string(rest)});
  }
  return jobs;
}

Result<std::uint64_t> parse_sbatch(std::string_view text) {
  text = trim<is_white_space>(text);
  std::string_view last_line = text.substr(text.rfind('\n') + 1);  // A site may print notices.
  // A site's wrapper may drop --parsable.
  constexpr std::string_view kSentence = "Submitted batch job ";
  const bool is_sentence = last_line.starts_with(kSentence);
  if (is_sentence) last_line.remove_prefix(kSentence.size());
  if (const auto id =
          parse_number<std::uint32_t>(take_slurm_field(last_line, is_sentence ? ' ' : ';')))
    return *id;
  return unexpected_slurm_output("sbatch", text);
}

}  // namespace vcp::cli
