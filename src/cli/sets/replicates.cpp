// SPDX-License-Identifier: Apache-2.0
#include "replicates.hpp"

#include <functional>
#include <string_view>

#include "base/output/warning.hpp"

namespace vcp::cli {

namespace {

/// This bounds the memory. It hides no replicates of `count`, because those follow each other.
constexpr std::size_t kMaxOpenCombinations = 10'000;

/// Hashes a result without the names of its files, which often have the number of the run.
std::size_t hash_result(const TaskResultInfo& result, std::string_view output) {
  const std::hash<std::string_view> hash;
  std::string parts = std::to_string(result.exit_code) + ' ' + std::to_string(hash(output));
  for (const TaskFile& file : result.files) parts += file.sha256;
  return hash(parts);
}

}  // namespace

void EqualReplicates::add(const SetItem& item) {
  const TaskInfo& task = item.task;
  if (!is_completed(task) || !task.result || !task.next_segment.empty()) return;
  std::string parameters;
  bool is_replicate = false;
  for (const auto& [name, value] : task.parameters) {
    if (name == "run" || unused_parameters_.contains(name)) {
      is_replicate = true;
    } else {
      parameters.append(name).append(1, '\0').append(value).append(1, '\0');
    }
  }
  if (!is_replicate) return;
  const std::size_t key = std::hash<std::string>()(parameters);
  if (open_.size() == kMaxOpenCombinations && !open_.contains(key)) tally();
  const Combination own{.first_index = task.set_index,
                        .result_hash = hash_result(*task.result, item.output)};
  Combination& combination = open_.try_emplace(key, own).first->second;
  ++combination.replicates;
  combination.differs |= combination.result_hash != own.result_hash;
}

bool EqualReplicates::warn() {
  tally();
  if (equal_ == 0) return false;
  std::string text = "all " + std::to_string(first_equal_.replicates) + " replicates of task " +
                     std::to_string(first_equal_.first_index) + " returned the same result";
  if (replicated_ > 1) {
    text += " (replicates are equal in " + std::to_string(equal_) + " of " +
            std::to_string(replicated_) + " combinations)";
  }
  print_warning(text +
                "; a program that seeds from the time needs --running-clock, and one with a "
                "fixed seed needs another in each task, such as {index}");
  return true;
}

void EqualReplicates::tally() {
  for (const auto& [key, combination] : open_) {
    if (combination.replicates < 2) continue;
    ++replicated_;
    if (combination.differs) continue;
    if (equal_ == 0 || combination.first_index < first_equal_.first_index) {
      first_equal_ = combination;
    }
    ++equal_;
  }
  open_.clear();
}

}  // namespace vcp::cli
