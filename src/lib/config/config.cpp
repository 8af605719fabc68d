// SPDX-License-Identifier: Apache-2.0
#include "vcp/config/config.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <filesystem>
#include <ostream>
#include <ranges>
#include <string>
#include <vector>

#include "arguments.hpp"
#include "options.hpp"
#include "passwords.hpp"
#include "vcp/base/system/output.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/try.hpp"
#include "vcp/config/paths.hpp"

namespace vcp {
namespace {

using config::assign, config::invalid, config::is_integer, config::Settings, config::Texts;

/// Checks the numbers in all flags of the program and of the subcommands that were given.
Result<> check_numbers(const CLI::App& app) {
  for (const CLI::Option* option : app.get_options()) {
    VCP_TRY(config::check_numbers(*option, option->get_name()));
  }
  for (const CLI::App* command : app.get_subcommands()) {
    VCP_TRY(check_numbers(*command));
  }
  return {};
}

/// Strips leading zeros, which would make CLI11 parse the number as octal.
std::string without_leading_zeros(std::string number) {
  const std::size_t first = number.starts_with('-') || number.starts_with('+') ? 1 : 0;
  while (number.size() > first + 1 && number[first] == '0' && is_digit(number[first + 1])) {
    number.erase(first, 1);
  }
  return number;
}

/// Returns a conversion that applies expand_home() to a path, which may follow `NAME=` if
/// `is_named`.
CLI::Validator home_expansion(bool is_named) {
  const auto expand = [is_named](std::string& value) {
    std::error_code ignored;
    const bool has_name =
        is_named && value.contains('=') && !std::filesystem::exists(value, ignored);
    const std::size_t start = has_name ? value.find('=') + 1 : 0;
    const Result<std::string> path = expand_home(value.substr(start));
    if (path) value = value.substr(0, start) + *path;
    return path ? std::string() : path.error().message;
  };
  return {expand, ""};
}

/// Makes the options of the program and of its subcommands read integers as decimal, and find the
/// home directory in paths.
void add_conversions(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    if (is_integer(*option)) option->transform(without_leading_zeros);
    const Kind kind = kind_of(*option);
    if (kind == Kind::path || kind == Kind::named_path || option->check_lname("config")) {
      option->transform(home_expansion(kind == Kind::named_path));
    }
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    add_conversions(*command);
  }
}

/// Suspends `required()` while flags are parsed, because CLI11 would ignore the other sources.
class Requirements {
 public:
  explicit Requirements(const Settings& settings) {
    for (CLI::Option* option : settings.all() | std::views::values) {
      if (option->get_required()) required_.push_back(option->required(false));
    }
  }
  ~Requirements() { restore(); }
  Requirements(const Requirements&) = delete;
  Requirements& operator=(const Requirements&) = delete;

  /// Marks the options as required again, so that the help text shows them correctly.
  void restore() const {
    for (CLI::Option* option : required_) option->required(true);
  }

  [[nodiscard]] Result<> check() const {
    for (const CLI::Option* option : required_) {
      if (option->count() == 0) return invalid(option->get_name(), "is required");
    }
    return {};
  }

 private:
  std::vector<CLI::Option*> required_;
};

/// Prints the help or version text that the user requested.
Result<Outcome> print(std::string_view text, std::ostream& out) {
  out << text;
  VCP_TRY(finish_output(out));
  return Outcome::exit;
}

Result<Outcome> parse_flags(CLI::App& app, const Texts& given, const Requirements& requirements,
                            std::ostream& out) {
  VCP_TRY_ASSIGN(Texts arguments, arrange_arguments(app, given));
  std::ranges::reverse(arguments);  // CLI11 expects them in reverse order
  try {
    app.parse(std::move(arguments));
    VCP_TRY(check_numbers(app));
    return Outcome::run;
  } catch (const CLI::CallForHelp&) {
    requirements.restore();
    return print(app.help(), out);
  } catch (const CLI::CallForAllHelp&) {
    requirements.restore();
    return print(app.help("", CLI::AppFormatMode::All), out);
  } catch (const CLI::CallForVersion& version) {
    return print(version.what() + std::string("\n"), out);
  } catch (const CLI::Error& error) {
    return fail(Code::invalid, error.what());
  }
}

/// Strips the characters that env files and secret files leave around a value: trailing white
/// space, and the quotes that `docker --env-file` preserves.
std::string_view bare(std::string_view value) {
  value = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
  const bool quoted = value.size() > 1 && (value.front() == '"' || value.front() == '\'') &&
                      value.find(value.front(), 1) == value.size() - 1;
  return quoted ? value.substr(1, value.size() - 2) : value;
}

Result<> read_environment(const Settings& settings, const Environment& environment) {
  for (const auto& [key, option] : settings.all()) {
    if (option->count() > 0) continue;
    std::string variable = "VCP_" + key;
    std::ranges::transform(variable, variable.begin(),
                           [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    const char* const found = environment(variable.c_str());
    if (found == nullptr) continue;
    const std::string value(bare(found));
    if (value.empty()) continue;
    const Texts values = takes_several(*option) ? CLI::detail::split(value, ',') : Texts{value};
    VCP_TRY(assign(*option, values, variable));
  }
  return {};
}

}  // namespace

Result<Outcome> parse_settings(CLI::App& app, int argc, const char* const* argv,
                               const Environment& environment, std::ostream& out,
                               UnusedSettings* unused) {
  if (app.get_name().empty() && argc > 0) {
    const std::string program = *argv;
    app.name(program.substr(program.rfind('/') + 1));
  }
  add_conversions(app);
  const Settings settings(app);
  const Requirements requirements(settings);
  const Texts arguments(argv + std::min(argc, 1), argv + argc);
  Result<Outcome> outcome = parse_flags(app, arguments, requirements, out);
  if (!outcome) hide_passwords_in_arguments(outcome.error(), arguments);
  if (outcome != Outcome::run) return outcome;

  VCP_TRY(read_environment(settings, environment));
  if (const auto path = settings.file()) VCP_TRY(read_settings_file(app, *path, {}, {}, unused));
  if (app.get_subcommands().empty()) VCP_TRY(requirements.check());
  return Outcome::run;
}

std::string describe_settings(CLI::App& app) {
  std::string text;
  const Settings settings(app);
  for (const auto& [key, option] : settings.all()) {
    if (option->count() == 0) continue;
    if (!text.empty()) text += ' ';
    text += key + "=" + without_password(CLI::detail::join(option->results()));
  }
  return text;
}

SettingValues values_of_settings(CLI::App& app) {
  SettingValues all;
  const Settings settings(app);
  for (const auto& [key, option] : settings.all()) {
    Texts& values = all[key] = option->results();
    if (!values.empty() || takes_several(*option)) continue;
    values.push_back(kind_of(*option) == Kind::boolean ? "false" : option->get_default_str());
  }
  return all;
}

}  // namespace vcp
