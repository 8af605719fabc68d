// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace vcp {

/// Reports a broken invariant on standard error and aborts. Use it through the macros below.
[[noreturn, gnu::cold]] void invariant_broken(const char* what, const char* file, int line);

}  // namespace vcp

/// Aborts unless the condition holds. Unlike `assert`, it is active in every build type: a
/// coordinator that continued after a broken invariant could store or sign a wrong result.
#define VCP_CHECK(...)                                    \
  (__builtin_expect(static_cast<bool>(__VA_ARGS__), true) \
       ? void()                                           \
       : ::vcp::invariant_broken(#__VA_ARGS__, __FILE__, __LINE__))

/// Aborts with the given reason. Marks code that no input can reach.
#define VCP_UNREACHABLE(reason) ::vcp::invariant_broken(reason, __FILE__, __LINE__)
