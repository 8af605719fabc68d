// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/result.hpp"
#include "vcp/fl/safetensors.hpp"

namespace vcp::fl {

/// The tensors to which a job gives a Role, as patterns in which `*` matches any text. If several
/// lists match a tensor, the first one applies.
struct TensorRoles {
  std::vector<std::string> frozen = {};
  std::vector<std::string> variances = {};
  std::vector<std::string> statistics = {};
  std::vector<std::string> trained = {};

  friend bool operator==(const TensorRoles&, const TensorRoles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TensorRoles> auto& r) {
  const auto patterns = [](json::Name name, std::string_view help) {
    return FieldSpec{.name = name, .help = help, .least = 1, .greatest = 256, .count = 256};
  };
  visit(r.frozen, patterns("frozen", "These never change, and updates may leave them out."));
  visit(r.variances, patterns("variances", "Statistics that must not become negative."));
  visit(r.statistics, patterns("statistics", "These are combined without the optimizer's step."));
  visit(r.trained, patterns("trained", "Weights whose names only look like those of statistics."));
}

/// Sets the role of each tensor. Among those that `roles` does not name, recognises the statistics
/// of batch normalisation. Fails with `invalid` if a pattern matches no tensor.
[[nodiscard]] Result<> assign_roles(Layout& layout, const TensorRoles& roles);

/// Returns warnings about tensors that will never change although the job seems to want them to,
/// and about patterns without any effect. `layout` has its roles from assign_roles().
[[nodiscard]] std::vector<std::string> warn_of_untrained(const Layout& layout,
                                                         const TensorRoles& roles);

}  // namespace vcp::fl
