// SPDX-License-Identifier: Apache-2.0
#include "item_set.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <system_error>
#include <utility>
#include <vector>

#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "models/finding/layout.hpp"
#include "sets/batch.hpp"
#include "sets/creation.hpp"
#include "sets/frames.hpp"
#include "sets/items.hpp"
#include "sets/set_waiting.hpp"
#include "sweep/sweep.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxCountedNodes = 100;
constexpr std::uint64_t kMaxFrameOverhead = 64;  ///< beyond item_size()

/// Returns a name in a form that a parameter can have. Escapes could make it too long for that.
std::string as_item_name(const std::string& name) {
  constexpr std::size_t kMaxNameBytes = 255;
  std::string plain = plain_text(name);
  plain.resize(std::min(plain.size(), kMaxNameBytes));
  while (!is_utf8(plain)) plain.pop_back();
  return plain;
}

}  // namespace

Result<std::string> ItemSet::submit_singly(bool has_placeholders) {
  // Only a batch can hold the place of an item that cannot be sent.
  if (mark_unsendable(0) && items_.list.size() > 1 && model_.can_batch && !has_placeholders) {
    return submit_batches(1);
  }
  std::vector<Span> spans;
  for (std::size_t i = 0; i < items_.list.size(); ++i) spans.push_back({.first = i, .count = 1});
  return submit_spans(model_.task, spans, has_placeholders ? Form::filled_in : Form::single);
}

Result<std::string> ItemSet::submit_batches(std::optional<std::uint32_t> per_task) {
  const ModelLayout& layout = model_layout();
  const std::uint64_t most =
      std::min<std::uint64_t>(per_task ? *per_task : default_per_task(), layout.max_batch_items);
  std::vector<Span> spans;
  mark_unsendable(kMaxFrameOverhead);
  const std::uint64_t room =
      std::min(layout.max_batch_bytes, model_.max_blob_bytes - most * kMaxFrameOverhead);
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < items_.list.size(); ++i) {
    const std::uint64_t size = item_size(items_, items_.list[i]);
    if (spans.empty() || spans.back().count == most || bytes + size > room) {
      spans.push_back({.first = i});
      bytes = 0;
    }
    ++spans.back().count;
    bytes += size;
  }
  return submit_spans(model_.task, spans, Form::batch);
}

Result<SetInfo> ItemSet::wait_for_batches(const std::string& set, const std::string& way_back) {
  VCP_TRY_ASSIGN(SetInfo ended, wait_for_set_end(session_, set, way_back));
  if (ended.failed == 0 || !ended.given_up.empty()) return ended;
  std::vector<std::string> further;
  VCP_TRY(for_each_task(session_, set, "failed", [&](const TaskInfo& task) -> Result<> {
    const std::optional<ItemBatch> batch = batch_of(task);
    if (!batch || batch->total != items_.list.size() || !needs_splitting(task, *batch)) return {};
    const std::string name = name_of({.first = batch->first, .count = batch->count});
    std::cerr << "vcp: the task of " << plain_text(name + " " + outcome_of(task))
              << "; they run again singly\n";
    Submission pattern = model_.task;
    if (pattern.tags.size() >= model_layout().max_tags) {
      print_warning("their tasks lack the tag " + plain_text(pattern.tags.back()) +
                    ", because one of the " + std::to_string(model_layout().max_tags) +
                    " tags must link them to their batch; use fewer tags to keep all");
      pattern.tags.pop_back();
    }
    pattern.tags.push_back(split_batch_tag(task));
    std::vector<Span> spans;
    for (std::size_t i = 0; i < batch->count; ++i) {
      spans.push_back({.first = batch->first + i, .count = 1});
    }
    VCP_TRY_ASSIGN(further.emplace_back(), submit_spans(pattern, spans, Form::batch));
    return {};
  }));
  for (const std::string& singles : further) {
    VCP_TRY(wait_for_set_end(session_, singles, way_back));
  }
  return ended;
}

/// Gives an error to each item that cannot be read or uploaded, and returns whether any has one.
bool ItemSet::mark_unsendable(std::uint64_t overhead) {
  bool has_errors = false;
  for (ModelItem& item : items_.list) {
    const Result<> fits = check_blob_size(model_, "it", item_size(items_, item) + overhead);
    if (!fits) item.error = fits.error().message;
    if (!item.path.empty() && ::access(item.path.c_str(), R_OK) != 0) {
      item.error = std::generic_category().message(errno);
      item.error.insert(0, item.path + ": ");
    }
    has_errors |= !item.error.empty();
  }
  return has_errors;
}

/// Follows the plan, unless that would leave nodes idle.
std::size_t ItemSet::default_per_task() {
  const auto nodes = session_.list("/nodes?status=online", kMaxCountedNodes);
  const std::size_t shares = nodes ? std::max<std::size_t>(nodes->size(), 1) : 1;
  return std::min<std::size_t>(model_.plan.per_task, (items_.list.size() + shares - 1) / shares);
}

Result<std::string> ItemSet::submit_spans(const Submission& pattern, const std::vector<Span>& spans,
                                          Form form) {
  const ModelLayout& layout = model_layout();
  const std::vector<SentFile> files = sent_blobs(model_.blobs);
  const auto body_of = [&](const std::string& set, std::uint32_t index) -> Result<std::string> {
    Submission task = pattern;
    task.set_id = set;
    task.set_index = index;
    std::string bytes;
    const bool is_unread = !items_.list[spans[index].first].error.empty() && spans.size() > 1;
    if (form == Form::batch || is_unread) {
      bytes = batch_input(spans[index], task);
    } else {
      const ModelItem& item = items_.list[spans[index].first];
      task.parameters.emplace_back(items_.kind, as_item_name(item.name));
      if (form == Form::filled_in) {
        VCP_TRY_ASSIGN(task, fill_in(task, task.parameters, index));
      }
      Result<std::string> content = item_content(items_, item);
      if (!content) {
        return fail(content.error().code, name_of(spans[index]) + ": " + content.error().message);
      }
      bytes = std::move(*content);
    }
    // The plan's memory allows for a full batch, but not for a single item that is larger.
    if (model_.can_batch && !model_.has_given_memory && bytes.size() > layout.max_batch_bytes) {
      const std::uint64_t more_mb = (bytes.size() * layout.large_item_memory_factor) >> 20;
      task.memory_mb = static_cast<std::uint32_t>(
          std::min(model_.plan.memory_mb + more_mb, layout.max_memory_mb));
    }
    VCP_TRY_ASSIGN(const Input input, bytes.size() > kMaxInlineInputBytes
                                          ? upload_input(session_, bytes)
                                          : Input{.bytes = std::move(bytes)});
    return submission_body(task, task.module, input, files);
  };
  const SetTerms terms{.name = pattern.name, .tasks = static_cast<std::uint32_t>(spans.size())};
  return create_set(session_, terms, body_of,
                    [&](std::uint32_t index) { return name_of(spans[index]); });
}

/// Returns the frames of a task's items, and makes its arguments and parameters those of a batch.
std::string ItemSet::batch_input(Span span, Submission& task) {
  ItemBatch batch{
      .first = span.first, .count = span.count, .total = items_.list.size(), .kind = items_.kind};
  std::string input;
  for (std::size_t offset = 0; offset < span.count; ++offset) {
    ModelItem& item = items_.list[span.first + offset];
    batch.names.push_back(as_item_name(item.name));
    const Result<std::string> content = item_content(items_, item);
    if (content) {
      append_frame(input, *content, item.options);
    } else {
      batch.unread.insert(offset);
      item.error = content.error().message;
    }
  }
  task.argv.insert(task.argv.begin(), "--batch");
  task.parameters = batch_parameters(batch);
  return input;
}

std::string ItemSet::name_of(Span span) const {
  if (span.count == 1) {
    return name_of_item(span.first, {{items_.kind, as_item_name(items_.list[span.first].name)}});
  }
  return "items " + std::to_string(span.first) + " to " +
         std::to_string(span.first + span.count - 1);
}

}  // namespace vcp::cli
