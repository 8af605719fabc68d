// SPDX-License-Identifier: Apache-2.0
#include "guess_check.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "vcp/base/text/shell_word.hpp"

namespace vcp::cli::exec {
namespace {

/// Returns whether a path describes the machine, where the sandbox differs on purpose.
bool describes_machine(const std::string& path) {
  if (is_below(path, "/proc")) return !path.contains("/fd/") && !path.contains("/cwd");
  return is_below(path, "/sys") || path == "/proc" || path == "/sys" || path == "/etc/localtime" ||
         path == "/.vcp/stdin";
}

/// Returns whether a variable describes the machine, or a locale that the sandbox does not have.
bool is_machine_variable(std::string_view name) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"LANG", "LANGUAGE", "PATH", "TEMP", "TERM", "TMP", "TMPDIR"});
  return std::ranges::count(kNames, name) > 0 || name.starts_with("LC_") ||
         name.starts_with("VCP_");
}

class Comparison {
 public:
  Comparison(const Snapshot& snapshot, ServerLimits& limits, GuessCheck& check)
      : snapshot_(snapshot), rules_(snapshot.rules), limits_(limits), check_(check) {}

  void compare(const Access& access) {
    const std::string path = path_in("/", access.path);
    if (describes_machine(path)) return;
    compare_detours(access.path);
    if (is_lookup_of_user(access, path)) {
      check_.warnings.insert("the program looked up a user in " + path +
                             ", which was not sent, so it found none");
    } else if (const auto missed = missed_at(path)) {
      // The rules for writing decide whether a file may be overwritten.
      if (access.kind != Access::Kind::overwrote || !missed->is_file()) report(path, *missed);
    } else if (access.kind == Access::Kind::listed || access.kind == Access::Kind::used_tree) {
      compare_contents(path, access.kind == Access::Kind::used_tree);
    } else if (access.kind == Access::Kind::read_link && is_link(path)) {
      check_.warnings.insert("the program asked where the link " + word(path) +
                             " leads, but it had a copy; name the target instead");
    }
  }

 private:
  [[nodiscard]] std::string word(const std::string& path) const {
    return shell_word(rules_.shown(path));
  }

  /// Returns whether the program missed the list of accounts, as getpwuid does. Programs expect
  /// that to fail in containers, and the list should not reach the nodes. A named file is an input.
  [[nodiscard]] bool is_lookup_of_user(const Access& access, const std::string& path) const {
    return path == "/etc/passwd" && access.kind == Access::Kind::looked_at &&
           !rules_.is_named_or_neighbour(path) && missed_at(path);
  }

  /// Returns the local file or folder that the sandbox lacked at a path, if any.
  [[nodiscard]] std::optional<FileStamp> missed_at(const std::string& path) const {
    if (const Snapshot::Entry* const entry = snapshot_.find(path))
      return entry->is_sent ? std::nullopt : std::optional(entry->stamp);
    const auto local = FileStamp::of(path);
    return local && appeared_later(path, *local) ? std::nullopt : local;
  }

  /// Returns whether a path without an entry is known to be newer than the snapshot, as the output
  /// of a parallel job may be. A faster local run would not have seen it either.
  [[nodiscard]] bool appeared_later(const std::string& path, const FileStamp& stamp) const {
    const Snapshot::Entry* const parent = snapshot_.find(parent_of(path));
    if (parent != nullptr && parent->is_complete) return true;
    if (stamp.was_settled_at(snapshot_.taken_at)) return false;
    if (rules_.is_named_or_neighbour(path)) return true;
    // The snapshot does not follow the links in a folder that may be written.
    return rules_.may_make_folder(path) &&
           real_path(path) == path_in(real_path("."), rules_.shown(path));
  }

  /// Compares each folder that a path enters and leaves again with "..".
  void compare_detours(const std::string& spelled) {
    const std::string text = spelled + '/';
    for (std::size_t at = text.find("/../"); at != std::string::npos;
         at = text.find("/../", at + 1)) {
      const std::string folder = path_in("/", text.substr(0, at));
      if (is_link(folder)) {
        check_.faults.insert("the program used .. after the link " + word(folder) +
                             ", which leads elsewhere in the sandbox; name the real path");
      } else if (const auto missed = missed_at(folder)) {
        report(folder, *missed);
      }
    }
  }

  void compare_contents(const std::string& folder, bool descends) {
    const Snapshot::Entry* const entry = snapshot_.find(folder);
    if (entry == nullptr || !entry->stamp.is_folder() || !listed_.emplace(folder, descends).second)
      return;
    const auto names = names_in(entry->source);
    if (!names) check_.faults.insert("the program listed " + names.error().message);
    for (const std::string& name : names.value_or(std::vector<std::string>())) {
      const std::string path = with_slash(folder) + name;
      if (const auto missed = missed_at(path)) {
        if (report_if_too_large(path, *missed)) continue;
        const bool needs_own_flag = name.starts_with('.') || is_link(path);
        check_.faults.insert("the program listed " + word(folder) + ", but " + word(path) +
                             " was not sent; add --file " + word(needs_own_flag ? path : folder));
      } else if (descends) {
        compare_contents(path, true);
      }
    }
  }

  /// Reports a file that the coordinator would not take, for which it is wrong to advise a flag.
  bool report_if_too_large(const std::string& path, const FileStamp& stamp) {
    const std::string excess = limits_.obstacle_to_size(stamp.size);
    if (excess.empty()) return false;
    check_.faults.insert("the program may need " + word(path) +
                         ", which cannot be sent: " + excess);
    return true;
  }

  void report(const std::string& path, const FileStamp& stamp) {
    if (report_if_too_large(path, stamp)) return;
    std::string text = "the program looked for " + word(path) + ", which was not sent";
    const Snapshot::Entry* const entry = snapshot_.find(path);
    if (entry != nullptr && !entry->obstacle.empty()) text += " (" + entry->obstacle + ')';
    text += stamp.is_file() || stamp.is_folder()
                ? "; add --file " + word(path)
                : "; pipes, devices and broken links cannot be sent, so use a file";
    if (stamp.is_folder())
      text += ", or --writes " + shell_word(literal_pattern(rules_.shown(path))) +
              " for a folder of results";
    const std::string real = real_path(path);
    if (stamp.is_file() && rules_.is_named_or_neighbour(path) && !is_below(real, real_path(".")))
      text += ", or --reads " + word(parent_of(real)) + " for all named files there";
    check_.faults.insert(std::move(text));
  }

  const Snapshot& snapshot_;
  const PathRules& rules_;
  ServerLimits& limits_;
  GuessCheck& check_;
  std::set<std::pair<std::string, bool>> listed_;
};

/// Returns a text that is equal for all paths that lead to one place.
std::string identity_of(const std::string& path) {
  const auto stamp = FileStamp::of(path);
  return stamp ? std::to_string(stamp->device) + ' ' + std::to_string(stamp->inode)
               : real_path(path);
}

/// Finds changes that a local run would have seen under a second name. The sandbox had two copies.
void check_aliases(const PathRules& rules, const TaskResult& result, GuessCheck& check) {
  std::set<std::string> changes = result.journal.deleted;
  changes.insert(result.journal.made_folders.begin(), result.journal.made_folders.end());
  for (const auto& [path, bytes] : result.files) {
    changes.insert(path);
    struct stat status{};
    if (::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_nlink > 1)
      check.warnings.insert("the other hard links of " + shell_word(rules.shown(path)) +
                            " keep its old content");
  }
  std::map<std::string, std::string> by_identity;
  for (const std::string& path : changes) {
    for (const std::string& each : {path, parent_of(path)})
      by_identity.emplace(identity_of(each), each);
  }
  for (const Access& access : result.journal.accesses) {
    const std::string path = path_in("/", access.path);
    const auto changed = by_identity.find(identity_of(path));
    if (changed == by_identity.end() || changed->second == path) continue;
    if (!changes.contains(changed->second) && access.kind != Access::Kind::listed) continue;
    check.faults.insert("the program changed " + shell_word(rules.shown(changed->second)) +
                        " and also used it as " + shell_word(rules.shown(path)) +
                        "; give it one name");
  }
}

/// Finds the code that a local run might have loaded. Sending it would not help.
void check_loading(const std::string& module, const PathRules& rules, const Journal& journal,
                   GuessCheck& check) {
  const std::string origin = parent_of(real_path(path_in(rules.folder(), module)));
  for (const std::string& name : journal.missed_libraries) {
    const std::string path = name.starts_with('/') ? name : with_slash(origin) + name;
    if (!FileStamp::of(path).value_or(FileStamp()).is_file()) continue;
    check.faults.insert("the program called dlopen for " +
                        shell_word(rules.shown(path_in("/", path))) +
                        ", which cannot work in the sandbox; link that code into the program");
  }
  for (const std::string& name : journal.missed_symbols)
    check.warnings.insert("the program asked dlsym for " + shell_word(name) +
                          ", but a module has no symbols to find");
}

}  // namespace

GuessCheck check_guess(const std::string& module, const Snapshot& snapshot,
                       const TaskResult& result, ServerLimits& limits) {
  const Journal& journal = result.journal;
  GuessCheck check;
  Comparison comparison(snapshot, limits, check);
  for (const Access& access : journal.accesses) comparison.compare(access);
  check_aliases(snapshot.rules, result, check);
  check_loading(module, snapshot.rules, journal, check);
  for (const std::string& name : journal.missed_variables) {
    if (is_machine_variable(name) || std::getenv(name.c_str()) == nullptr) continue;
    check.warnings.insert("the program asked for the variable " + name +
                          ", which was not sent; add --env " + shell_word(name));
  }
  return check;
}

}  // namespace vcp::cli::exec
