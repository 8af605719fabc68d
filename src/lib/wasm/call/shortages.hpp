// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/wasm/invocation.hpp"

namespace vcp::wasm {

/// The things that a running program lacked. It may cope with each of these, so they never decide
/// an outcome, and only explain it to people.
struct Shortages {
  bool memory = false;
  bool stack = false;  ///< the stack that the program keeps in its own memory
  bool scratch_space = false;
  bool file_names = false;
  bool dev_null = false;
};

/// Returns the clauses to append to the detail of a call that ended with `status`, or "". Clients
/// recognise the names of the limits in them, and add their own way of raising each. After a
/// success, only refused memory is reported, and the text is the whole detail.
[[nodiscard]] std::string describe_shortages(const Shortages& shortages, RunStatus status,
                                             const Invocation& invocation);

}  // namespace vcp::wasm
