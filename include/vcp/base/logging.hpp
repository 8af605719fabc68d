// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/spdlog.h>

// Include this instead of spdlog's header. spdlog 1.10 formats through a template that fmt 9
// instantiates in its library but does not declare extern, so every file that logs would recompile
// all of fmt. This works only with the compiler that built the library, because Clang mangles the
// name differently.
#if FMT_VERSION / 10000 == 9 && __GNUC__ == 12
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::format_args, fmt::detail::locale_ref);
#endif
