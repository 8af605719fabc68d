// SPDX-License-Identifier: Apache-2.0
#include "shortages.hpp"

#include "vcp/base/text/released_words.hpp"

namespace vcp::wasm {

std::string describe_shortages(const Shortages& shortages, RunStatus status,
                               const Invocation& invocation) {
  const auto memory_clause = [&invocation] {
    return kMemoryLimitClause.with(invocation.limits.memory_bytes);
  };
  // A program that catches the error may return another result than it would with more memory.
  if (status == RunStatus::ok && shortages.memory) return "the program succeeded" + memory_clause();
  std::string text;
  const bool has_trapped = status == RunStatus::trap || status == RunStatus::out_of_memory;
  if (!has_trapped && status != RunStatus::exit_code) return text;
  if (shortages.stack) {
    text +=
        "; stack overflow: link the program with a larger stack, in Rust with "
        "-C link-arg=-zstack-size=BYTES and in C with -Wl,-z,stack-size=BYTES";
  }
  // A trap for lack of memory has a status of its own.
  if (shortages.memory && !has_trapped) text += memory_clause();
  if (shortages.scratch_space && invocation.scratch) {
    text += kScratchLimitClause.with(invocation.scratch->bytes);
  }
  if (shortages.file_names) text += kFileNamesClause;
  if (shortages.dev_null) text += kNoDevNullClause;
  return text;
}

}  // namespace vcp::wasm
