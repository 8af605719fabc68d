// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

namespace vcp::cli {

/// The request and result that `vcp receipts verify` should expect. The request uses the same flags
/// as `vcp submit`. Omitted flags are not compared, unless `exact` is set.
struct ExpectationArguments {
  std::optional<std::string> task = {};
  std::optional<std::string> module_id = {};
  std::optional<std::string> function = {};
  std::optional<std::string> args = {};
  std::vector<std::string> argv = {};
  std::vector<std::string> env = {};
  std::optional<std::string> input = {};
  std::optional<std::string> inputs = {};
  std::vector<std::string> files = {};
  std::vector<std::string> sources = {};
  std::optional<std::uint64_t> gas = {};
  std::optional<std::uint64_t> memory_mb = {};
  std::optional<std::uint64_t> output_bytes = {};
  std::optional<std::uint64_t> out_mb = {};
  std::optional<std::uint64_t> scratch_mb = {};
  std::optional<std::uint64_t> files_bytes = {};
  std::optional<std::uint64_t> scratch_bytes = {};
  std::optional<std::uint64_t> seed = {};
  std::optional<std::uint64_t> nodes = {};
  std::optional<std::uint64_t> segments = {};
  std::optional<std::uint64_t> checkpoint_gas = {};
  std::optional<std::string> verify = {};
  std::optional<std::string> commitment = {};
  std::vector<std::uint32_t> success_codes = {};
  bool running_clock = false;
  bool dev_null = false;
  bool checkpoints = false;
  bool reuse = false;
  bool exact = false;

  std::optional<std::string> output = {};
  std::optional<std::string> out = {};
  std::optional<std::int64_t> exit_code = {};
};

void declare_expectation(CLI::App& verb, ExpectationArguments& arguments);

/// Builds the expectation, reading and hashing the files that the arguments name. `receipt` is not
/// yet verified, and is used only to determine the form in which its output was printed.
[[nodiscard]] Result<log::Expectation> read_expectation(const ExpectationArguments& arguments,
                                                        const json::Value& receipt);

}  // namespace vcp::cli
