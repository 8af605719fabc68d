// SPDX-License-Identifier: Apache-2.0
#include "help.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "base/options.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kHelpColumn = 30;
constexpr std::size_t kMaxHelpWidth = 100;
constexpr std::size_t kMaxExamples = 3;

/// The headings of a help text in order, each with the lines under it.
using HelpSections = std::vector<std::pair<std::string, std::string>>;

/// Adds an entry under a heading, with its text wrapped in the second column.
void add_entry(HelpSections& sections, const std::string& heading, const std::string& name,
               const std::string& text) {
  if (heading.empty()) return;  // CLI11 marks hidden entries in this way.
  auto section = std::ranges::find(sections, heading, &HelpSections::value_type::first);
  if (section == sections.end()) section = sections.emplace(section, heading, "");
  const std::size_t available = terminal::terminal_width();
  const std::size_t width = available == 0 ? kMaxHelpWidth : std::min(available, kMaxHelpWidth);
  std::string line = "  " + name;
  if (line.size() + 2 > kHelpColumn) section->second += std::exchange(line, {}) + '\n';
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (line.size() + word.size() >= width) section->second += std::exchange(line, {}) + '\n';
    line.resize(std::max(line.size() + 1, kHelpColumn), ' ');
    line += word;
  }
  section->second += line + '\n';
}

/// Names an option's value. The type name decides how a value is parsed, so `option_text` gives a
/// name that is only for display. Plain text is named after the last word of its flag.
std::string value_name(const CLI::Option& option) {
  if (!option.get_option_text().empty()) return option.get_option_text();
  std::string name = option.get_type_name();
  name = name.substr(0, name.find_first_of(":{"));
  if (name == "INT" || name == "UINT") return "N";
  if (name == "FLOAT") return "NUMBER";
  if (name != "TEXT" && !name.empty()) return name;
  name = option.get_name();
  name.erase(0, name.rfind('-') + 1);
  for (char& c : name) c = static_cast<char>(std::toupper(c));
  return name;
}

/// Returns an option's description, followed by its restrictions and its default in brackets.
std::string annotated_description(const CLI::Option& option) {
  std::string text = option.get_description() + (option.get_required() ? " [required]" : "");
  const auto note = [&text](const std::string& label, const std::string& value) {
    if (!value.empty()) text += " [" + label + ": " + value + "]";
  };
  const auto sorted_names = [](const std::set<CLI::Option*>& options) {
    std::set<std::string> names;
    for (const CLI::Option* other : options) names.insert(other->get_name());
    return CLI::detail::join(names, ", ");
  };
  note("range", CLI::detail::find_and_replace(part_of_type(option, '[', ']'), " - ", " to "));
  note("one of", CLI::detail::find_and_replace(part_of_type(option, '{', '}'), ",", ", "));
  note("needs", sorted_names(option.get_needs()));
  note("not with", sorted_names(option.get_excludes()));
  if (option.get_items_expected_max() > 0) note("default", option.get_default_str());
  return text;
}

std::string full_name(const CLI::App& command) {
  const CLI::App* const parent = command.get_parent();
  return (parent == nullptr ? "" : full_name(*parent) + " ") + command.get_name();
}

void find_examples(const CLI::App& command, std::vector<std::string>& examples) {
  const auto verbs = command.get_subcommands({});
  for (const CLI::App* verb : verbs) find_examples(*verb, examples);
  if (!verbs.empty() || examples.size() == kMaxExamples) return;
  examples.push_back(CLI::detail::trim_copy(full_name(command) + " " + command.get_footer()));
}

}  // namespace

std::string format_help(const CLI::App& command) {
  std::vector<std::string> examples;
  find_examples(command, examples);
  HelpSections sections;
  sections.emplace_back(examples.size() == 1 ? "Example" : "Examples",
                        "  " + CLI::detail::join(examples, "\n  ") + '\n');
  for (const CLI::Option* option : command.get_options()) {
    if (!option->get_positional()) continue;
    add_entry(sections, "Arguments", option->get_name(true), annotated_description(*option));
  }
  for (const CLI::Option* option : command.get_options()) {
    if (!option->nonpositional()) continue;
    std::string name = option->get_name(false, true);
    if (option->get_items_expected_max() > 0) name += " " + value_name(*option);
    if (option->get_items_expected_max() > 1) name += " ...";
    add_entry(sections, option->get_group(), name, annotated_description(*option));
  }
  for (const CLI::App* verb : command.get_subcommands({})) {
    add_entry(sections, verb->get_group(), verb->get_name(), verb->get_description());
  }
  std::string text =
      command.get_description() + '\n' + CLI::Formatter().make_usage(&command, full_name(command));
  for (const auto& [heading, lines] : sections) text += '\n' + heading + ":\n" + lines;
  return text;
}

}  // namespace vcp::cli
