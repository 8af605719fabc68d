// SPDX-License-Identifier: Apache-2.0
#include "profiles.hpp"

#include <algorithm>
#include <filesystem>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client::s3 {

namespace {

constexpr std::size_t kMaxProfilesBytes = 1 << 20;

/// Removes a comment, which starts a line or follows a blank.
std::string_view without_comment(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    const bool is_mark = line[i] == '#' || line[i] == ';';
    if (is_mark && (i == 0 || is_blank(line[i - 1]))) return line.substr(0, i);
  }
  return line;
}

/// Turns `profile  "work"` into `profile work`.
std::string section_name(std::string_view text) {
  std::string name;
  for (const char c : trim(text)) {
    if (c == '"' || (is_blank(c) && name.ends_with(' '))) continue;
    name += is_blank(c) ? ' ' : c;
  }
  return name;
}

Result<Sections> read_sections(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return Sections();
  VCP_TRY_ASSIGN(const std::string text, read_text_file(path, kMaxProfilesBytes));
  auto sections = parse_sections(text);
  if (!sections) sections.error().message.insert(0, path + ": ");
  return sections;
}

}  // namespace

Result<Sections> parse_sections(std::string_view text) {
  Sections sections;
  Fields* section = nullptr;
  std::string parent;  // "s3." after the line `s3 =`
  std::size_t parent_indent = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view whole = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    const std::string_view line = trim<is_white_space>(without_comment(whole));
    if (line.empty()) continue;
    if (line.starts_with('[') && line.contains(']')) {
      section = &sections[section_name(line.substr(1, line.find(']') - 1))];
      parent.clear();
      continue;
    }
    const std::size_t equals = line.find('=');
    if (section == nullptr || equals == std::string_view::npos) {
      return fail(Code::invalid, "line " + std::to_string(number) +
                                     " is neither a [section] nor NAME = VALUE within one");
    }
    const std::string name = lower_case(trim(line.substr(0, equals)));
    const std::string_view value = trim(line.substr(equals + 1));
    const std::size_t indent = whole.find_first_not_of(" \t");
    if (indent <= parent_indent) parent.clear();
    if (!value.empty()) {
      (*section)[parent + name] = value;
    } else if (parent.empty()) {
      parent = name.substr(0, 64) + '.';  // It is repeated for each setting below it.
      parent_indent = indent;
    }
  }
  return sections;
}

Result<Fields> Profile::read() const {
  VCP_TRY_ASSIGN(Sections credentials, read_sections(credentials_file));
  VCP_TRY_ASSIGN(Sections config, read_sections(config_file));
  const std::string long_name = "profile " + name;
  if (name != "default" && !credentials.contains(name) && !config.contains(long_name)) {
    return fail(Code::invalid, "the AWS profile " + name + " is neither in " + credentials_file +
                                   " nor in " + config_file);
  }
  Fields& configured = config[name == "default" && !config.contains(long_name) ? name : long_name];
  Fields settings = credentials[name];
  // A token belongs to its keys, so they must not come from different files.
  if (settings.contains("aws_access_key_id")) configured.erase("aws_session_token");
  settings.merge(configured);
  if (const auto services = settings.find("services"); services != settings.end()) {
    const auto found = config.find("services " + services->second);
    if (found == config.end()) {
      return fail(Code::invalid,
                  config_file + " has no section [services " + services->second + "]");
    }
    settings.merge(found->second);
  }
  return settings;
}

}  // namespace vcp::client::s3
