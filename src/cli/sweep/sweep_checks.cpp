// SPDX-License-Identifier: Apache-2.0
#include "sweep_checks.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/csv/csv_values.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::string_view kReplicateAdvice =
    "for replicates with independent random numbers, use count = N";

/// Converts a parameter name to the corresponding flag, such as --max-time-sec.
std::string flag_named(std::string name) {
  std::ranges::transform(name, name.begin(), [](unsigned char c) {
    return c == '_' ? '-' : static_cast<char>(std::tolower(c));
  });
  return "--" + name;
}

/// Warns about placeholders in the settings that are the same for all tasks.
void warn_about_fixed_settings(const CLI::App& app, const Parameters& parameters) {
  constexpr std::array<const char*, 8> kFixed{"program", "out",   "csv",    "name",
                                              "tag",     "label", "region", "keep-files"};
  for (const std::string setting : kFixed) {
    for (const std::string& value : app.get_option("--" + setting)->results()) {
      const std::vector<std::string> names = find_placeholders(value, parameters).names;
      if (names.empty()) continue;
      print_warning(setting + ": {" + names.front() + "} is not replaced in '" + value +
                    "': this setting is the same for all tasks");
    }
  }
}

/// Returns whether one argument looks like several, such as "--alpha {a}". If it is the only
/// argument, forms like "{a} {b}" and "fit.py --fast" also count.
bool is_command_line(std::string_view argument, bool is_only, const Parameters& parameters) {
  const std::size_t end = argument.find_first_of(" ={");
  if (argument.starts_with('-') && end != std::string_view::npos && argument[end] == ' ') {
    return end > 1;
  }
  if (!is_only || !argument.contains(' ')) return false;
  const bool has_placeholders_in_a_row =
      argument.contains("} {") && find_placeholders(argument, parameters).names.size() > 1;
  const std::string_view first_word = argument.substr(0, argument.find(' '));
  return has_placeholders_in_a_row || argument.contains(" --") || first_word.ends_with(".py") ||
         first_word.ends_with(".js");
}

void warn_about_arguments(const std::vector<std::string>& argv, const Parameters& parameters) {
  warn_about_odd_numbers("argv", argv);
  for (const std::string& argument : argv) {
    if (!is_command_line(argument, argv.size() == 1, parameters)) continue;
    print_warning("argv: '" + argument +
                  "' is passed on as one argument, including its spaces; for several, "
                  "write a list such as argv = [\"--alpha\", \"{alpha}\"]");
  }
}

/// Returns whether a file begins with the header row of a result table.
bool is_result_table(const std::string& path) {
  constexpr std::size_t kMaxHeadingBytes = std::size_t{64} << 10;
  std::string start(kMaxHeadingBytes, '\0');
  std::ifstream(path, std::ios::binary)
      .read(start.data(), static_cast<std::streamsize>(start.size()));
  const std::string_view heading = std::string_view(start).substr(0, start.find('\n'));
  return heading.starts_with("index,") && (heading.ends_with(",status,failure,output") ||
                                           heading.contains(",status,failure,output,") ||
                                           heading.ends_with(",status,failure,file") ||
                                           heading.ends_with(",status,failure,file,exit_code"));
}

bool is_verification_mode(std::string_view value) {
  constexpr std::array<std::string_view, 4> kModes{"quorum", "refereed", "recheck", "auto"};
  return std::ranges::find(kModes, value) != kModes.end();
}

/// Matches numbers such as 1e+05, which is how R writes 100000, and how TOML's 100000.0 arrives.
bool is_count_with_exponent(const std::string& text) {
  if (!text.contains("e+") || !is_plain_number(text)) return false;
  const double number = std::strtod(text.c_str(), nullptr);
  return number >= 1e5 && number < 1e15 && number == std::trunc(number);
}

}  // namespace

Result<> check_parameter_use(const CLI::App& app, const Submission& pattern,
                             const Parameters& parameters) {
  // `run` always affects the seed, and row names only label the results.
  std::set<std::string> used{"run", kRowName};
  for (const std::string& text : templates_of(pattern)) {
    const Placeholders found = find_placeholders(text, parameters);
    used.insert(found.names.begin(), found.names.end());
    for (const std::string& warning : found.warnings) print_warning(warning);
  }
  warn_about_fixed_settings(app, parameters);
  warn_about_arguments(pattern.argv, parameters);
  Result<> checked;
  std::vector<std::string> unused;
  for (const auto& [name, value] : parameters) {
    if (used.contains(name)) continue;
    const std::string flag = flag_named(name);
    const CLI::Option* const setting = app.get_option_no_throw(flag);
    if (flag == "--verify" && pattern.verify.empty() && is_verification_mode(value)) {
      checked = fail(Code::invalid, name + " is a parameter here, so nothing would be verified: " +
                                        "write verify = \"" + value + "\" above [parameters]");
    } else if (flag != "--file" && setting != nullptr && setting->get_configurable()) {
      print_warning(name + " is a parameter here, and nothing uses {" + name +
                    "}; as a setting it belongs above [parameters], with one value for all tasks");
    } else {
      unused.push_back(name);
    }
  }
  if (!unused.empty()) {
    print_warning("unused parameters: " + list_names(unused) +
                  "; the program only receives a parameter through a placeholder such as {" +
                  unused.front() + "}, for example in argv");
  }
  return checked;
}

void warn_about_odd_numbers(const std::string& name, const std::vector<std::string>& values) {
  const auto odd = std::ranges::find_if(values, has_typographic_minus);
  if (odd == values.end()) return;
  print_warning(name + ": '" + *odd +
                "' is passed on with its typographic minus sign, which "
                "programs do not read as one; write -");
}

Result<> check_values(const Parameters& parameters) {
  for (const auto& [name, value] : parameters) {
    if (std::ranges::none_of(value, [](unsigned char c) { return c < ' '; })) continue;
    return fail(Code::invalid,
                "the value of " + name +
                    " has a line break, a tab or another control "
                    "character; remove it, or put the text into a file and name that in input");
  }
  return {};
}

Result<> check_result_file(const std::string& path, const std::set<std::string>& inputs) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  std::error_code ignored;
  if (!parent.empty() && !std::filesystem::is_directory(parent, ignored)) {
    return fail(Code::io, path + " cannot be written: there is no folder " + parent.string());
  }
  if (!std::filesystem::is_regular_file(path, ignored) || is_result_table(path)) return {};
  for (const std::string& input : inputs) {
    if (!std::filesystem::equivalent(path, input, ignored)) continue;
    return fail(Code::invalid, path + ": the results would overwrite " + input +
                                   ", which this sweep reads; write them elsewhere");
  }
  return {};
}

Result<> check_target(const SetTarget& target, const std::set<std::string>& inputs) {
  if (!target.folder.empty()) {
    VCP_TRY(
        check_result_file((std::filesystem::path(target.folder) / kIndexFile).string(), inputs));
  }
  return check_result_file(target.csv, inputs);
}

RoundingCheck::RoundingCheck(const Submission& pattern, const Parameters& parameters) {
  for (const std::string& text : templates_of(pattern)) {
    const Placeholders found = find_placeholders(text, parameters);
    for (const auto& [name, placeholder] : found.formatted)
      by_placeholder_[placeholder].name = name;
    for (const std::string& name : found.names) {
      if (text.contains("{" + name + "}")) unformatted_.insert(name);
    }
  }
}

void RoundingCheck::add(const Parameters& parameters, std::uint32_t index) {
  for (const auto& [name, value] : parameters) {
    if (!is_count_with_exponent(value) || unformatted_.erase(name) == 0) continue;
    print_warning(name + " is passed on as " + value +
                  "; if the program expects an integer, write {" + name + ":d}");
  }
  for (auto& [placeholder, format] : by_placeholder_) {
    if (format.warned) continue;
    const Result<std::string> value = fill_in("{" + format.name + "}", parameters, index);
    const Result<std::string> text = fill_in(placeholder, parameters, index);
    if (!value || !text) continue;
    const std::string& first = format.value_by_text.try_emplace(*text, *value).first->second;
    if (std::strtod(first.c_str(), nullptr) == std::strtod(value->c_str(), nullptr)) continue;
    format.warned = true;
    print_warning(placeholder + " turns both " + first + " and " + *value + " into " + *text +
                  "; use more digits, or {" + format.name + "}");
  }
}

void ReplicateCheck::add(const Submission& task, std::uint32_t index) {
  // Without a seed or reuse, each task gets different random numbers.
  if (twins_ || (!task.seed && !task.reuse)) return;
  std::string given = std::to_string(task.seed.value_or(0));
  for (const std::string& text : templates_of(task)) given.append(1, '\0').append(text);
  const auto [first, is_new] = first_by_hash_.emplace(std::hash<std::string>()(given), index);
  if (!is_new) twins_.emplace(first->second, index);
}

bool ReplicateCheck::warn(const Combinations& all) const {
  if (!twins_) return false;
  const auto [first, second] = *twins_;
  print_warning(describe(all.at(first), first) + " and " + describe(all.at(second), second) +
                " get the same input and, through reuse, seed or count, the same random numbers, "
                "so their results are equal; " +
                std::string(kReplicateAdvice) + " instead");
  return true;
}

void warn_about_shared_seed(const Submission& pattern, const ModuleSummary& module,
                            std::uint32_t tasks, std::uint64_t runs) {
  if (!pattern.reuse || pattern.seed || tasks == 1 || runs > 1) return;
  if (!may_import(module, "random_get")) return;
  print_warning("with reuse, all tasks draw the same random numbers, those of seed 0; " +
                std::string(kReplicateAdvice) + ", or set seed if this is intended");
}

void warn_about_shared_clock(const Submission& pattern, const ModuleSummary& module,
                             std::uint64_t runs) {
  if (runs < 2 || pattern.running_clock) return;
  if (!may_import(module, "clock_time_get") || may_import(module, "random_get")) return;
  if (uses_placeholder(pattern, "run") || uses_placeholder(pattern, "index")) return;
  print_warning(
      "all replicates will be equal, because the program reads the same time in each and has no "
      "other source of randomness; use --running-clock, or pass it {run} as a seed");
}

}  // namespace vcp::cli
