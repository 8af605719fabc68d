// SPDX-License-Identifier: Apache-2.0
#include "path_rules.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace vcp::cli::exec {
namespace {

bool matches(const std::string& pattern, const std::string& path, bool or_contents) {
  return ::fnmatch(pattern.c_str(), path.c_str(),
                   FNM_PATHNAME | (or_contents ? FNM_LEADING_DIR : 0)) == 0;
}

}  // namespace

std::string path_in(const std::string& folder, std::string_view text) {
  std::string path = text.starts_with('/') ? "/" : folder;
  for (const auto part : std::views::split(text, '/')) {
    const std::string_view name(part.begin(), part.end());
    if (name.empty() || name == ".") continue;
    path = name == ".." ? parent_of(path) : with_slash(path).append(name);
  }
  return path;
}

std::string parent_of(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

std::string with_slash(const std::string& folder) { return folder == "/" ? folder : folder + '/'; }

bool is_below(const std::string& path, const std::string& folder) {
  return path != folder && path.starts_with(with_slash(folder));
}

bool is_hidden(const std::string& path, const std::string& folder) {
  std::string common = folder;
  while (path != common && !is_below(path, common)) common = parent_of(common);
  return path.find("/.", common.size() - 1) != std::string::npos;
}

std::string literal_pattern(std::string_view text) {
  std::string pattern;
  for (const char character : text) {
    if (std::string_view("*?[\\").contains(character)) pattern += '\\';
    pattern += character;
  }
  return pattern;
}

bool includes_contents(const std::string& pattern) {
  return pattern.ends_with("/**") ||
         pattern.find_first_of("*?[", pattern.rfind('/')) == std::string::npos;
}

PathRules::PathRules(std::string folder, const std::vector<std::string>& arguments,
                     const std::vector<std::string>& writes)
    : folder_(std::move(folder)) {
  bool options_ended = false;
  for (const std::string_view argument : arguments) {
    if (options_ended || !argument.starts_with('-')) {
      add_name(argument);
    } else if (argument.size() > 2 && argument[1] != '-') {
      add_name(argument.substr(2));
    }
    if (argument.contains('=')) add_name(argument.substr(argument.find('=') + 1));
    options_ended = options_ended || argument == "--";
  }
  for (const std::string& pattern : writes) {
    // An unset shell variable must not stand for the whole folder.
    if (!pattern.empty()) patterns_.push_back(path_in(literal_pattern(folder_), pattern));
  }
}

void PathRules::add_name(std::string_view text) {
  std::string path = path_in(folder_, text);
  // The sandbox's /out is delivered into the working folder.
  if (is_below(path, "/out"))
    path = path_in(folder_, path.substr(std::string_view("/out/").size()));
  if (path != folder_ && !is_below(folder_, path)) named_.insert(std::move(path));
}

bool PathRules::is_named_or_neighbour(const std::string& path) const {
  for (std::size_t dot = path.find('.', path.rfind('/')); dot != std::string::npos;
       dot = path.find('.', dot + 1)) {
    if (named_.contains(path.substr(0, dot))) return true;
  }
  return named_.contains(path);
}

bool PathRules::may_write(const std::string& path) const {
  if (is_hidden(path, folder_)) return false;
  if (is_below(path, folder_) && is_named_or_neighbour(path)) return true;
  return std::ranges::any_of(patterns_, [&](const std::string& pattern) {
    return matches(pattern, path, includes_contents(pattern));
  });
}

bool PathRules::may_make_folder(const std::string& path) const {
  if (is_hidden(path, folder_) || path == folder_ || is_below(folder_, path)) return false;
  const auto next = named_.lower_bound(with_slash(path));
  if (is_below(path, folder_) && next != named_.end() && is_below(*next, path)) return true;
  for (std::string pattern : patterns_) {
    for (; pattern != "/"; pattern = parent_of(pattern)) {
      if (matches(pattern, path, false)) return true;
    }
  }
  return may_write(path);
}

PathRules PathRules::without_names() const {
  PathRules rules(folder_, {}, {});
  rules.patterns_ = patterns_;
  return rules;
}

std::string PathRules::shown(const std::string& path) const {
  if (path == folder_) return ".";
  return is_below(path, folder_) ? path.substr(with_slash(folder_).size()) : path;
}

}  // namespace vcp::cli::exec
