// SPDX-License-Identifier: Apache-2.0
#pragma once

/// Writes the strings to the log and traps. An error code would not do: programs often ignore it,
/// and then succeed with another answer than on Linux.
#define TRAP(...) __vcp_trap((const char* const[]){__VA_ARGS__, 0})
#define UNSUPPORTED(name) TRAP("the program called ", name, ", which cannot work in the sandbox")

_Noreturn void __vcp_trap(const char* const* parts);
/// Writes to the task's log, even if the program has redirected its standard error.
void __vcp_log(const char* text);
