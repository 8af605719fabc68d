// SPDX-License-Identifier: Apache-2.0
#include "paths.hpp"

namespace vcp {

std::string in_tests(const std::string& path) { return VCP_TESTS_DIRECTORY "/" + path; }

std::string in_build(const std::string& path) { return VCP_BUILD_DIRECTORY "/" + path; }

}  // namespace vcp
