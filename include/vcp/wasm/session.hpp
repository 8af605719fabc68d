// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/wasm/engine.hpp"

namespace vcp::wasm {

/// A function that the host provides for import, with i32 parameters and no result.
struct HostFunction {
  Import import;
  std::function<void(std::span<const std::int32_t> arguments)> run;
};

/// An instance of an Abi::hosted module whose functions are called one at a time, under a single
/// set of limits. Once a trap, a limit or `stop` has ended the session, every call fails. The
/// module must outlive the session. Not thread-safe.
class Session {
 public:
  /// `functions` must match the imports passed to `inspect`. Errors are reported by `finish`.
  Session(const CompiledModule& module, const CallLimits& limits, std::stop_token stop,
          std::vector<HostFunction> functions);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// Calls an exported function with i32 parameters and at most one i32 result. Returns the result
  /// (0 if there is none), or nullopt if the session has ended. Host functions may call this too.
  std::optional<std::int32_t> call(std::string_view function,
                                   std::initializer_list<std::int32_t> arguments = {});

  /// These copy to and from the module's memory. On failure they end the session and return false.
  bool write(std::uint32_t pointer, std::string_view bytes);
  bool read(std::uint32_t pointer, std::span<char> bytes);

  /// Ends the session as if it had trapped, with the given reason.
  void stop(std::string reason);

  /// Returns the outcome, which is `ok` if nothing has failed. Do not use the session afterwards.
  [[nodiscard]] Outcome finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace vcp::wasm
