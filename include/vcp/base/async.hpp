// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace vcp {

namespace asio = boost::asio;

/// Coroutines use the concrete executor, which costs half as much as any_io_executor.
using Executor = asio::io_context::executor_type;

template <class T = void>
using Async = asio::awaitable<T, Executor>;

/// The completion token for all awaited operations.
inline constexpr asio::use_awaitable_t<Executor> use_async{};

}  // namespace vcp
