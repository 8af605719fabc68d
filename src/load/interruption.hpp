// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

/// Lets Ctrl-C end a run early without losing its report or its cleanup.
namespace vcp::load {

/// Notes the first SIGINT, SIGTERM or SIGHUP instead of ending the program. Those within the next
/// second count as the same one, because `timeout` sends two. A later one ends the program at once.
void catch_interruptions();

[[nodiscard]] bool is_interrupted();

/// Sets the end of the message with which a later signal ends the program.
void note_leftovers(std::string text);

/// Ends the program by the signal that was noted, if there is one, so that a shell stops too.
void end_if_interrupted();

}  // namespace vcp::load
