// SPDX-License-Identifier: Apache-2.0
#include "arguments.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string_view>

#include "nearest.hpp"
#include "vcp/base/try.hpp"

namespace vcp {
namespace {

using Texts = std::vector<std::string>;

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }
/// Returns whether the argument is a flag. "-1" and "-.5" are numbers: no flag is a digit.
bool is_flag(std::string_view argument) {
  return argument.size() > 1 && argument[0] == '-' &&
         !std::string_view("0123456789.").contains(argument[1]);
}

std::vector<const CLI::App*> subcommands_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

class Arrangement {
 public:
  explicit Arrangement(const CLI::App& app) { enter(app); }

  Result<Texts> arrange(const Texts& arguments) {
    for (auto next = arguments.begin(); next != arguments.end(); ++next) {
      Result<> taken;
      if (*next == "--" || (app_->get_positionals_at_end() && !last_.empty())) {
        if (*next == "--") ++next;
        while (taken && next != arguments.end()) taken = take_argument(*next++);
        VCP_TRY(taken);
        break;
      }
      const bool has_next = next + 1 != arguments.end();
      if (next->starts_with("--")) {
        taken = take_long(*next, has_next);
      } else if (is_flag(*next)) {
        take_short(*next, has_next);
      } else {
        taken = take_argument(*next);
      }
      VCP_TRY(taken);
      if (value_follows_) arranged_.push_back(*++next);
      value_follows_ = false;
    }
    if (!last_.empty()) arranged_.emplace_back("--");
    std::ranges::move(last_, std::back_inserter(arranged_));
    return std::move(arranged_);
  }

 private:
  void enter(const CLI::App& app) {
    app_ = &app;
    free_ = app.get_options([](const CLI::Option* option) { return option->get_positional(); });
    std::ranges::reverse(free_);
  }

  /// Finds a matching option in the current subcommand or its ancestors.
  template <class Matches>
  const CLI::Option* find(Matches matches) const {
    for (const CLI::App* app = app_; app != nullptr; app = app->get_parent()) {
      const auto found = app->get_options(matches);
      if (!found.empty()) return found.front();
    }
    return nullptr;
  }

  Result<> take_long(const std::string& argument, bool has_next) {
    const std::size_t equals = std::min(argument.find('='), argument.size());
    const std::string name = argument.substr(2, equals - 2);
    const CLI::Option* const option =
        find([&](const CLI::Option* candidate) { return candidate->check_lname(name); });
    if (option == nullptr) return unknown_flag("--" + name);
    latest_ = option;
    if (equals + 1 == argument.size() && takes_value(*option)) {
      // CLI11 would convert the empty value to 0.
      if (is_number(*option)) return fail(Code::invalid, "--" + name + ": expected a number");
      arranged_.push_back("--" + name);
      arranged_.emplace_back();
      return {};
    }
    arranged_.push_back(argument);
    value_follows_ = equals == argument.size() && takes_value(*option) && has_next;
    return {};
  }

  void take_short(const std::string& argument, bool has_next) {
    const std::string name = argument.substr(1, 1);
    const CLI::Option* const option =
        find([&](const CLI::Option* candidate) { return candidate->check_sname(name); });
    latest_ = option;
    arranged_.push_back(argument);
    value_follows_ = option != nullptr && argument.size() == 2 && takes_value(*option) && has_next;
  }

  /// Handles a subcommand, a positional argument, or another value of the preceding flag.
  Result<> take_argument(const std::string& argument) {
    if (last_.empty()) {
      for (const CLI::App* subcommand : subcommands_of(*app_)) {
        if (!subcommand->check_name(argument)) continue;
        arranged_.push_back(argument);
        enter(*subcommand);
        return {};
      }
    }
    if (!free_.empty()) {
      const CLI::Option& option = *free_.back();
      if (takes_several(option) && !option.get_lnames().empty()) {
        arranged_.push_back("--" + option.get_lnames().front());
        arranged_.push_back(argument);
      } else {
        last_.push_back(argument);
        free_.pop_back();
      }
      return {};
    }
    if (latest_ != nullptr && takes_several(*latest_) && latest_->get_allow_extra_args()) {
      arranged_.push_back(argument);
      return {};
    }
    return unexpected_argument(argument);
  }

  [[nodiscard]] std::unexpected<Error> unknown_flag(const std::string& flag) const {
    Texts known;
    for (const CLI::App* app = app_; app != nullptr; app = app->get_parent()) {
      for (const CLI::Option* option : app->get_options()) {
        for (const std::string& name : option->get_lnames()) known.push_back("--" + name);
      }
    }
    std::string message = flag + ": unknown flag";
    if (const auto meant = nearest(flag, known)) message += "; did you mean " + *meant + "?";
    const bool for_program = !free_.empty() && takes_several(*free_.back()) && !last_.empty();
    if (for_program) message += "\nArguments for the program itself go after --";
    return fail(Code::invalid, std::move(message));
  }

  [[nodiscard]] std::unexpected<Error> unexpected_argument(const std::string& argument) const {
    Texts subcommands;
    for (const CLI::App* subcommand : subcommands_of(*app_))
      subcommands.push_back(subcommand->get_name());
    if (subcommands.empty()) {
      return fail(Code::invalid, "'" + argument + "': unexpected argument; see --help");
    }
    std::string message = "'" + argument + "': unknown command";
    if (const auto meant = nearest(argument, subcommands)) {
      return fail(Code::invalid, message + "; did you mean " + *meant + "?");
    }
    return fail(Code::invalid,
                message + "; the commands are " + CLI::detail::join(subcommands, ", "));
  }

  const CLI::App* app_ = nullptr;         ///< the innermost subcommand so far
  std::vector<const CLI::Option*> free_;  ///< its unfilled positional options, in reverse order
  const CLI::Option* latest_ = nullptr;   ///< the most recent flag
  bool value_follows_ = false;
  Texts arranged_;
  Texts last_;  ///< positional arguments, which go last
};

}  // namespace

bool takes_several(const CLI::Option& option) { return option.get_items_expected_max() > 1; }

Kind kind_of(const CLI::Option& option) {
  // An option keeps only the name of its type, followed by descriptions of its checks.
  const std::string described = option.get_type_name();
  const std::string type = described.substr(0, described.find(':'));
  using CLI::detail::type_name;
  if (!takes_value(option) || type == type_name<bool>()) return Kind::boolean;
  if (type == type_name<int>()) return Kind::integer;
  if (type == type_name<unsigned>()) return Kind::natural;
  if (type == type_name<double>()) return Kind::real;
  if (type == type_name<std::string>()) return Kind::text;
  // test_paths.py fails for a new name until someone has decided whether it belongs here.
  for (const std::string_view name : {"FILE", "FOLDER", "DIR", "MODULE", "MODEL", "KEYS"}) {
    if (type == name) return Kind::path;
  }
  if (type == "PATH") return Kind::named_path;
  return type == "JSON" ? Kind::json : Kind::other;
}

bool is_number(const CLI::Option& option) {
  const Kind kind = kind_of(option);
  return kind == Kind::integer || kind == Kind::natural || kind == Kind::real;
}

Result<Texts> arrange_arguments(const CLI::App& app, const Texts& arguments) {
  return Arrangement(app).arrange(arguments);
}

}  // namespace vcp
