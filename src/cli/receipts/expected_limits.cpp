// SPDX-License-Identifier: Apache-2.0
#include "expected_limits.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/json/exact.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::cli {

namespace {

constexpr std::uint64_t kBytesPerLimitMb = std::uint64_t{1} << 20;

/// One limit of a task, as the flags describe it.
struct ExpectedLimit {
  std::string_view name;
  std::string_view flag;
  std::string_view flag_in_mb = {};  ///< Empty if there is no second flag.
  std::optional<std::uint64_t> stated;
  std::uint64_t usual = 0;  ///< The value for a task that is no segment, if no flag is given.
};

std::array<ExpectedLimit, 5> expected_limits(const ExpectationArguments& asked) {
  const auto in_bytes = [](std::optional<std::uint64_t> mb, std::optional<std::uint64_t> bytes) {
    return mb ? std::optional(*mb * kBytesPerLimitMb) : bytes;
  };
  const model::Limits usual;
  return {{{.name = "gas", .flag = "--gas", .stated = asked.gas, .usual = usual.gas},
           {.name = "memory_mb",
            .flag = "--memory-mb",
            .stated = asked.memory_mb,
            .usual = usual.memory_mb},
           {.name = "output_bytes",
            .flag = "--output-bytes",
            .stated = asked.output_bytes,
            .usual = usual.output_bytes},
           {.name = "files_bytes",
            .flag = "--files-bytes",
            .flag_in_mb = "--out-mb",
            .stated = in_bytes(asked.out_mb, asked.files_bytes),
            .usual = usual.files_bytes},
           {.name = "scratch_bytes",
            .flag = "--scratch-bytes",
            .flag_in_mb = "--scratch-mb",
            .stated = in_bytes(asked.scratch_mb, asked.scratch_bytes),
            .usual = usual.scratch_bytes}}};
}

/// Returns the limit that `vcp submit` would send for these flags although none of them states it.
std::optional<std::uint64_t> implied_limit(const ExpectedLimit& limit,
                                           const ExpectationArguments& asked) {
  if (limit.name != "files_bytes" || !asked.out) return std::nullopt;
  return kDefaultOutMb * kBytesPerLimitMb;
}

std::string flag_with_value(const ExpectedLimit& limit, std::uint64_t value) {
  const bool is_in_mb = !limit.flag_in_mb.empty() && value > 0 && value % kBytesPerLimitMb == 0;
  return std::string(is_in_mb ? limit.flag_in_mb : limit.flag) + ' ' +
         std::to_string(is_in_mb ? value / kBytesPerLimitMb : value);
}

}  // namespace

bool states_a_limit(const ExpectationArguments& asked) {
  return asked.dev_null ||
         std::ranges::any_of(expected_limits(asked),
                             [](const ExpectedLimit& limit) { return limit.stated.has_value(); });
}

bool has_memory_of_a_model(const ExpectationArguments& asked, const json::Value& receipt) {
  const std::optional<json::Value> limits = receipt.find("limits");
  return asked.exact && !asked.memory_mb && limits &&
         integer_at(*limits, "memory_mb") > model::Limits().memory_mb &&
         std::ranges::any_of(asked.files,
                             [](const std::string& file) { return names_folder(file, "model"); });
}

void write_expected_limits(json::Writer& writer, const ExpectationArguments& asked,
                           const json::Value& receipt) {
  if (!asked.exact && !states_a_limit(asked)) return;
  writer.key("limits").begin_object();
  for (const ExpectedLimit& limit : expected_limits(asked)) {
    if (limit.name == "memory_mb" && has_memory_of_a_model(asked, receipt)) continue;
    if (limit.stated) {
      writer.member(limit.name, limit.stated);
    } else if (asked.exact) {
      writer.member(limit.name, implied_limit(limit, asked));
    }
  }
  if (asked.dev_null || asked.exact) writer.member("dev_null", std::uint64_t{asked.dev_null});
  writer.end_object();
}

std::string flags_for_unstated_limits(const ExpectationArguments& asked,
                                      const json::Value& receipt) {
  const std::optional<json::Value> limits = receipt.find("limits");
  std::string flags;
  if (!asked.exact || !limits) return flags;
  for (const ExpectedLimit& limit : expected_limits(asked)) {
    if (limit.name == "memory_mb" && has_memory_of_a_model(asked, receipt)) continue;
    // The state of a run has the same default size as the folder of `--out`.
    const bool is_state = limit.name == "files_bytes" && receipt.find("clock_ns");
    std::uint64_t usual = is_state ? kDefaultOutMb * kBytesPerLimitMb : limit.usual;
    if (limit.name == "gas" && receipt.find("checkpoints")) usual = model::kMaxCheckpointedGas;
    const std::uint64_t value = integer_at(*limits, limit.name);
    if (limit.stated || value == implied_limit(limit, asked).value_or(usual)) continue;
    if (!flags.empty()) flags += ' ';
    flags += flag_with_value(limit, value);
  }
  if (!asked.dev_null && integer_at(*limits, "dev_null") != 0) {
    flags += flags.empty() ? "--dev-null" : " --dev-null";
  }
  return flags;
}

}  // namespace vcp::cli
