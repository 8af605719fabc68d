// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "web_files.hpp"

namespace vcp::rest {

/// Returns the files of web/tab, the replay page, and the sandbox's core if it could be built.
[[nodiscard]] std::span<const WebFile> tab_files();

}  // namespace vcp::rest
