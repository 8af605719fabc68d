// SPDX-License-Identifier: Apache-2.0
#include "python_imports.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <ranges>
#include <utility>

namespace vcp::cli {

namespace {

/// Longer names cannot be paths, and would make the result much larger than the source.
constexpr std::size_t kMaxDottedName = 255;

bool is_in_dotted_name(unsigned char c) {
  return std::isalnum(c) != 0 || c == '_' || c == '.' || c >= 0x80;
}

bool is_dotted_name(std::string_view token) {
  return !token.empty() && token.size() <= kMaxDottedName &&
         std::ranges::all_of(token, is_in_dotted_name);
}

/// Splits Python into dotted names, strings, ends of statements and single other characters.
class PythonTokens {
 public:
  explicit PythonTokens(std::string_view source) : rest_(source) {}

  /// Returns the next token, or "" at the end.
  std::string_view next() {
    while (!rest_.empty()) {
      const std::string_view token = rest_.substr(0, length());
      rest_.remove_prefix(token.size());
      const char first = token.front();
      if (first == '(') ++depth_;
      if (first == ')' && depth_ > 0) --depth_;
      if (first == '\n' ? depth_ == 0 : !std::string_view(" \t\r\f#\\(").contains(first)) {
        return token;
      }
    }
    return {};
  }

 private:
  [[nodiscard]] std::size_t length() const {
    if (rest_.starts_with('#')) return rest_.find('\n');
    if (rest_.starts_with('\\')) return rest_.starts_with("\\\r\n") ? 3 : 2;
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return string_length();
    const auto name = std::ranges::find_if_not(rest_, is_in_dotted_name) - rest_.begin();
    return std::max<std::size_t>(static_cast<std::size_t>(name), 1);
  }

  [[nodiscard]] std::size_t string_length() const {
    const bool is_long = rest_.starts_with(std::string(3, rest_.front()));
    const std::string_view quotes = rest_.substr(0, is_long ? 3 : 1);
    std::size_t end = quotes.size();
    while (end < rest_.size() && !rest_.substr(end).starts_with(quotes)) {
      end += rest_[end] == '\\' ? 2U : 1U;
    }
    return end + quotes.size();
  }

  std::string_view rest_;
  std::size_t depth_ = 0;  ///< of round brackets, in which a statement continues on the next line
};

/// Returns the dotted names in code, also in the fields of its formatted strings.
std::set<std::string> dotted_names(std::string_view source) {
  std::set<std::string> names;
  PythonTokens tokens(source);
  std::string_view last;
  for (auto token = tokens.next(); !token.empty(); token = tokens.next()) {
    if (is_dotted_name(token)) names.emplace(token);
    if (std::exchange(last, token) != "f") continue;
    for (const auto field : token | std::views::split('{') | std::views::drop(1)) {
      PythonTokens inner{std::string_view(field)};
      for (auto name = inner.next(); !name.empty() && name != "}"; name = inner.next()) {
        if (is_dotted_name(name)) names.emplace(name);
      }
    }
  }
  return names;
}

}  // namespace

std::set<std::string> python_imports(std::string_view source) {
  if (source.starts_with("\xEF\xBB\xBF")) source.remove_prefix(3);  // a byte order mark
  std::set<std::string> names;
  PythonTokens tokens(source);
  std::string_view before_last;
  std::string_view last = "\n";
  bool always_runs = false;
  for (auto token = tokens.next(); !token.empty(); token = tokens.next()) {
    if (last == "\n") {
      const auto start = static_cast<std::size_t>(token.data() - source.data());
      const bool is_indented = start > 0 && source[start - 1] != '\n';
      always_runs = !is_indented && (token == "import" || token == "from");
    }
    if (always_runs && token == "import") {
      std::string prefix;
      if (before_last == "from" && is_dotted_name(last)) {
        prefix = *names.emplace(last).first + (last.ends_with('.') ? "" : ".");
      }
      do {
        token = tokens.next();
        if (!is_dotted_name(token)) break;
        names.insert(prefix + std::string(token));
        token = tokens.next();
        if (token == "as" && !tokens.next().empty()) token = tokens.next();
      } while (token == ",");
    }
    before_last = std::exchange(last, token);
  }
  return names;
}

std::string python_clock_reading(std::string_view source) {
  constexpr auto kReadings =
      std::to_array<std::string_view>({"time.time",       "time_ns",       "perf_counter",
                                       "perf_counter_ns", "process_time",  "process_time_ns",
                                       "time.monotonic",  "monotonic_ns",  "time.localtime",
                                       "time.gmtime",     "time.strftime", "timeit.timeit",
                                       "timeit.repeat",   "default_timer", "cProfile",
                                       "os.times",        "now",           "utcnow",
                                       "datetime.today",  "date.today",    "getpid",
                                       "current_process"});
  std::set<std::string> names = python_imports(source);
  names.merge(dotted_names(source));
  // Simulations often call their own time `now`.
  const bool has_dates = names.contains("datetime") || names.contains("pandas");
  for (const std::string& name : names) {
    for (const std::string_view reading : kReadings) {
      if (!name.ends_with(reading) || (reading == "now" && (!has_dates || name == reading)))
        continue;
      if (name == reading || name[name.size() - reading.size() - 1] == '.') return name;
    }
  }
  return {};
}

}  // namespace vcp::cli
