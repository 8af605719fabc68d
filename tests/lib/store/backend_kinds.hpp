// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "vcp/store/backend.hpp"

namespace vcp::store {

struct Kind {
  std::string name;
  std::function<std::unique_ptr<Backend>(const std::filesystem::path&)> open;
};

/// Returns the backends that this program tests: either the local ones or those in a database.
std::vector<Kind> backend_kinds();

}  // namespace vcp::store
