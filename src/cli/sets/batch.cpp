// SPDX-License-Identifier: Apache-2.0
#include "batch.hpp"

#include <algorithm>
#include <string_view>

#include "tasks/advice.hpp"
#include "tasks/task_log.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::cli {

namespace {

/// Its value is FIRST/COUNT/TOTAL. Lists are joined by slashes, which no file's name contains.
constexpr std::string_view kBatchParameter = "vcp.batch";
constexpr std::string_view kUnreadParameter = "vcp.unread";

/// Names are spread over parameters such as `vcp.names.10.file`, which sort in their order.
constexpr std::string_view kNamesParameter = "vcp.names.";
constexpr int kFirstNamesPart = 10;
constexpr std::size_t kMaxParameterBytes = 4096;

/// Limits the work that a task's parameters can ask for.
constexpr std::uint64_t kMaxItemsOfTask = 100'000;

std::vector<std::string> split_at_slashes(std::string_view text) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('/'), text.size());
    parts.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

/// Returns no numbers if any part is something else.
std::vector<std::uint64_t> numbers_between_slashes(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  for (const std::string& part : split_at_slashes(text)) {
    const auto number = parse_number(part);
    if (!number) return {};
    numbers.push_back(*number);
  }
  return numbers;
}

std::string joined_by_slashes(const auto& numbers) {
  std::string text;
  for (const std::uint64_t number : numbers) {
    text.append(text.empty() ? "" : "/").append(std::to_string(number));
  }
  return text;
}

}  // namespace

Members<std::string> batch_parameters(const ItemBatch& batch) {
  Members<std::string> parameters;
  parameters.emplace_back(kBatchParameter,
                          joined_by_slashes(std::vector{batch.first, batch.count, batch.total}));
  if (!batch.unread.empty()) {
    parameters.emplace_back(kUnreadParameter, joined_by_slashes(batch.unread));
  }
  int part = kFirstNamesPart;
  for (const std::string& name : batch.names) {
    std::string& last = parameters.back().second;
    if (part > kFirstNamesPart && last.size() + name.size() < kMaxParameterBytes) {
      last.append("/").append(name);
    } else {
      const std::string key = std::string(kNamesParameter) + std::to_string(part++);
      parameters.emplace_back(key + "." + batch.kind, name);
    }
  }
  return parameters;
}

std::optional<ItemBatch> batch_of(const TaskInfo& task) {
  ItemBatch batch;
  for (const auto& [key, value] : task.parameters) {
    if (key == kBatchParameter) {
      const std::vector<std::uint64_t> numbers = numbers_between_slashes(value);
      if (numbers.size() != 3) return std::nullopt;
      batch.first = numbers[0];
      batch.count = numbers[1];
      batch.total = numbers[2];
    } else if (key == kUnreadParameter) {
      const std::vector<std::uint64_t> numbers = numbers_between_slashes(value);
      batch.unread.insert(numbers.begin(), numbers.end());
    } else if (key.starts_with(kNamesParameter)) {
      batch.kind = key.substr(key.rfind('.') + 1);
      const std::vector<std::string> names = split_at_slashes(value);
      batch.names.insert(batch.names.end(), names.begin(), names.end());
    }
  }
  const bool fits = batch.count > 0 && batch.count <= std::min(kMaxItemsOfTask, batch.total) &&
                    batch.first <= batch.total - batch.count &&
                    (batch.names.empty() || batch.names.size() == batch.count) &&
                    (batch.unread.empty() || *batch.unread.rbegin() < batch.count);
  if (!fits) return std::nullopt;
  return batch;
}

bool needs_splitting(const TaskInfo& task, const ItemBatch& batch) {
  // The program reports a bad item in its frame, so its own exit code usually blames the model.
  const bool blames_items = failed_with(task, FailureCause::memory_limit) ||
                            reports_unreadable_batch(last_log_line(task));
  const bool blames_model = task.failure.reason == "exit_code" && !blames_items;
  return task.status == "failed" && batch.count > 1 && !blames_model;
}

std::string split_batch_tag(const TaskInfo& task) {
  return "vcp.items_of=" + task.set_id + "/" + std::to_string(task.set_index);
}

}  // namespace vcp::cli
