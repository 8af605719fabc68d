// SPDX-License-Identifier: Apache-2.0
#pragma once

/// Lets Ctrl-C end a run early without losing its report or its cleanup.
namespace vcp::load {

/// Notes the first SIGINT, SIGTERM or SIGHUP instead of ending the program. A second one ends it.
void catch_interruptions();

[[nodiscard]] bool is_interrupted();

/// Returns the signal that was noted, or 0, and forgets it. Any later signal ends the program.
[[nodiscard]] int take_interruption();

}  // namespace vcp::load
