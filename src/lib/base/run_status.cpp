// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/run_status.hpp"

#include <array>
#include <utility>

namespace vcp {
namespace {

constexpr std::array<std::string_view, 17> kRunStatusNames{"ok",
                                                           "exit_code",
                                                           "trap",
                                                           "stack_overflow",
                                                           "timeout",
                                                           "out_of_gas",
                                                           "out_of_memory",
                                                           "output_too_large",
                                                           "module_invalid",
                                                           "node_error",
                                                           "node_lost",
                                                           "handed_back",
                                                           "cancelled",
                                                           "no_agreement",
                                                           "refuted",
                                                           "proof_invalid",
                                                           "paused"};

}  // namespace

std::span<const std::string_view> names_of(RunStatus) { return kRunStatusNames; }

std::string_view to_string(RunStatus status) { return kRunStatusNames[std::to_underlying(status)]; }

bool is_deterministic(RunStatus outcome) {
  switch (outcome) {
    case RunStatus::ok:
    case RunStatus::exit_code:
    case RunStatus::trap:
    case RunStatus::stack_overflow:
    case RunStatus::out_of_gas:
    case RunStatus::out_of_memory:
    case RunStatus::output_too_large:
    case RunStatus::module_invalid:
    case RunStatus::cancelled:
    case RunStatus::paused:
      return true;
    case RunStatus::timeout:
    case RunStatus::node_error:
    case RunStatus::node_lost:
    case RunStatus::handed_back:
    case RunStatus::no_agreement:
    case RunStatus::refuted:
    case RunStatus::proof_invalid:
      return false;
  }
  return false;
}

}  // namespace vcp
