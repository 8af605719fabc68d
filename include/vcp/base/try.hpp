// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <expected>
#include <utility>

#include "vcp/base/result.hpp"

/// Evaluates an expression of type `Result<T>`, and returns its error if it has one. A value is
/// discarded.
///
///     VCP_TRY(check_name(name));
#define VCP_TRY(...) VCP_DETAIL_TRY(return, VCP_DETAIL_NAME(__COUNTER__), __VA_ARGS__)

/// Like VCP_TRY, but moves the value into `target`, which is a declaration or an existing variable.
/// It expands to several statements, so it needs braces as the body of an `if` or a loop.
///
///     VCP_TRY_ASSIGN(const Digest digest, parse_digest(text));
#define VCP_TRY_ASSIGN(target, ...) \
  VCP_DETAIL_TRY_ASSIGN(return, VCP_DETAIL_NAME(__COUNTER__), target, __VA_ARGS__)

/// The same two for coroutines. The expression may contain `co_await`.
#define VCP_CO_TRY(...) VCP_DETAIL_TRY(co_return, VCP_DETAIL_NAME(__COUNTER__), __VA_ARGS__)
#define VCP_CO_TRY_ASSIGN(target, ...) \
  VCP_DETAIL_TRY_ASSIGN(co_return, VCP_DETAIL_NAME(__COUNTER__), target, __VA_ARGS__)

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are keywords, names and declarations.

#define VCP_DETAIL_JOIN(a, b) a##b
#define VCP_DETAIL_NAME(number) VCP_DETAIL_JOIN(vcp_result_, number)

// `result` owns a temporary and refers to a named Result, which is therefore never moved from.
#define VCP_DETAIL_RETURN_ERROR(exit, result, ...) \
  decltype(auto) result = (__VA_ARGS__);           \
  if (!result.has_value()) exit std::unexpected(std::forward<decltype(result)>(result).error())

#define VCP_DETAIL_TRY(exit, result, ...)               \
  do {                                                  \
    VCP_DETAIL_RETURN_ERROR(exit, result, __VA_ARGS__); \
  } while (false)

#define VCP_DETAIL_TRY_ASSIGN(exit, result, target, ...) \
  VCP_DETAIL_RETURN_ERROR(exit, result, __VA_ARGS__);    \
  target = *std::forward<decltype(result)>(result)

// NOLINTEND(bugprone-macro-parentheses)
