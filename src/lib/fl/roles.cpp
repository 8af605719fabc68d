// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/roles.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>

#include "vcp/base/json.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

/// The names in PyTorch, Keras, PaddlePaddle and Flax. Audits recompute old rounds with this list,
/// so an addition must apply only to new jobs.
constexpr std::array<std::pair<std::string_view, Role>, 8> kUsualNames{{
    {"*running_mean", Role::statistic},
    {"*running_var", Role::variance},
    {"*moving_mean*", Role::statistic},
    {"*moving_var*", Role::variance},
    {"*._mean", Role::statistic},
    {"*._variance", Role::variance},
    {"*batch_stats*mean", Role::statistic},
    {"*batch_stats*var", Role::variance},
}};

/// Matches a name against a pattern. Unlike fnmatch, this takes brackets in names literally.
bool matches(std::string_view pattern, std::string_view name) {
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, star))) return false;
  for (; star != std::string_view::npos; star = pattern.find('*')) {
    const std::size_t found = name.find(pattern.substr(0, star));
    if (found == std::string_view::npos) return false;
    name.remove_prefix(found + star);
    pattern.remove_prefix(star + 1);
  }
  return name.ends_with(pattern);
}

/// Gives `role` to the tensors that match, and returns whether there are any.
bool assign_matching(Layout& layout, std::string_view pattern, Role role) {
  bool found = false;
  for (Tensor& tensor : layout.tensors) {
    if (!matches(pattern, tensor.name)) continue;
    tensor.role = role;
    found = true;
  }
  return found;
}

Result<> assign_named(Layout& layout, const std::vector<std::string>& patterns, Role role) {
  for (const std::string& pattern : patterns) {
    if (assign_matching(layout, pattern, role)) continue;
    return fail(Code::invalid, "no tensor of the model matches " + json::quote(pattern) +
                                   ", which the job lists under \"tensors\"");
  }
  return {};
}

bool has_one_int64(const Tensor& tensor) {
  return tensor.dtype == Dtype::i64 && tensor.end - tensor.begin == sizeof(std::int64_t);
}

/// Recognises PyTorch's batch normalisation among tensors that are named by position, as those of
/// Flower's lists are: a mean and a variance of the same length, followed by a counter.
void recognise_by_position(Layout& layout) {
  std::map<std::uint64_t, Tensor*> tensors;
  for (Tensor& tensor : layout.tensors) {
    const auto position = parse_number(tensor.name);
    if (!position || !tensors.emplace(*position, &tensor).second) return;
  }
  Tensor* mean = nullptr;
  Tensor* variance = nullptr;
  for (const auto& [position, tensor] : tensors) {
    if (has_one_int64(*tensor) && mean != nullptr && mean->shape.size() == 1 &&
        mean->shape == variance->shape && mean->dtype == variance->dtype) {
      mean->role = Role::statistic;
      variance->role = Role::variance;
      tensor->role = Role::statistic;  // Its type keeps it unchanged, and that needs no warning.
    }
    mean = std::exchange(variance, tensor);
  }
}

/// Returns whether a tensor stays unchanged only because of its type. That is expected of masks and
/// of the counters of batch normalisation.
bool is_kept_by_type(const Tensor& tensor) {
  const bool is_counter = tensor.name.ends_with("num_batches_tracked") ||
                          (tensor.role == Role::statistic && has_one_int64(tensor));
  return !is_averaged(tensor.dtype) && tensor.role != Role::frozen && !is_counter &&
         tensor.dtype != Dtype::boolean;
}

/// Names the first tensor that is `wanted`, and counts the others. Returns "" if there is none.
std::string name_tensors(const Layout& layout, const auto& wanted) {
  constexpr std::size_t kLongestShownName = 256;
  const auto first = std::ranges::find_if(layout.tensors, wanted);
  if (first == layout.tensors.end()) return {};
  const auto others = std::ranges::count_if(layout.tensors, wanted) - 1;
  const std::string name = first->name.size() > kLongestShownName
                               ? "a tensor"
                               : "the tensor " + json::quote(first->name);
  return others == 0 ? name + " is" : name + " and " + std::to_string(others) + " more are";
}

void warn_of_pattern(const Layout& layout, std::string_view list, std::string_view pattern,
                     std::vector<std::string>& warnings) {
  const std::string listed = json::quote(pattern) + " under tensors." + std::string(list);
  const std::string frozen = name_tensors(layout, [pattern](const Tensor& tensor) {
    return tensor.role == Role::frozen && matches(pattern, tensor.name);
  });
  const bool has_effect = std::ranges::any_of(layout.tensors, [pattern](const Tensor& tensor) {
    return tensor.is_combined() && matches(pattern, tensor.name);
  });
  // A wide pattern for statistics may well reach into a frozen part of the model.
  if (!frozen.empty() && (list == "trained" || !has_effect)) {
    warnings.push_back(frozen + " not trained in spite of " + listed +
                       ", because tensors.frozen comes first; narrow the frozen patterns");
  } else if (!has_effect) {
    warnings.push_back(listed + " has no effect, because it matches no floating-point tensor");
  }
}

}  // namespace

std::vector<std::string> warn_of_untrained(const Layout& layout, const TensorRoles& roles) {
  std::vector<std::string> warnings;
  if (const std::string kept = name_tensors(layout, is_kept_by_type); !kept.empty()) {
    warnings.push_back(
        kept +
        " not trained, because the first model has integers or packed values there; "
        "use floating-point values such as 0.0, or list constants under tensors.frozen");
  }
  for (const auto& each : roles.trained) warn_of_pattern(layout, "trained", each, warnings);
  for (const auto& each : roles.statistics) warn_of_pattern(layout, "statistics", each, warnings);
  for (const auto& each : roles.variances) warn_of_pattern(layout, "variances", each, warnings);
  // The job's record holds them, and is written again in every round.
  constexpr std::size_t kMostWarnings = 16;
  warnings.resize(std::min(warnings.size(), kMostWarnings));
  return warnings;
}

Result<> assign_roles(Layout& layout, const TensorRoles& roles) {
  // Each step overrides those before it.
  recognise_by_position(layout);
  for (const auto& [pattern, role] : kUsualNames) assign_matching(layout, pattern, role);
  VCP_TRY(assign_named(layout, roles.trained, Role::trained));
  VCP_TRY(assign_named(layout, roles.statistics, Role::statistic));
  VCP_TRY(assign_named(layout, roles.variances, Role::variance));
  return assign_named(layout, roles.frozen, Role::frozen);
}

}  // namespace vcp::fl
