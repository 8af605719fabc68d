// SPDX-License-Identifier: Apache-2.0
#include "python_clock.hpp"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "python_tokens.hpp"

namespace vcp::cli {

namespace {

/// Without this limit, calls inside calls would take quadratic time.
constexpr std::size_t kMaxArgumentBytes = 1000;

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

/// Returns the first token of each argument, if the text begins with the brackets of a call.
std::optional<std::vector<std::string_view>> arguments_of(std::string_view text) {
  const std::string_view call = text.substr(0, kMaxArgumentBytes);
  const std::size_t first = call.find_first_not_of(" \t");
  if (first == std::string_view::npos || call[first] != '(') return std::nullopt;
  std::vector<std::string_view> arguments;
  PythonTokens tokens(call);
  bool begins = true;
  for (auto token = tokens.next(); !token.empty() && tokens.depth() > 0; token = tokens.next()) {
    if (begins) arguments.push_back(token);
    begins = token == "," && tokens.depth() == 1;
  }
  return arguments;
}

/// `after` is the text that follows the name.
bool reads_clock(std::string_view name, std::string_view after) {
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) return false;
  const std::string_view module = name.substr(0, dot);
  std::string_view function = name.substr(name.rfind('.') + 1);
  if (module == "time") {
    if (is_one_of(function, {"localtime", "gmtime", "ctime", "asctime", "strftime"})) {
      const auto arguments = arguments_of(after);
      return arguments && arguments->size() == (function == "strftime" ? 1U : 0U);
    }
    if (function.ends_with("_ns")) function.remove_suffix(3);
    return is_one_of(function, {"time", "monotonic", "perf_counter", "process_time", "thread_time",
                                "clock_gettime"});
  }
  if (is_one_of(module, {"numpy", "pandas"}) &&
      is_one_of(function, {"datetime64", "Timestamp", "to_datetime"})) {
    const auto arguments = arguments_of(after);
    return arguments && !arguments->empty() &&
           is_one_of(arguments->front(), {"'now'", "\"now\"", "'today'", "\"today\""});
  }
  if (is_one_of(module, {"datetime", "pandas"})) {
    return is_one_of(function, {"now", "utcnow", "today"});
  }
  return is_one_of(module, {"timeit", "cProfile", "profile"}) ||
         is_one_of(name,
                   {"os.times", "os.getpid", "threading.get_ident", "threading.get_native_id",
                    "multiprocessing.current_process", "multiprocessing.process.current_process",
                    "uuid.uuid1", "uuid.uuid6", "uuid.uuid7"});
}

class ClockSearch {
 public:
  explicit ClockSearch(std::span<const PythonImport> imports) {
    for (const PythonImport& import : imports) {
      const std::string_view name = import.name;
      if (import.variable == name) {
        const std::string_view package = name.substr(0, name.find('.'));
        imported_[package] = package;
      } else if (import.variable != "*") {
        imported_[import.variable] = name;
      } else if (is_one_of(name, {"datetime", "os", "time"})) {
        starred_.insert(name);
      }
    }
  }

  [[nodiscard]] std::string in_code(std::string_view source) const {
    PythonTokens tokens(source);
    std::string_view last;
    bool is_import = false;
    for (auto token = tokens.next(); !token.empty(); token = tokens.next()) {
      is_import = token == "import" || (is_import && token != "\n" && token != ";");
      std::string found;
      if (is_one_of(last, {"f", "F", "rf", "fr"}) && !is_dotted_name(token)) {
        found = in_formatted_string(token);
      } else if (!is_import && last != "from") {
        found = in_name(token, tokens.rest());
      }
      if (!found.empty()) return found;
      last = token;
    }
    return {};
  }

 private:
  [[nodiscard]] std::string in_formatted_string(std::string_view text) const {
    for (const auto field : text | std::views::split('{') | std::views::drop(1)) {
      PythonTokens tokens{std::string_view(field)};
      for (auto token = tokens.next(); !token.empty() && token != "}"; token = tokens.next()) {
        if (std::string found = in_name(token, tokens.rest()); !found.empty()) return found;
      }
    }
    return {};
  }

  [[nodiscard]] std::string in_name(std::string_view token, std::string_view after) const {
    if (!is_dotted_name(token) || token.starts_with('.')) return {};
    const std::string_view variable = token.substr(0, token.find('.'));
    if (const auto import = imported_.find(variable); import != imported_.end()) {
      std::string name = std::string(import->second).append(token.substr(variable.size()));
      if (reads_clock(name, after)) return name;
    }
    for (const std::string_view module : starred_) {
      std::string name = std::string(module).append(".").append(token);
      if (reads_clock(name, after)) return name;
    }
    return {};
  }

  std::map<std::string_view, std::string_view> imported_;  ///< full names, by their variables
  std::set<std::string_view> starred_;
};

}  // namespace

std::string python_clock_reading(std::string_view source, std::span<const PythonImport> imports) {
  return ClockSearch(imports).in_code(source);
}

}  // namespace vcp::cli
