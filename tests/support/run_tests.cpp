// SPDX-License-Identifier: Apache-2.0
#include "run_tests.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>

namespace vcp {
namespace {

bool is_allowed_skip(const std::string& message) {
  std::ifstream list(VCP_ALLOWED_SKIPS);
  for (std::string line; std::getline(list, line);) {
    if (!line.starts_with('#') && line.starts_with(message + ":")) return true;
  }
  return false;
}

std::string skip_message(const testing::TestResult& result) {
  for (int i = 0; i < result.total_part_count(); ++i) {
    const testing::TestPartResult& part = result.GetTestPartResult(i);
    if (!part.skipped()) continue;
    std::string message = part.message();
    // Newer versions of GoogleTest append a line break.
    while (message.ends_with('\n')) message.pop_back();
    return message;
  }
  return {};
}

/// Reports a failure to scripts/test immediately, so that it counts even if the run is interrupted.
void record_finding(const std::string& test) {
  const char* directory = std::getenv("VCP_FINDINGS");
  if (directory == nullptr) return;
  std::ofstream(std::string(directory) + "/gtest." + std::to_string(::getpid()), std::ios::app)
      << test << " failed\n";
}

class SkipsAndFailures final : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo& test) override {
    const std::string name = std::string(test.test_suite_name()) + "." + test.name();
    if (test.result()->Skipped()) {
      const std::string message = skip_message(*test.result());
      if (is_allowed_skip(message)) {
        std::cout << "Skipped: " << name << ": " << message << '\n';
      } else {
        ADD_FAILURE() << "skipped with '" << message
                      << "', which is not in tests/allowed_skips.txt";
      }
    }
    if (test.result()->Failed()) record_finding(name);
  }
};

}  // namespace

int run_tests(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  tests.listeners().Append(new SkipsAndFailures);  // GoogleTest owns its listeners.
  const int status = RUN_ALL_TESTS();
  if (tests.disabled_test_count() == 0) return status;
  std::cout << "A disabled test counts as a failure.\n";
  return 1;
}

}  // namespace vcp
