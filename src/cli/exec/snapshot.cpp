// SPDX-License-Identifier: Apache-2.0
#include "snapshot.hpp"

#include <glob.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/files/files.hpp"
#include "base/files/folder_entry.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

/// Returns the working folder, as the arguments spell it if a shell has reached it through a link.
Result<std::string> working_folder(const std::vector<std::string>& arguments) {
  std::error_code error;
  std::string folder = std::filesystem::current_path(error);
  if (error) return fail(Code::io, "the working folder: " + error.message());
  const char* const variable = std::getenv("PWD");
  const std::string logical = path_in(folder, variable == nullptr ? "" : variable);
  const auto spells_it = [&](const std::string& text) { return text.contains(logical + '/'); };
  if (real_path(logical) == folder && std::ranges::any_of(arguments, spells_it)) folder = logical;
  if (with_slash(folder).starts_with("/out/")) {
    return fail(Code::invalid, "the working folder cannot be in /out, which the sandbox uses");
  }
  return folder;
}

std::vector<std::string> paths_matching(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> paths;
  if (::glob(pattern.c_str(), GLOB_NOSORT, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return paths;
}

void resolve_linked_folders(Snapshot& snapshot) {
  const std::string& folder = snapshot.rules.folder();
  const std::string real_folder = real_path(folder);
  for (const auto& [path, entry] : snapshot.entries) {
    const bool leads_to_folder = path == folder || is_below(folder, path);
    if (leads_to_folder || !entry.stamp.is_folder() || !is_link(path)) continue;
    std::string real = real_path(path);
    // The rules spell the working folder as the user does, which may be through a link too.
    if (with_slash(real).starts_with(with_slash(real_folder)))
      real = path_in(folder, "./" + real.substr(real_folder.size()));
    if (!real.empty()) snapshot.linked_folders.emplace(path, std::move(real));
  }
}

class Survey {
 public:
  Survey(Snapshot& snapshot, const std::vector<std::string>& reads)
      : snapshot_(snapshot), folder_(snapshot.rules.folder()), readable_{real_path(folder_)} {
    for (const std::string& each : reads) {
      if (!each.empty()) readable_.push_back(real_path(path_in(folder_, each)));
    }
    std::erase(readable_, "");
    add_folders_to(folder_);
    add_folders_to("/tmp");
  }

  /// Adds a value of --file.
  Result<> add_declared(const std::string& argument) {
    const std::size_t equals = FileStamp::of(argument) ? std::string::npos : argument.find('=');
    const std::string source = equals == std::string::npos ? argument : argument.substr(equals + 1);
    const std::string path = path_in(folder_, argument.substr(0, equals));
    if (::access(source.c_str(), R_OK) != 0) {
      return fail(Code::invalid,
                  "--file: " + source + ": " + std::generic_category().message(errno));
    }
    snapshot_.entries.erase(path);
    Snapshot::Entry* const entry = add(path, source);
    if (entry == nullptr || !(entry->stamp.is_file() || entry->stamp.is_folder())) {
      return fail(Code::invalid, "--file: " + source + " is neither a file nor a folder");
    }
    entry->is_sent = true;
    add_folders_to(parent_of(path));
    if (entry->stamp.is_folder()) add_contents(path, *entry, true);
    return {};
  }

  void add_named() {
    std::set<std::string> folders;
    for (const std::string& path : snapshot_.rules.named()) {
      folders.insert(parent_of(path));
      add_folders_to(path);
      guess(path);
    }
    for (const std::string& folder : folders) {
      for (const std::string& name : names_in(folder).value_or(std::vector<std::string>())) {
        const std::string path = with_slash(folder) + name;
        if (snapshot_.rules.is_named_or_neighbour(path)) guess(path);
      }
    }
  }

  /// Stamps the files that a pattern allows the result to replace, and sends their folders' names.
  void add_targets(const std::string& pattern) {
    for (std::string part = pattern; part != "/"; part = parent_of(part)) {
      for (const std::string& path : paths_matching(part)) {
        add_folders_to(path);
        Snapshot::Entry* const entry = add(path, path);
        if (entry != nullptr && part == pattern && includes_contents(pattern))
          add_contents(path, *entry, false);
      }
    }
  }

 private:
  /// Returns null if nothing is there.
  Snapshot::Entry* add(const std::string& path, const std::string& source) {
    const auto stamp = FileStamp::of(source);
    if (!stamp) return nullptr;
    return &snapshot_.entries.try_emplace(path, Snapshot::Entry{.source = source, .stamp = *stamp})
                .first->second;
  }

  void add_folders_to(const std::string& path) {
    Snapshot::Entry* const entry = add(path, path);
    if (entry != nullptr && entry->stamp.is_folder()) entry->is_sent = true;
    if (path != "/") add_folders_to(parent_of(path));
  }

  void add_contents(const std::string& path, Snapshot::Entry& folder, bool sends_files) {
    const auto names = names_in(folder.source);
    if (!names) return;
    folder.is_complete = true;
    for (const std::string& name : *names) {
      const std::string child = with_slash(path) + name;
      Snapshot::Entry* const entry = add(child, with_slash(folder.source) + name);
      if (entry == nullptr || name.starts_with('.')) continue;
      if (is_link(entry->source)) {
        if (sends_files) send_if_allowed(child, *entry);
      } else if (entry->stamp.is_folder()) {
        entry->is_sent = true;
        add_contents(child, *entry, sends_files);
      } else if (sends_files && entry->stamp.is_file()) {
        entry->is_sent = true;
      }
    }
  }

  void guess(const std::string& path) {
    if (Snapshot::Entry* const entry = add(path, path)) send_if_allowed(path, *entry);
  }

  void send_if_allowed(const std::string& path, Snapshot::Entry& entry) const {
    if (entry.is_sent || !(entry.stamp.is_file() || entry.stamp.is_folder())) return;
    entry.obstacle = obstacle_to(path, entry);
    entry.is_sent = entry.obstacle.empty();
  }

  [[nodiscard]] std::string obstacle_to(const std::string& path,
                                        const Snapshot::Entry& entry) const {
    const std::string real = real_path(entry.source);
    const auto contains_it = [&](const std::string& folder) { return is_below(real, folder); };
    const auto shows_it = [&](const std::string& folder) {
      return contains_it(folder) && !is_hidden(real, folder);
    };
    if (std::ranges::none_of(readable_, contains_it))
      return "it is outside the working folder and those of --reads";
    if (std::ranges::none_of(readable_, shows_it) || (is_link(path) && is_hidden(path, folder_)))
      return "it is hidden";
    if (entry.stamp.size > kMaxInputBytes) return "it is larger than 1 GiB";
    const std::string_view problem = path_problem(std::string_view(path).substr(1));
    return problem.empty() ? "" : "its path " + std::string(problem);
  }

  Snapshot& snapshot_;
  std::string folder_;
  std::vector<std::string> readable_;  ///< real paths
};

}  // namespace

const Snapshot::Entry* Snapshot::find(const std::string& path) const {
  const auto found = entries.find(path);
  return found == entries.end() ? nullptr : &found->second;
}

bool Snapshot::is_sent(const std::string& path) const {
  const Entry* const entry = find(path);
  return entry != nullptr && entry->is_sent;
}

std::string Snapshot::place_of(const std::string& path) const {
  for (std::string above = parent_of(path); above != "/"; above = parent_of(above)) {
    if (const auto link = linked_folders.find(above); link != linked_folders.end())
      return path_in(link->second, path.substr(with_slash(above).size()));
  }
  return path;
}

Result<Snapshot> take_snapshot(const std::vector<std::string>& arguments,
                               const PathOptions& options) {
  VCP_TRY_ASSIGN(std::string folder, working_folder(arguments));
  Snapshot snapshot{.rules = PathRules(std::move(folder), arguments, options.writes)};
  for (const std::string& path : snapshot.rules.named()) {
    // In the sandbox, this number may belong to a file that the program has opened itself.
    if (path.starts_with("/dev/fd/") && parse_number(path.substr(path.rfind('/') + 1)) > 2U)
      return fail(
          Code::invalid,
          path + ": descriptors cannot be sent, except the pipes of <(...), so name a file");
  }
  Survey survey(snapshot, options.reads);
  for (const std::string& file : options.files) VCP_TRY(survey.add_declared(file));
  survey.add_named();
  for (const std::string& pattern : snapshot.rules.patterns()) survey.add_targets(pattern);
  resolve_linked_folders(snapshot);
  return snapshot;
}

Result<std::vector<std::string>> names_in(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    std::string name = at->path().filename();
    if (!ReplacingFile::is_temporary_name(name)) names.push_back(std::move(name));
  }
  if (error) return fail(Code::io, folder + ": " + error.message());
  return names;
}

}  // namespace vcp::cli::exec
