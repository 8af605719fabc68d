// SPDX-License-Identifier: Apache-2.0
#include "cli/sweep_checks.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cli/warning.hpp"

namespace vcp::cli {

namespace {

constexpr std::string_view kReplicateAdvice =
    "for replicates with random numbers of their own, use count = N";

/// Returns the flag that a parameter is named like, such as --max-time-sec.
std::string flag_named(std::string name) {
  std::ranges::transform(name, name.begin(), [](unsigned char c) {
    return c == '_' ? '-' : static_cast<char>(std::tolower(c));
  });
  return "--" + name;
}

/// Warns of placeholders in the settings that are the same for all tasks.
void warn_of_fixed_settings(const CLI::App& app, const Parameters& parameters) {
  constexpr std::array<const char*, 8> kFixed{"program", "file", "out",   "csv",
                                              "name",    "tag",  "label", "region"};
  for (const std::string setting : kFixed) {
    for (const std::string& value : app.get_option("--" + setting)->results()) {
      const std::vector<std::string> names = find_placeholders(value, parameters).names;
      if (names.empty()) continue;
      print_warning(setting + ": {" + names.front() + "} is not replaced in '" + value +
                    "': this setting is the same for all tasks");
    }
  }
}

bool is_verification_mode(std::string_view value) {
  constexpr std::array<std::string_view, 4> kModes{"quorum", "refereed", "recheck", "auto"};
  return std::ranges::find(kModes, value) != kModes.end();
}

}  // namespace

Result<> check_parameter_use(const CLI::App& app, const Submission& pattern,
                             const Parameters& parameters) {
  std::set<std::string> used{"run"};  // as the seed
  for (const std::string& text : templates_of(pattern)) {
    const Placeholders found = find_placeholders(text, parameters);
    used.insert(found.names.begin(), found.names.end());
    for (const std::string& warning : found.warnings) print_warning(warning);
  }
  warn_of_fixed_settings(app, parameters);
  Result<> checked;
  std::vector<std::string> unused;
  for (const auto& [name, value] : parameters) {
    if (used.contains(name)) continue;
    const std::string flag = flag_named(name);
    if (flag == "--verify" && pattern.verify.empty() && is_verification_mode(value)) {
      checked = fail(Code::invalid, name + " is a parameter here, so nothing would be verified: " +
                                        "write verify = \"" + value + "\" above [parameters]");
    } else if (flag != "--file" && app.get_option_no_throw(flag) != nullptr) {
      print_warning(name + " is a parameter here, and nothing uses {" + name +
                    "}; as a setting it belongs above [parameters], with one value for all tasks");
    } else {
      unused.push_back(name);
    }
  }
  if (!unused.empty()) {
    print_warning("unused parameters: " + list_names(unused) +
                  "; the program gets one only where {" + unused.front() +
                  "} or the like is written, as in argv");
  }
  return checked;
}

void Replicates::add(const Submission& task, std::uint32_t index) {
  // Without either, each task has random numbers of its own.
  if (twins_ || (!task.seed && !task.reuse)) return;
  std::string given = std::to_string(task.seed.value_or(0));
  for (const std::string& text : templates_of(task)) given.append(1, '\0').append(text);
  const auto [first, is_new] = first_by_hash_.emplace(std::hash<std::string>()(given), index);
  if (!is_new) twins_.emplace(first->second, index);
}

bool Replicates::warn(const Combinations& all) const {
  if (!twins_) return false;
  const auto [first, second] = *twins_;
  print_warning(describe(all.at(first), first) + " and " + describe(all.at(second), second) +
                " get the same input and, through reuse, seed or count, the same random numbers, "
                "so their results are equal; " +
                std::string(kReplicateAdvice) + " instead");
  return true;
}

void warn_of_shared_seed(const Submission& pattern, const json::Value& module, std::uint32_t tasks,
                         std::uint64_t runs) {
  if (!pattern.reuse || pattern.seed || tasks == 1 || runs > 1) return;
  const auto imports = module.find("imports");
  const bool draws = !imports || std::ranges::any_of(*imports, [](const json::Item& import) {
    return import.value.as_string().value_or("").ends_with(".random_get");
  });
  if (!draws) return;
  print_warning("with reuse, all tasks draw the same random numbers, those of seed 0; " +
                std::string(kReplicateAdvice) + ", or set seed if this is intended");
}

}  // namespace vcp::cli
