// SPDX-License-Identifier: Apache-2.0
#include "file_names.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <ranges>

namespace vcp::cli::exports {

namespace {

constexpr std::array<std::string_view, 8> kLitterNames{".DS_Store",   ".directory", ".localized",
                                                       "Desktop.ini", "Icon\r",     "Thumbs.db",
                                                       "desktop.ini", "ehthumbs.db"};
constexpr std::array<std::string_view, 4> kLitterPrefixes{"._", ".~lock.", ".#", "~$"};

/// These follow the name of the file that they belong to. WSL has two ways to write a colon.
constexpr std::array<std::string_view, 3> kCompanionSuffixes{":Zone.Identifier",
                                                             "\uF03AZone.Identifier", "~"};

bool is_litter_by_itself(std::string_view folder, std::string_view name) {
  const auto begins_name = [name](std::string_view prefix) { return name.starts_with(prefix); };
  const bool is_swap_file =
      name.starts_with('.') && (name.ends_with(".swp") || name.ends_with(".swo"));
  return is_swap_file || std::ranges::count(kLitterNames, name) > 0 ||
         std::ranges::any_of(kLitterPrefixes, begins_name) ||
         (folder.ends_with("/.ipynb_checkpoints/") && name.contains("-checkpoint"));
}

/// Returns the name of the file that this one is a mark or a backup of, or "".
std::string_view original_of(std::string_view name) {
  for (const std::string_view suffix : kCompanionSuffixes) {
    if (name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
  }
  const bool is_autosave = name.size() > 2 && name.starts_with('#') && name.ends_with('#');
  return is_autosave ? name.substr(1, name.size() - 2) : "";
}

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

bool is_device_on_windows(std::string_view name) {
  const std::string stem = in_lower_case(name.substr(0, name.find('.')));
  const bool is_port = stem.size() == 4 && (stem.starts_with("com") || stem.starts_with("lpt")) &&
                       stem.back() >= '1' && stem.back() <= '9';
  return is_port || stem == "aux" || stem == "con" || stem == "nul" || stem == "prn";
}

bool is_portable(std::string_view name) {
  const auto is_refused = [](char c) {
    return static_cast<unsigned char>(c) < ' ' || std::string_view(R"(\:*?"<>|)").contains(c);
  };
  return !name.ends_with('.') && !name.ends_with(' ') && std::ranges::none_of(name, is_refused) &&
         !is_device_on_windows(name);
}

}  // namespace

bool is_litter(std::string_view path, const std::set<std::string>& listed) {
  const std::string_view folder = path.substr(0, path.rfind('/') + 1);
  const std::string_view name = path.substr(folder.size());
  if (is_litter_by_itself(folder, name)) return true;
  const std::string_view original = original_of(name);
  return !original.empty() && (is_litter_by_itself(folder, original) ||
                               listed.contains(std::string(folder).append(original)));
}

std::optional<std::string> find_unportable(const std::vector<std::string>& paths) {
  std::map<std::string, std::string_view> spellings;  // of files and their folders
  for (const std::string& path : paths) {
    for (const auto part : std::views::split(path, '/')) {
      const std::string_view start(path.begin(), part.end());
      const auto [known, is_new] = spellings.try_emplace(in_lower_case(start), start);
      const bool is_fine =
          is_new ? is_portable(std::string_view(part.begin(), part.end())) : known->second == start;
      if (!is_fine) return path;
    }
  }
  return std::nullopt;
}

}  // namespace vcp::cli::exports
