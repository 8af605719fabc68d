// SPDX-License-Identifier: Apache-2.0
// Reads and writes the TOML file of a program's settings.
#include <toml++/toml.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <sstream>
#include <string>

#include "options.hpp"
#include "passwords.hpp"
#include "toml_values.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/text/utf8.hpp"
#include "vcp/base/try.hpp"
#include "vcp/config/config.hpp"

namespace vcp {
namespace {

using config::assign, config::invalid, config::is_integer, config::Settings, config::Texts,
    config::wanted;

constexpr std::size_t kMaxFileBytes = 1 << 20;
constexpr std::size_t kMaxSuggestions = 20;

/// Returns the number of the first line that is not valid UTF-8, or nullopt if all lines are.
std::optional<std::size_t> line_of_other_encoding(std::string_view text) {
  std::size_t line = 1;
  while (!text.empty()) {
    const std::size_t length = utf8_sequence(text);
    if (length == 0) return line;
    if (text.front() == '\n') ++line;
    text.remove_prefix(length);
  }
  return std::nullopt;
}

std::string_view line_of(std::string_view text, std::size_t line) {
  for (; line > 1; --line) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text.substr(0, text.find('\n'));
}

/// Returns a hint of the form " (…)" for an invalid TOML line whose value appears to be missing its
/// quotes, and "" otherwise.
std::string quoting_advice(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) return {};
  std::string value(trim<is_white_space>(text.substr(equals + 1, text.find(" #") - equals - 1)));
  for (const std::string_view quote : {"\u201C", "\u201D", "\u201E", "\u2018", "\u2019"}) {
    if (value.starts_with(quote)) value.erase(0, quote.size());
    if (value.ends_with(quote)) value.erase(value.size() - quote.size());
  }
  if (value.empty() || value.find_first_of("\"'\\[]{}=") != std::string::npos) return {};
  const std::string word = lower_case(value);
  constexpr std::array<std::string_view, 6> kBooleans{"true", "false", "yes", "no", "on", "off"};
  if (std::ranges::find(kBooleans, word) != kBooleans.end()) return " (write true or false)";
  return " (text needs quotes: " + std::string(trim<is_white_space>(text.substr(0, equals))) +
         " = \"" + value + "\")";
}

/// Explains a syntax error in `line`. The TOML parser's own message may quote part of the line.
std::string syntax_problem(const toml::parse_error& error, std::string_view line) {
  if (!may_have_password(line)) return std::string(error.description()) + quoting_advice(line);
  return "is not valid TOML (text needs quotes, and inside double quotes \\ and \" must be "
         "escaped with \\); the line is not shown, because it may contain a password";
}

/// Applies a TOML file to the settings that are not already set.
class SettingsFile {
 public:
  SettingsFile(std::string path, const Settings& settings, std::string_view free, Texts json_keys)
      : path_(std::move(path)),
        settings_(settings),
        free_(free),
        json_keys_(std::move(json_keys)) {}

  Result<> apply() {
    VCP_TRY_ASSIGN(const std::string text, read_text_file(path_, kMaxFileBytes));
    if (const auto line = line_of_other_encoding(text)) {
      return fail(Code::malformed, path_ + ":" + std::to_string(*line) +
                                       ": is not UTF-8, but perhaps Windows-1252 (\"ANSI\") or "
                                       "Latin-1: save the file as UTF-8");
    }
    try {
      VCP_TRY(apply_table(toml::parse(text, path_), {}));
      return outcome_;
    } catch (const toml::parse_error& error) {
      const std::string_view line = line_of(text, error.source().begin.line);
      return fail(Code::malformed, at(error.source()) + ": " + syntax_problem(error, line));
    }
  }

  /// Returns the free-form table, whose keys are not options.
  [[nodiscard]] FreeTable take_free() { return std::move(free_values_); }

  [[nodiscard]] UnusedSettings take_unused() { return std::move(unused_); }

 private:
  /// Applies the keys of a table. `path` is their prefix, such as "tls.", or "" at the top level.
  Result<> apply_table(const toml::table& table, const std::string& path) {
    for (const auto& [name, node] : table) {
      const std::string key = path + std::string(name.str());
      const toml::table* const inner = node.as_table();
      if (inner != nullptr && !free_.empty() && key == free_) {
        VCP_TRY(read_free(*inner));
      } else if (inner != nullptr && !takes_table(key)) {
        VCP_TRY(apply_table(*inner, key + "."));
      } else {
        apply_entry(node, key);
      }
    }
    return {};
  }

  Result<> read_free(const toml::table& table) {
    for (const auto& [name, entry] : in_file_order(table)) {
      const toml::node& node = *entry;
      const std::string subject = at(node.source()) + ": " + name;
      Texts& values = free_values_.emplace_back(name, Texts()).second;
      const toml::array* const array = node.as_array();
      const std::size_t count = array == nullptr ? 1 : array->size();
      for (std::size_t i = 0; i < count; ++i) {
        const toml::node& item = array == nullptr ? node : (*array)[i];
        auto text = text_of(item);
        if (!text)
          return invalid(array == nullptr ? subject : item_of(subject, i), why_no_text(item));
        values.push_back(*std::move(text));
      }
    }
    return {};
  }

  static std::string item_of(const std::string& subject, std::size_t index) {
    return subject + ": item " + std::to_string(index + 1);
  }

  /// Explains why text_of() rejects a value.
  static std::string_view why_no_text(const toml::node& node) {
    if (node.is_array()) return "is a list inside a list; write it in quotes to pass it on as text";
    if (node.is_table())
      return "expected a string, a number, a boolean or a list of them, not a table";
    return "is a date or a time; write it in quotes to pass it on as text";
  }

  /// Applies one entry. An error is only noted, so that the later entries are checked too.
  void apply_entry(const toml::node& node, const std::string& key) {
    std::string name = key;
    std::ranges::replace(name, '.', '_');
    const Result<> applied = apply_value(node, name, at(node.source()) + ": " + key);
    if (applied) return;
    unused_.invalid.emplace(name, applied.error().message);
    if (outcome_) outcome_ = applied;
  }

  Result<> apply_value(const toml::node& node, const std::string& name,
                       const std::string& subject) {
    CLI::Option* const option = settings_.find(name);
    if (option == nullptr) {
      // Searching is slow, and the wrong file can have thousands of unknown keys.
      const bool suggests = unused_.invalid.size() < kMaxSuggestions;
      return invalid(subject,
                     "is not a setting" + (suggests ? settings_.suggestion_for(name) : ""));
    }
    const auto [first, is_new] = lines_.emplace(name, node.source().begin.line);
    if (!is_new) return invalid(subject, "is already set on line " + std::to_string(first->second));
    VCP_TRY(check_hides_no_setting(node, name));

    const bool is_json = !node.is_value() && takes_json(name);
    if (is_json && node.is_table() && node.as_table()->empty()) {
      unused_.empty_tables.insert(name);
      return {};
    }
    VCP_TRY_ASSIGN(Texts values,
                   is_json ? read_json(node, subject) : read_values(node, *option, subject));
    if (values.empty()) return {};
    if (option->count() == 0) return assign(*option, values, subject);
    unused_.overridden.emplace(name, std::move(values));
    return {};
  }

  [[nodiscard]] bool takes_json(const std::string& key) const {
    return std::ranges::count(json_keys_, key) > 0 || kind_of(*settings_.find(key)) == Kind::json;
  }

  /// Returns whether a table of this name is one option's value, rather than a prefix.
  [[nodiscard]] bool takes_table(const std::string& key) const {
    const CLI::Option* const option = settings_.find(key);
    return option != nullptr && (takes_json(key) || option->get_option_text() == "K=V");
  }

  /// Refuses a setting below a heading such as [env], where it would silently become a member.
  Result<> check_hides_no_setting(const toml::node& node, const std::string& name) const {
    const toml::table* const table = node.as_table();
    if (table == nullptr || table->is_inline()) return {};
    for (const auto& [key, member] : in_file_order(*table)) {
      if (settings_.find(key) == nullptr) continue;
      return invalid(at(member->source()) + ": " + key, "as a setting, it belongs above [" + name +
                                                            "]; as a member, write " + name +
                                                            " = { " + key + " = ... }");
    }
    return {};
  }

  static Result<Texts> read_json(const toml::node& node, const std::string& subject) {
    if (auto text = json_of(node)) return Texts{*std::move(text)};
    return invalid(subject, "expected strings, numbers and booleans, in at most " +
                                std::to_string(kMaxJsonNesting) + " levels of lists and tables");
  }

  static Result<Texts> read_pairs(const toml::table& table, const std::string& subject) {
    Texts pairs;
    for (const auto& [key, member] : in_file_order(table)) {
      if (key.contains('=')) return invalid(subject + "." + key, "a name cannot contain =");
      // A version such as 3.10 would become 3.1.
      const auto text = member->is_floating_point() ? std::nullopt : text_of(*member);
      if (!text) return invalid(subject + "." + key, "expected a string, an integer or a boolean");
      pairs.push_back(key + "=" + *text);
    }
    return pairs;
  }

  static Result<Texts> read_values(const toml::node& node, const CLI::Option& option,
                                   const std::string& subject) {
    if (const toml::table* const table = node.as_table()) return read_pairs(*table, subject);
    Texts values;
    const toml::array* const array = takes_several(option) ? node.as_array() : nullptr;
    if (array == nullptr) {
      VCP_TRY_ASSIGN(std::string value, read_scalar(node, option, subject));
      values.push_back(std::move(value));
      return values;
    }
    for (const toml::node& element : *array) {
      Result<std::string> value = read_scalar(element, option, item_of(subject, values.size()));
      if (!value && element.is_number() && kind_of(option) == Kind::text) {
        value.error().message += " (text needs quotes: \"" + text_of(element).value_or("") + "\")";
      }
      VCP_TRY(value);
      values.push_back(*std::move(value));
    }
    return values;
  }

  /// Converts a value to the text that a flag would supply. Its TOML type must suit the option.
  static Result<std::string> read_scalar(const toml::node& node, const CLI::Option& option,
                                         const std::string& subject) {
    const Kind kind = kind_of(option);
    const bool may_be_number = kind != Kind::boolean && kind != Kind::text;
    const bool suits = (node.is_boolean() && kind == Kind::boolean) ||
                       (node.is_integer() && may_be_number) ||
                       (node.is_floating_point() && may_be_number && !is_integer(option)) ||
                       (node.is_string() && kind != Kind::boolean && !is_number(option));
    if (!suits) return invalid(subject, "expected " + wanted(option));
    return text_of(node).value_or("");
  }

  [[nodiscard]] std::string at(const toml::source_region& source) const {
    return path_ + ":" + std::to_string(source.begin.line);
  }

  const std::string path_;
  const Settings& settings_;
  const std::string_view free_;
  const Texts json_keys_;
  FreeTable free_values_;
  UnusedSettings unused_;
  Result<> outcome_;  ///< the error of the first invalid entry
  std::map<std::string, toml::source_index> lines_;
};

/// Converts values that the option has accepted to the TOML type that SettingsFile expects of it.
toml::array to_toml(const CLI::Option& option, const Texts& values) {
  toml::array array;
  for (const std::string& value : values) {
    if (kind_of(option) == Kind::boolean) {
      array.push_back(CLI::detail::to_flag_value(value) > 0);
    } else if (is_integer(option)) {
      array.push_back(static_cast<std::int64_t>(std::strtoll(value.c_str(), nullptr, 0)));
    } else if (is_number(option)) {
      array.push_back(std::strtod(value.c_str(), nullptr));
    } else {
      array.push_back(value);
    }
  }
  return array;
}

}  // namespace

Result<FreeTable> read_settings_file(CLI::App& app, const std::string& path, std::string_view free,
                                     Texts json_keys, UnusedSettings* unused) {
  const Settings settings(app);
  SettingsFile file(path, settings, free, std::move(json_keys));
  const Result<> applied = file.apply();
  if (unused != nullptr) *unused = file.take_unused();
  VCP_TRY(applied);
  return file.take_free();
}

std::string format_settings_file(CLI::App& app, const SettingValues& replaced) {
  toml::table table;
  const Settings settings(app);
  for (const auto& [key, option] : settings.all()) {
    const auto other = replaced.find(key);
    toml::array values =
        to_toml(*option, other != replaced.end() ? other->second : option->results());
    if (values.empty() || settings.find(key) == nullptr) continue;
    if (takes_several(*option)) {
      table.insert(key, std::move(values));
    } else {
      table.insert(key, values.back());
    }
  }
  std::ostringstream text;
  text << toml::toml_formatter(table, toml::format_flags::allow_unicode_strings);
  return text.str();
}

}  // namespace vcp
