// SPDX-License-Identifier: Apache-2.0
// No journal and no command line lets a result write a hidden file, or outside the working folder.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>

#include "exec/journal.hpp"
#include "exec/path_rules.hpp"

namespace {

using namespace vcp::cli::exec;

void check_path(const std::string& text, const PathRules& rules) {
  const std::string path = path_in(rules.folder(), text);
  const std::string expected =
      std::filesystem::path("/./" + (text.starts_with('/') ? "" : rules.folder()) + '/' + text +
                            "/x")
          .lexically_normal();
  if (with_slash(path) + 'x' != expected) std::abort();
  if (path_in(rules.folder(), rules.shown(path)) != path) std::abort();
  const bool is_safe = path.starts_with("/a/b/") && !path.contains("/.");
  if ((rules.may_write(path) || rules.may_make_folder(path)) && !is_safe) std::abort();
  if (PathRules(rules.folder(), {".", "..", "", "-o."}, {""}).may_write(path)) std::abort();
  // The flag that a refusal names must allow the path.
  if (is_safe &&
      !PathRules(rules.folder(), {}, {literal_pattern(rules.shown(path))}).may_write(path))
    std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto journal = parse_journal({reinterpret_cast<const char*>(data), size});
  if (!journal) return 0;
  for (const auto* changes : {&journal->deleted, &journal->made_folders, &journal->made_links}) {
    for (const std::string& path : *changes) {
      if (path_in("/a/b", path) != path) std::abort();
    }
  }
  // The names of variables can be any text, so they play the arguments.
  const PathRules rules("/a/b", journal->missed_variables, {"c/*.d", "e"});
  for (const Access& access : journal->accesses) check_path(access.path, rules);
  for (const std::string& argument : journal->missed_variables) check_path(argument, rules);
  return 0;
}
