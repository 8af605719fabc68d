// SPDX-License-Identifier: Apache-2.0
#include "replay_files.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "layout.hpp"
#include "model_files.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

using ModelPaths = std::vector<std::string>;

/// Finds the selections of weights whose sizes have a given sum.
class WeightSearch {
 public:
  WeightSearch(const FileSizes& weights, std::uint64_t sum) {
    std::uint64_t all = 0;
    for (const auto& [path, size] : weights) {
      if (size) files_.emplace_back(*size, path);
      all += size.value_or(0);
    }
    std::ranges::sort(files_, std::greater());
    search(0, sum, all);
  }

  [[nodiscard]] const std::vector<ModelPaths>& found() const { return found_; }

 private:
  static constexpr std::size_t kMaxFiles = 1'000;
  static constexpr std::size_t kMaxSelections = 16;

  /// `left` is the size of the files from `next` on.
  void search(std::size_t next, std::uint64_t wanted, std::uint64_t left) {
    if (wanted > left || found_.size() == kMaxSelections || steps_left_ == 0) return;
    --steps_left_;
    if (wanted == 0) {
      found_.push_back(chosen_);
      return;
    }
    if (next == std::min(files_.size(), kMaxFiles)) return;
    const auto& [size, path] = files_[next];
    if (size <= wanted) {
      chosen_.push_back(path);
      search(next + 1, wanted - size, left - size);
      chosen_.pop_back();
    }
    search(next + 1, wanted, left - size);
  }

  std::vector<std::pair<std::uint64_t, std::string>> files_;
  ModelPaths chosen_;
  std::vector<ModelPaths> found_;
  std::uint64_t steps_left_ = 10'000'000;
};

ModelPaths as_file_arguments(const ModelFiles& model, ModelPaths paths) {
  for (const auto& [path, size] : model.small) paths.push_back(path);
  for (std::string& path : paths) path = "model/" + path + "=" + (model.folder / path).string();
  return paths;
}

/// Returns all small files with the weights that the task had, or no files if it had others.
Result<ModelPaths> select_weights(ModelFiles& model, std::uint64_t size, const HadFiles& had) {
  std::uint64_t small = 0;
  for (const auto& [path, bytes] : model.small) small += bytes.value_or(0);
  if (small >= size) return ModelPaths();
  std::vector<ModelPaths> selections = WeightSearch(model.weights, size - small).found();
  // Older clients of the hub give no sizes, so a file of unknown size is tried alone.
  for (const auto& [path, bytes] : model.weights) {
    const bool is_usual = path == model_layout().unplanned_weights || path.ends_with("model.onnx");
    if (!bytes && is_usual) selections.push_back({path});
  }
  for (const ModelPaths& weights : selections) {
    VCP_TRY(fetch_weights(model, weights));
    ModelPaths files = as_file_arguments(model, weights);
    if (had(files)) return files;
  }
  return ModelPaths();
}

}  // namespace

Result<ModelPaths> find_files_of_task(const std::string& model, std::uint64_t size,
                                      const HadFiles& had) {
  const ModelLayout& layout = model_layout();
  VCP_TRY_ASSIGN(auto unplanned,
                 find_model(model, layout.unplanned_small_files, {layout.unplanned_weights}));
  VCP_TRY_ASSIGN(ModelPaths files, select_weights(unplanned, size, had));
  if (!files.empty()) return files;
  VCP_TRY_ASSIGN(auto planned, find_model(model, layout.small_files, layout.weights));
  VCP_TRY_ASSIGN(files, select_weights(planned, size, had));
  if (files.empty() && !planned.graph.empty()) {
    planned.small.clear();  // as `vcp models run` does
    VCP_TRY_ASSIGN(files, select_weights(planned, size, had));
  }
  if (!files.empty()) return files;
  // The task may have more files, which the caller can get elsewhere or will report.
  ModelPaths weights;
  if (unplanned.has_on_disk(layout.unplanned_weights)) weights.push_back(layout.unplanned_weights);
  if (!weights.empty()) return as_file_arguments(unplanned, weights);
  return fail(Code::invalid, "the files of '" + model + "' do not match the task's input files");
}

}  // namespace vcp::cli
