// SPDX-License-Identifier: Apache-2.0
#include "layout.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/shared_lists.hpp"
#include "vcp/base/file_list.hpp"

namespace vcp::cli {

const ModelLayout& model_layout() {
  static const ModelLayout kLayout = [] {
    const Json all = shared_json("model_files.json");
    ModelLayout layout;
    all.at("planning_export").get_to(layout.planning_export);
    all.at("small_files").get_to(layout.small_files);
    all.at("weights").get_to(layout.weights);
    all.at("unplanned_small_files").get_to(layout.unplanned_small_files);
    all.at("unplanned_weights").get_to(layout.unplanned_weights);
    all.at("searched_header_bytes").get_to(layout.searched_header_bytes);
    all.at("working_memory_mb").get_to(layout.working_memory_mb);
    all.at("max_memory_mb").get_to(layout.max_memory_mb);
    all.at("planning_memory_factor").get_to(layout.planning_memory_factor);
    all.at("large_item_memory_factor").get_to(layout.large_item_memory_factor);
    all.at("max_outline_bytes").get_to(layout.max_outline_bytes);
    all.at("max_batch_bytes").get_to(layout.max_batch_bytes);
    all.at("max_batch_items").get_to(layout.max_batch_items);
    all.at("max_tags").get_to(layout.max_tags);
    return layout;
  }();
  return kLayout;
}

bool matches_pattern(const std::string& path, const std::vector<std::string>& patterns) {
  const auto matches = [&path](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0;
  };
  return std::ranges::any_of(patterns, matches) && path_problem(path).empty();
}

}  // namespace vcp::cli
