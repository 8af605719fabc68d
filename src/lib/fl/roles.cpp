// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/roles.hpp"

#include <array>
#include <charconv>
#include <map>
#include <string_view>
#include <utility>

#include "vcp/base/json.hpp"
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

/// Recognises PyTorch's batch normalisation among tensors that are named by position, as those of
/// Flower's lists are: a mean and a variance of the same length, followed by a counter.
void recognise_by_position(Layout& layout) {
  std::map<std::uint64_t, Tensor*> tensors;
  for (Tensor& tensor : layout.tensors) {
    const char* const last = tensor.name.data() + tensor.name.size();
    std::uint64_t position = 0;
    const auto [end, error] = std::from_chars(tensor.name.data(), last, position);
    if (error != std::errc{} || end != last || !tensors.emplace(position, &tensor).second) return;
  }
  Tensor* mean = nullptr;
  Tensor* variance = nullptr;
  for (const auto& [position, tensor] : tensors) {
    const bool is_counter =
        tensor->dtype == Dtype::i64 && tensor->end - tensor->begin == sizeof(std::int64_t);
    if (is_counter && mean != nullptr && mean->shape.size() == 1 &&
        mean->shape == variance->shape && mean->dtype == variance->dtype) {
      mean->role = Role::statistic;
      variance->role = Role::variance;
    }
    mean = std::exchange(variance, tensor);
  }
}

}  // namespace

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
