// SPDX-License-Identifier: Apache-2.0
#include "options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>

#include "nearest.hpp"
#include "passwords.hpp"

namespace vcp::config {
namespace {

Result<> try_assign(CLI::Option& option, const Texts& values, std::string_view subject) {
  try {
    for (const std::string& value : values) option.add_result(value);
    option.run_callback();
    return check_numbers(option, subject);
  } catch (const CLI::ConversionError&) {
    return invalid(subject, "'" + CLI::detail::join(values) + "' is not " + wanted(option));
  } catch (const CLI::Error& error) {
    // CLI11 starts its messages with the flag's name, but this value did not come from a flag.
    const std::string flag = option.get_name() + ": ";
    const std::string_view message = error.what();
    return invalid(subject, message.starts_with(flag) ? message.substr(flag.size()) : message);
  }
}

std::string key_of(const CLI::Option& option) {
  std::string name = option.get_lnames().front();
  std::ranges::replace(name, '-', '_');
  return name;
}

}  // namespace

std::unexpected<Error> invalid(std::string_view subject, std::string_view problem) {
  return fail(Code::invalid, std::string(subject) + ": " + std::string(problem));
}

bool is_integer(const CLI::Option& option) {
  return is_number(option) && kind_of(option) != Kind::real;
}

std::string wanted(const CLI::Option& option) {
  const Kind kind = kind_of(option);
  if (kind == Kind::boolean) return "true or false";
  if (kind == Kind::integer) return "an integer";
  if (kind == Kind::natural) return "a non-negative integer";
  if (kind == Kind::real) return "a number";
  return kind == Kind::text ? "a string" : option.get_type_name();
}

Result<> check_numbers(const CLI::Option& option, std::string_view subject) {
  const Kind kind = kind_of(option);
  for (const std::string& value : option.results()) {
    if (kind == Kind::real && !std::isfinite(std::strtod(value.c_str(), nullptr))) {
      return invalid(subject, "'" + value + "' is not a finite number");
    }
    if (kind != Kind::natural) continue;
    if (value.contains('-') && std::strtoll(value.c_str(), nullptr, 0) < 0) {
      return invalid(subject, "'" + value + "' is not " + wanted(option));
    }
    errno = 0;
    if (std::strtoull(value.c_str(), nullptr, 0); errno == ERANGE) {
      return invalid(subject, "'" + value + "' is too large");
    }
  }
  return {};
}

Result<> assign(CLI::Option& option, const Texts& values, std::string_view subject) {
  Result<> assigned = try_assign(option, values, subject);
  if (!assigned) hide_passwords(assigned.error(), values);
  return assigned;
}

Settings::Settings(CLI::App& app) : config_(app.get_option_no_throw("--config")) {
  for (CLI::Option* option : app.get_options()) {
    const bool is_setting = !option->get_lnames().empty() && option != app.get_help_ptr() &&
                            option != app.get_help_all_ptr() && option != app.get_version_ptr();
    if (is_setting && option->get_configurable()) options_.emplace(key_of(*option), option);
  }
}

CLI::Option* Settings::find(const std::string& key) const {
  const auto found = options_.find(key);
  return found == options_.end() || found->second == config_ ? nullptr : found->second;
}

std::string Settings::suggestion_for(const std::string& key) const {
  Texts known;
  for (const auto& [name, option] : options_) {
    if (option != config_) known.push_back(name);
  }
  const auto meant = nearest(key, known);
  return meant ? "; did you mean " + *meant + "?" : "";
}

std::optional<std::string> Settings::file() const {
  if (config_ == nullptr || config_->count() == 0) return std::nullopt;
  return config_->as<std::string>();
}

}  // namespace vcp::config
