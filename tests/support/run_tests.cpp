// SPDX-License-Identifier: Apache-2.0
#include "run_tests.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <string>

#include "support/paths.hpp"

namespace vcp {
namespace {

bool is_allowed_skip(const std::string& message) {
  std::ifstream list(in_tests("allowed_skips.txt"));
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

std::string name_of(const testing::TestInfo& test) {
  return std::string(test.test_suite_name()) + "." + test.name();
}

/// Appends each test's elapsed and processor seconds to a file, as e2e/timing.py does.
class Times final : public testing::EmptyTestEventListener {
 public:
  explicit Times(const char* path) : path_(path) {}

 private:
  void OnTestStart(const testing::TestInfo& /*test*/) override { began_ = std::clock(); }

  void OnTestEnd(const testing::TestInfo& test) override {
    const double elapsed = static_cast<double>(test.result()->elapsed_time()) / 1000;
    const double processor = static_cast<double>(std::clock() - began_) / CLOCKS_PER_SEC;
    std::ofstream(path_, std::ios::app) << std::fixed << std::setprecision(2) << elapsed << ' '
                                        << processor << ' ' << name_of(test) << '\n';
  }

  std::string path_;
  std::clock_t began_ = 0;
};

class Skips final : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo& test) override {
    if (!test.result()->Skipped()) return;
    const std::string message = skip_message(*test.result());
    if (is_allowed_skip(message)) {
      std::cout << "Skipped: " << name_of(test) << ": " << message << '\n';
    } else {
      ADD_FAILURE() << "skipped with '" << message << "', which is not in tests/allowed_skips.txt";
    }
  }
};

}  // namespace

int run_tests(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  tests.listeners().Append(new Skips);  // GoogleTest owns its listeners.
  if (const char* path = std::getenv("VCP_TIMES")) tests.listeners().Append(new Times(path));
  const int status = RUN_ALL_TESTS();
  if (tests.disabled_test_count() == 0) return status;
  std::cout << "A disabled test counts as a failure.\n";
  return 1;
}

}  // namespace vcp
