// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <utility>

#include "vcp/scheduler/scheduler.hpp"

namespace vcp::scheduler {
namespace {

constexpr std::array<std::string_view, 10> kWaitReasons{
    "nothing",    "result", "verification", "back_off", "eligible_nodes",
    "free_slots", "quota",  "reservation",  "turn",     "other_tasks"};

}  // namespace

std::span<const std::string_view> names_of(WaitReason) { return kWaitReasons; }

std::string_view to_string(WaitReason reason) { return kWaitReasons[std::to_underlying(reason)]; }

}  // namespace vcp::scheduler
