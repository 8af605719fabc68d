// SPDX-License-Identifier: Apache-2.0
#include "sweep.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <string_view>

#include "base/csv/csv.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::uint64_t kMaxTasks = 1'000'000;
/// The server's limit for a task. Checking it here keeps the searches by name short.
constexpr std::size_t kMaxParameters = 64;
/// Limits placeholder expansion, since many placeholders with a long value could exhaust memory.
/// This is four times the largest request that a server accepts by default.
constexpr std::size_t kMaxInsertedBytes = std::size_t{64} << 20;
constexpr std::string_view kIndex = "index";
constexpr std::string_view kRun = "run";

/// Returns whether text in braces looks like a parameter name rather than, say, JSON.
bool is_name(std::string_view text) {
  return !text.empty() && std::isalpha(static_cast<unsigned char>(text.front())) != 0 &&
         std::ranges::all_of(text, [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.' || c == ' ';
         });
}

/// Lists the parameter names, for appending to an error message.
std::string names_of(const Parameters& parameters) {
  std::string text;
  for (const auto& [name, value] : parameters)
    text += (text.empty() ? "; there are " : ", ") + name;
  return text;
}

const std::string* find_parameter(const Parameters& parameters, std::string_view name) {
  const auto found = std::ranges::find(
      parameters, name, [](const auto& each) { return std::string_view(each.first); });
  return found == parameters.end() ? nullptr : &found->second;
}

/// A subset of Python's formats: `[0][WIDTH]d`, `0WIDTH`, and `[0][WIDTH][.PRECISION]` with e, f
/// or g.
struct NumberFormat {
  char fill = ' ';
  std::size_t width = 0;
  int precision = 6;
  char type = 'd';
};

std::optional<NumberFormat> parse_format(std::string_view text) {
  const auto take_count = [&text] {
    std::string_view digits = text.substr(0, 2);
    const int count = take_number<std::uint8_t>(digits).value_or(0);
    text = std::string_view(digits.begin(), text.end());
    return count;
  };
  NumberFormat format;
  if (text.starts_with('0')) {
    format.fill = '0';
    text.remove_prefix(1);
  }
  format.width = static_cast<std::size_t>(take_count());
  // `{n:3}` is a JavaScript object, not a format.
  if (text == "d" || (text.empty() && format.fill == '0' && format.width > 0)) return format;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    if (text.size() < 2) return std::nullopt;
    format.precision = take_count();
  }
  if (text != "e" && text != "f" && text != "g") return std::nullopt;
  format.type = text.front();
  return format;
}

/// Formats a number. An error's message continues a sentence that begins with the value.
Result<std::string> format_number(const std::string& value, const NumberFormat& format) {
  const char* const wrong_kind = format.type == 'd' ? "is not a whole number" : "is not a number";
  if (!is_plain_number(value)) return fail(Code::invalid, wrong_kind);
  // A long double represents every 64-bit integer exactly.
  const long double whole = std::strtold(value.c_str(), nullptr);
  const double real = std::strtod(value.c_str(), nullptr);
  if (format.type == 'd' && whole != std::trunc(whole)) return fail(Code::invalid, wrong_kind);
  if (format.type == 'd' ? std::abs(whole) >= 0x1p64L : !std::isfinite(real)) {
    return fail(Code::invalid, "is too large for this format");
  }
  std::string text;
  if (format.type == 'd') {
    text = (whole < 0 ? "-" : "") + std::to_string(static_cast<std::uint64_t>(std::abs(whole)));
  } else {
    std::array<char, 512> digits{};  // Fits 309 digits before the point and 99 after it.
    std::chars_format style = std::chars_format::general;
    if (format.type == 'e') style = std::chars_format::scientific;
    if (format.type == 'f') style = std::chars_format::fixed;
    char* const first = digits.data();
    text.assign(first,
                std::to_chars(first, first + digits.size(), real, style, format.precision).ptr);
  }
  const std::size_t after_sign = format.fill == '0' && text.starts_with('-') ? 1 : 0;
  return text.insert(after_sign, format.width - std::min(format.width, text.size()), format.fill);
}

/// A pair of braces with no other braces between them.
struct Braces {
  std::size_t begin = 0;
  std::size_t end = 0;  ///< one past the closing brace
  std::string_view name;
  std::optional<NumberFormat> format;
};

std::optional<Braces> next_braces(std::string_view text, std::size_t from,
                                  const Parameters& parameters) {
  const std::size_t close = text.find('}', text.find('{', from));
  if (close == std::string_view::npos) return std::nullopt;
  const std::size_t open = text.rfind('{', close);
  Braces braces{.begin = open,
                .end = close + 1,
                .name = text.substr(open + 1, close - open - 1),
                .format = std::nullopt};
  const std::size_t colon = braces.name.rfind(':');
  if (colon == std::string_view::npos || find_parameter(parameters, braces.name) != nullptr) {
    return braces;
  }
  braces.format = parse_format(braces.name.substr(colon + 1));
  if (braces.format) braces.name = braces.name.substr(0, colon);
  return braces;
}

bool is_placeholder(std::string_view name, const Parameters& parameters) {
  return name == kIndex || find_parameter(parameters, name) != nullptr;
}

/// Returns whether the text looks like a mistyped placeholder: `{ day }`, `{day:>3}`, `{day+1}`.
bool resembles_placeholder(std::string_view content, const Parameters& parameters) {
  content.remove_prefix(std::min(content.find_first_not_of(' '), content.size()));
  const auto begins = [content](std::string_view name) {
    if (!content.starts_with(name)) return false;
    const std::string_view rest = content.substr(name.size());
    return rest.empty() || std::string_view(" :!=+*/%[|,").contains(rest.front());
  };
  return begins(kIndex) ||
         std::ranges::any_of(parameters, [&](const auto& each) { return begins(each.first); });
}

/// Returns whether `text` ends inside a JSON string. `in_string` says whether it starts inside one.
bool ends_in_string(std::string_view text, bool in_string) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') in_string = !in_string;
    if (text[i] == '\\') ++i;
  }
  return in_string;
}

/// Replaces the placeholders in `text`, and adds the size of the inserted values to `inserted`.
Result<std::string> fill_text(std::string_view text, const Parameters& parameters,
                              std::uint32_t index, bool is_json, std::size_t& inserted) {
  std::string filled;
  std::size_t copied = 0;
  bool in_string = false;
  for (auto braces = next_braces(text, 0, parameters); braces;
       braces = next_braces(text, braces->end, parameters)) {
    const std::string name(braces->name);
    if (!is_placeholder(name, parameters)) {
      if (!is_name(name)) continue;
      return fail(Code::invalid,
                  "there is no parameter '" + name + "'" + names_of(parameters) +
                      (name == kRun ? "; {run} needs count = N above [parameters]" : ""));
    }
    const std::string value =
        name == kIndex ? std::to_string(index) : *find_parameter(parameters, name);
    const auto shown = braces->format ? format_number(value, *braces->format) : value;
    if (!shown) {
      return fail(Code::invalid,
                  std::string(text.substr(braces->begin, braces->end - braces->begin)) + ": '" +
                      value + "' " + shown.error().message);
    }
    inserted += value.size();
    if (inserted > kMaxInsertedBytes) {
      return fail(Code::invalid, "the values of its placeholders have more than " +
                                     std::to_string(kMaxInsertedBytes >> 20) +
                                     " MiB; put long text into a file and name that in input");
    }
    const std::string_view before = text.substr(copied, braces->begin - copied);
    copied = braces->end;
    filled += before;
    in_string = is_json && ends_in_string(before, in_string);
    if (in_string) {
      // Escape the value, or the program would read the \t in C:\temp as a tab.
      const std::string quoted = json::quote(*shown);
      filled.append(quoted, 1, quoted.size() - 2);
    } else {
      filled += *shown;
    }
  }
  return filled.append(text.substr(copied));
}

std::vector<std::string*> template_members(Submission& submission) {
  std::vector<std::string*> texts{&submission.input, &submission.inputs, &submission.function,
                                  &submission.args};
  for (std::string& argument : submission.argv) texts.push_back(&argument);
  for (std::string& variable : submission.env) texts.push_back(&variable);
  for (std::string& file : submission.files) texts.push_back(&file);
  for (std::string& file : submission.files_from) texts.push_back(&file);
  return texts;
}

}  // namespace

Result<> Combinations::check_room(std::size_t more) const {
  std::size_t count = more;
  for (const List& list : lists_) count += list.names.size();
  if (count <= kMaxParameters) return {};
  return fail(Code::invalid,
              "a task can have at most " + std::to_string(kMaxParameters) + " parameters, not " +
                  std::to_string(count) +
                  "; put the values of each task into a file and name that in input");
}

Result<> Combinations::add(std::vector<std::string> names,
                           std::vector<std::vector<std::string>> rows) {
  VCP_TRY(check_room(names.size()));
  for (const std::string& name : names) {
    const bool taken =
        name == kIndex || name == kRun || std::ranges::any_of(lists_, [&name](const List& list) {
          return std::ranges::find(list.names, name) != list.names.end();
        });
    if (taken) return fail(Code::invalid, "there is already a parameter called '" + name + "'");
  }
  lists_.push_back({.names = std::move(names), .rows = std::move(rows)});
  return {};
}

Result<std::uint32_t> Combinations::count() const {
  std::uint64_t count = repeated_;
  for (const List& list : lists_) {
    count *= list.rows.size();
    if (count > kMaxTasks) break;
  }
  if (count == 0) return fail(Code::invalid, "there are no parameters to run it with");
  if (count > kMaxTasks) {
    return fail(Code::invalid,
                "the parameters have more than " + std::to_string(kMaxTasks) + " combinations");
  }
  return static_cast<std::uint32_t>(count);
}

Parameters Combinations::at(std::uint32_t index) const {
  std::uint64_t rest = index / repeated_;
  std::vector<const std::vector<std::string>*> chosen(lists_.size());
  for (std::size_t i = lists_.size(); i-- > 0;) {
    chosen[i] = &lists_[i].rows[rest % lists_[i].rows.size()];
    rest /= lists_[i].rows.size();
  }
  Parameters parameters;
  for (std::size_t i = 0; i < lists_.size(); ++i) {
    for (std::size_t column = 0; column < lists_[i].names.size(); ++column) {
      parameters.emplace_back(lists_[i].names[column], (*chosen[i])[column]);
    }
  }
  if (numbered_) parameters.emplace_back(kRun, std::to_string(index % repeated_));
  return parameters;
}

Result<std::string> fill_in(const std::string& text, const Parameters& parameters,
                            std::uint32_t index) {
  std::size_t inserted = 0;
  return fill_text(text, parameters, index, false, inserted);
}

Result<Submission> fill_in(Submission pattern, const Parameters& parameters, std::uint32_t index) {
  std::size_t inserted = 0;
  for (std::string* text : template_members(pattern)) {
    const bool is_json = text == &pattern.inputs || text == &pattern.args;
    VCP_TRY_ASSIGN(std::string filled, fill_text(*text, parameters, index, is_json, inserted));
    *text = std::move(filled);
  }
  VCP_TRY(check(pattern));
  if (const std::string* run = find_parameter(parameters, kRun)) {
    pattern.seed = pattern.seed.value_or(0) + std::stoull(*run);
  }
  pattern.parameters = parameters;
  pattern.set_index = index;
  return pattern;
}

std::vector<std::string> templates_of(Submission submission) {
  std::vector<std::string> texts;
  for (std::string* text : template_members(submission)) texts.push_back(std::move(*text));
  return texts;
}

Placeholders find_placeholders(std::string_view text, const Parameters& parameters) {
  Placeholders found;
  for (auto braces = next_braces(text, 0, parameters); braces;
       braces = next_braces(text, braces->end, parameters)) {
    const std::string written(text.substr(braces->begin, braces->end - braces->begin));
    if (!is_placeholder(braces->name, parameters)) {
      if (!resembles_placeholder(braces->name, parameters)) continue;
      found.warnings.push_back(written +
                               " is passed on as it is: a placeholder is written like {name}, "
                               "{name:03d} or {name:.2f}");
      continue;
    }
    found.names.emplace_back(braces->name);
    if (braces->format) found.formatted.emplace_back(braces->name, written);
    const std::string_view before = text.substr(0, braces->begin);
    if (before.ends_with('$')) {
      found.warnings.push_back("$" + written + " keeps its $: the placeholder is " + written);
    } else if (before.ends_with('{') && text.substr(braces->end).starts_with('}')) {
      found.warnings.push_back("{" + written + "} keeps its outer braces: the placeholder is " +
                               written);
    }
  }
  return found;
}

bool uses_placeholder(const Submission& pattern, const std::string& name) {
  return std::ranges::any_of(templates_of(pattern), [&name](const std::string& text) {
    return std::ranges::count(find_placeholders(text, {{name, "0"}}).names, name) > 0;
  });
}

}  // namespace vcp::cli
