// SPDX-License-Identifier: Apache-2.0
#include "advice.hpp"

#include <string>

#include "base/interpreters.hpp"

namespace vcp::cli {

std::string_view advice_for(std::string_view reason, std::string_view detail, std::string_view log,
                            bool has_checkpoints) {
  if (reason == "out_of_gas") return "; to allow more, use --gas";
  if (reason == "timeout") {
    if (has_checkpoints) return "; to allow more, use --max-time-sec";
    return "; to allow more, use --max-time-sec, with --checkpoints for more than an hour";
  }
  if (reason == "out_of_memory") return "; to allow more, use --memory-mb";
  if (reason == "output_too_large") return "; to allow more, use --output-bytes or --out-mb";
  if (reason != "exit_code" && reason != "trap") return {};
  if (detail.contains("(limits.memory_mb)")) return "; to allow more, use --memory-mb";
  if (detail.contains("(limits.scratch_bytes)")) return "; to allow more, use --scratch-mb";
  if (detail.contains("(limits.dev_null)")) return "; to add it, use --dev-null";
  // Older nodes name none of these, and no node names the rest, so the log is searched too. The C
  // library, Rust, Go and Python all word their errors in this way.
  if (log.contains("fatal error: out of memory")) return "; to allow more, use --memory-mb";
  if (log.contains("No space left on device")) return "; to allow more, use --scratch-mb";
  // Python prints the exception that ended it last. The program has handled any earlier ones.
  const std::string_view text = log.substr(0, log.find_last_not_of("\r\n") + 1);
  const std::string_view exception = text.substr(text.rfind('\n') + 1);
  if (exception.contains("/dev/std")) return "; the standard streams have no names in /dev";
  if (log.contains("Read-only file system") || log.contains("No usable temporary directory")) {
    return "; write results under /out, and for temporary files use --scratch-mb";
  }
  if (exception.contains("MemoryError")) return "; to allow more, use --memory-mb";
  if (exception.contains("/dev/null")) return "; for /dev/null, use --dev-null";
  for (const Interpreter& interpreter : kInterpreters) {
    const std::string missing = "No module named '" + std::string(interpreter.package) + "'";
    if (!interpreter.package.empty() && exception.contains(missing)) return interpreter.advice;
  }
  if (exception.starts_with("ModuleNotFoundError")) {
    return "; send a module of your own with --file, and a package with --package";
  }
  return {};
}

std::string_view advice_on_refusal(std::string_view message) {
  const bool is_old = message.contains("/checkpoints: unknown member") ||
                      message.contains("/checkpoint_gas: unknown member");
  return is_old ? "; checkpoints need a coordinator of release 0.4.0 or later" : "";
}

}  // namespace vcp::cli
