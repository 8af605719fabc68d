// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace vcp {

/// Runs the program's tests and returns its exit code. A disabled test fails the run, and so does a
/// skip whose message is not in tests/allowed_skips.txt.
int run_tests(int argc, char** argv);

}  // namespace vcp
