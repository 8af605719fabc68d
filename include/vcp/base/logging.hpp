// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/spdlog.h>

// Include this instead of spdlog's header. spdlog 1.10 formats through a template that the library
// of fmt 9 contains but its headers do not declare, so each file that logs would compile all of fmt
// again. Only for the compiler of that library: Clang mangles the name differently.
#if FMT_VERSION / 10000 == 9 && __GNUC__ == 12
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::format_args, fmt::detail::locale_ref);
#endif
