// SPDX-License-Identifier: Apache-2.0
#include "comparisons.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "intervals.hpp"
#include "limits.hpp"
#include "method.hpp"
#include "vcp/base/file_list.hpp"

namespace vcp::log {
namespace {

Comparison matches_if(bool same) { return same ? Comparison::matches : Comparison::differs; }

Comparison equals(const Subject& subject) {
  return matches_if(subject.value() == subject.receipt[subject.name]);
}

Comparison equals_or_both_none(Member value, Member own) {
  return matches_if(value.is_null() ? !own.exists() : value == own);
}

/// Applies a rule, unless the receipt omits the member because the call is private.
template <auto Compare>
Comparison unless_private(const Subject& subject) {
  const bool hidden =
      subject.receipt["commitment"].exists() && !subject.receipt[subject.name].exists();
  return hidden ? Comparison::impossible : Compare(subject);
}

bool is_whole_run(const Subject& subject) {
  return subject.given["segments"].is_true() && subject.receipt["clock_ns"].exists();
}

/// Applies a rule to the first segment if the request describes a whole run.
template <auto Compare>
Comparison at_start(const Subject& subject) {
  if (!is_whole_run(subject)) return Compare(subject);
  if (!subject.run->first) return Comparison::impossible;
  Subject start = subject;
  start.receipt = subject.run->first->root();
  return Compare(start);
}

/// Parses a list of files and sorts it by path. Returns nullopt if it is malformed.
std::optional<std::vector<ListedFile>> read_file_list(Member list) {
  if (!list.is(json::Kind::array)) return std::nullopt;
  std::vector<ListedFile> files;
  for (const Member& file : list.elements()) {
    std::optional<std::string> path = file["path"].text();
    const std::optional<Digest> hash = Digest::parse(file["sha256"].text().value_or(""));
    const std::int64_t size = file["size"].integer().value_or(-1);
    if (!path || !hash || size < 0) return std::nullopt;
    files.push_back(
        {.path = std::move(*path), .size = static_cast<std::uint64_t>(size), .sha256 = *hash});
  }
  std::ranges::sort(files, {}, &ListedFile::path);
  return files;
}

/// Removes the white space outside the strings of a JSON text.
std::string compact_arguments(std::string_view text) {
  std::string out;
  bool in_string = false;
  bool escaped = false;
  for (const char c : text) {
    if (in_string || !std::string_view(" \t\r\n").contains(c)) out += c;
    if (c == '"' && !escaped) in_string = !in_string;
    escaped = in_string && !escaped && c == '\\';
  }
  return out.empty() ? "[]" : out;
}

// --- The request

Comparison names_task(const Subject& subject) {
  if (!is_whole_run(subject)) return equals(subject);
  const std::vector<std::string>& ids = subject.run->task_ids;
  if (std::ranges::find(ids, subject.value().text()) != ids.end()) return Comparison::matches;
  return subject.run->first ? Comparison::differs : Comparison::impossible;
}

Comparison names_function(const Subject& subject) {
  if (subject.value().is_text("")) return matches_if(subject.receipt["function"].is_null());
  return equals(subject);
}

Comparison has_arguments(const Subject& subject) {
  const std::optional<std::string> given = subject.value().text();
  const std::optional<std::string> own = subject.receipt["args"].text();
  return matches_if(given && own && compact_arguments(*given) == compact_arguments(*own));
}

Comparison lists_files(const Subject& subject) {
  const auto files = read_file_list(subject.value());
  if (!files) return Comparison::differs;
  const Member own = subject.receipt[subject.name];
  if (!own.exists()) return matches_if(files->empty());
  std::uint64_t size = 0;
  for (const ListedFile& file : *files) size += file.size;
  return matches_if(own["sha256"].is_text(sha256(to_json(*files)).to_string()) &&
                    own["size"].source() == std::to_string(size));
}

Comparison has_limits(const Subject& subject) {
  return compare_limits(subject.value(), subject.receipt);
}

Comparison has_seed(const Subject& subject) {
  const Member own = subject.receipt["seed"];
  if (subject.value().is_null()) {
    // The default seed of a run is derived from the id of its set, which no receipt has.
    if (subject.given["segments"].is_true()) return Comparison::impossible;
    if (subject.given["reuse"].is_true() && own.integer() == 0) return Comparison::matches;
  }
  return equals_or_both_none(subject.value(), own);
}

Comparison has_verification(const Subject& subject) {
  return matches_if(is_verified_as_asked(subject.value(), subject.receipt));
}

Comparison has_commitment(const Subject& subject) {
  return equals_or_both_none(subject.value(), subject.receipt["commitment"]);
}

Comparison allows_reuse(const Subject& subject) {
  return matches_if(subject.value().is_true() || !subject.receipt["reused"].exists());
}

Comparison has_segments(const Subject& subject) {
  return matches_if(subject.value().is_true() == subject.receipt["clock_ns"].exists());
}

Comparison asks_for_checkpoints(const Subject& subject) {
  return matches_if(subject.value().is_true() == has_checkpoints(subject.receipt));
}

Comparison has_interval(const Subject& subject) {
  return matches_if(has_interval_for(subject.value(), subject.receipt));
}

Comparison has_success_codes(const Subject& subject) {
  return matches_if(read_success_codes(subject.value()) ==
                    read_success_codes(subject.receipt["success_codes"]));
}

Comparison has_running_clock(const Subject& subject) {
  return matches_if(subject.value().is_true() == subject.receipt["running_clock"].exists());
}

Comparison names_sources(const Subject& subject) {
  const Member tasks = subject.value();
  const Member own = subject.receipt["sources"];
  if (!own.exists()) return tasks.is_null() ? Comparison::matches : Comparison::impossible;
  if (!tasks.is(json::Kind::array)) return Comparison::differs;
  std::set<std::optional<std::string>> named;
  for (const Member& link : own.elements()) named.insert(link["task_id"].text());
  const auto is_named = [&named](const Member& task) { return named.contains(task.text()); };
  if (std::ranges::all_of(tasks.elements(), is_named)) return Comparison::matches;
  const bool omits = subject.receipt["sources_omitted"].integer() > 0;
  return omits ? Comparison::impossible : Comparison::differs;
}

// --- The result

Comparison is_receipt_id(const Subject& subject) {
  return matches_if(subject.value().is_text(subject.receipt_id.to_string()));
}

Comparison is_output(const Subject& subject) {
  return matches_if(subject.value() == subject.receipt["output"]);
}

Comparison is_gas_used(const Subject& subject) {
  return matches_if(is_same_count(subject.value(), subject.receipt["gas_used"]));
}

Comparison are_listed(const Subject& subject) {
  const auto listed = read_file_list(subject.given["output_files"]);
  if (!listed) return Comparison::impossible;
  const auto read = read_file_list(subject.value());
  if (!read) return Comparison::differs;
  std::set<std::string_view> paths;
  for (const ListedFile& file : *read) {
    const auto entry = std::ranges::lower_bound(*listed, file.path, {}, &ListedFile::path);
    if (entry == listed->end() || *entry != file) return Comparison::differs;
    paths.insert(file.path);
  }
  return paths.size() == listed->size() ? Comparison::matches : Comparison::impossible;
}

Comparison are_parts(const Subject& subject) {
  const std::vector<Member> parts = subject.value().elements();
  if (subject.receipt["size"].integer() == 1) return matches_if(parts.empty());
  const auto ranks = accepted_answers(subject.receipt);
  if (parts.size() != ranks.size()) return Comparison::differs;
  auto part = parts.begin();
  for (const auto& [rank, answers] : ranks) {
    const Member hash = answers.front()["output_sha256"];
    const Member text = (*part)["output_text"];
    if ((*part)["output"]["sha256"] != hash || (text.exists() && text["sha256"] != hash)) {
      return Comparison::differs;
    }
    ++part;
  }
  return Comparison::matches;
}

Comparison is_proof_id(const Subject& subject) {
  return equals_or_both_none(subject.value(), subject.receipt["verification"]["proof_id"]);
}

Comparison are_answers(const Subject& subject) {
  const auto agree = [](const Member& shown, const Member& own) {
    return std::ranges::all_of(shown.names(), [&](const std::string& name) {
      return !own[name].exists() || is_same_count(own[name], shown[name]);
    });
  };
  return matches_if(
      std::ranges::equal(subject.value().elements(), subject.receipt["answers"].elements(), agree));
}

constexpr Rule kRequestRules[] = {
    {.name = "task_id", .compare = names_task},
    {.name = "task_type", .compare = equals, .expected = false},
    {.name = "owner", .compare = equals, .expected = false},
    {.name = "module_id", .compare = equals},
    {.name = "argv", .compare = equals},
    {.name = "env", .compare = equals},
    {.name = "size", .compare = equals},
    {.name = "function", .compare = names_function},
    {.name = "args", .compare = unless_private<has_arguments>},
    {.name = "input", .compare = unless_private<equals>},
    {.name = "files", .compare = at_start<lists_files>},
    {.name = "limits", .compare = has_limits},
    {.name = "seed", .compare = at_start<has_seed>},
    {.name = "verification", .compare = has_verification},
    {.name = "commitment", .compare = has_commitment, .expected = false},
    {.name = "reuse", .compare = allows_reuse, .expected = false},
    {.name = "segments", .compare = has_segments, .expected = false},
    {.name = "checkpoints", .compare = asks_for_checkpoints, .expected = false},
    {.name = "checkpoint_gas", .compare = has_interval, .expected = false},
    {.name = "success_codes", .compare = has_success_codes, .expected = false},
    {.name = "running_clock", .compare = has_running_clock, .expected = false},
    {.name = "sources", .compare = at_start<names_sources>, .expected = false},
};

constexpr Rule kResultRules[] = {
    {.name = "receipt_id", .compare = is_receipt_id, .expected = false},
    {.name = "output", .compare = is_output},
    {.name = "output_text", .compare = is_output, .expected = false},
    {.name = "exit_code", .compare = equals},
    {.name = "gas_used", .compare = unless_private<is_gas_used>, .expected = false},
    {.name = "output_files", .compare = lists_files},
    {.name = "file_contents", .compare = are_listed},
    {.name = "parts", .compare = are_parts, .expected = false},
    {.name = "proof_id", .compare = is_proof_id, .expected = false},
    {.name = "answers", .compare = are_answers, .expected = false},
};

}  // namespace

std::span<const Rule> request_rules() { return kRequestRules; }
std::span<const Rule> result_rules() { return kResultRules; }

}  // namespace vcp::log
