// SPDX-License-Identifier: Apache-2.0
#include "status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <ostream>
#include <ranges>
#include <system_error>
#include <tuple>
#include <vector>

#include "activity.hpp"
#include "data_dir.hpp"
#include "recorder.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/table.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::node {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLatestShown = 10;

/// Returns the directories to search for the record: the configured one, or else this user's
/// default directory and the service's.
Result<std::vector<fs::path>> candidates(const Settings& settings) {
  if (!settings.data_dir.empty()) return std::vector<fs::path>{settings.data_dir};
  std::vector<fs::path> found;
  const auto own = default_data_dir(settings.node_id);
  if (own) found.push_back(*own);
  found.emplace_back(kServiceDataDir);
  return found;
}

/// Finds the directory of a node that was started with --node-id, unless there are several.
std::optional<fs::path> only_record_in(const fs::path& parent) {
  std::vector<fs::path> found;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(parent, ignored)) {
    if (fs::exists(entry.path() / Recorder::kFile, ignored)) found.push_back(entry.path());
  }
  return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
}

Result<fs::path> find_record(const Settings& settings) {
  VCP_TRY_ASSIGN(const auto directories, candidates(settings));
  for (const fs::path& directory : directories) {
    std::error_code error;
    if (fs::exists(directory / Recorder::kFile, error)) return directory;
    if (error == std::errc::permission_denied) {
      return fail(Code::forbidden,
                  directory.string() +
                      " belongs to another user: run the command as that user, or with sudo");
    }
  }
  if (settings.data_dir.empty() && settings.node_id.empty()) {
    if (auto only = only_record_in(directories.front().parent_path())) return std::move(*only);
  }
  return fail(Code::not_found, "no node data in " + directories.front().string() +
                                   "; use --node-id, --data-dir or --config to look elsewhere");
}

std::string describe(std::chrono::milliseconds time) {
  const auto seconds = time.count() / 1'000;
  if (seconds < 60) return fmt::format("{:.1f} s", static_cast<double>(time.count()) / 1'000);
  if (seconds < 3'600) return fmt::format("{} min {} s", seconds / 60, seconds % 60);
  return fmt::format("{} h {} min", seconds / 3'600, seconds / 60 % 60);
}

std::string describe(std::uint64_t gas) {
  return gas == 0 ? "-" : fmt::format("{:.3g}", static_cast<double>(gas));
}

std::string headline(const Activity& activity) {
  // A node has no name before its first registration.
  std::string line = activity.node_id.empty() ? "The node" : "Node " + activity.node_id;
  line += " of " + activity.coordinator + ' ' + activity.state;
  if (!activity.failure.empty()) line += "; " + activity.failure;
  return line.ends_with('?') ? line : line + '.';
}

std::string owners_table(const Activity& activity, Time now) {
  std::vector<std::pair<std::string, Cost>> owners(activity.owners.begin(), activity.owners.end());
  std::ranges::sort(owners, [](const auto& a, const auto& b) {
    return std::tie(b.second.time, a.first) < std::tie(a.second.time, b.first);
  });
  terminal::Table table({"OWNER", "TASKS", "TIME", "GAS", "LAST"});
  for (const auto& [owner, cost] : owners) {
    table.add({plain_text(owner), std::to_string(cost.tasks), describe(cost.time),
               describe(cost.gas), terminal::age(to_rfc3339(cost.last), now) + " ago"});
  }
  return table.render(terminal::terminal_width());
}

std::string runs_table(const Activity& activity, Time now) {
  terminal::Table table({"TASK", "OWNER", "MODULE", "STATUS", "TIME", "GAS", "ENDED"});
  const auto add = [&table](const Run& run, std::string status, std::chrono::milliseconds time,
                            std::string gas, std::string ended) {
    table.add({plain_text(run.task_id), plain_text(run.owner), terminal::short_hash(run.module_id),
               std::move(status), describe(time), std::move(gas), std::move(ended)});
  };
  for (const auto& [number, run] : activity.running) {
    const Duration time = std::max(now - run.began, Duration{0});
    if (const auto& stretch = run.stretch) {
      add(run, fmt::format("running, {}% of a stretch", stretch->percent()), time,
          describe(stretch->gas - std::min(stretch->from_gas, stretch->gas)), "");
    } else {
      add(run, "running", time, "", "");
    }
  }
  for (const Run& run : activity.latest | std::views::take(kLatestShown)) {
    add(run, plain_text(run.status), run.cost.time, describe(run.cost.gas),
        terminal::age(to_rfc3339(run.cost.last), now) + " ago");
  }
  return table.render(terminal::terminal_width());
}

}  // namespace

Result<> print_status(const Settings& settings, bool as_json, std::ostream& out) {
  VCP_TRY_ASSIGN(const auto directory, find_record(settings));
  const fs::path file = directory / Recorder::kFile;
  std::ifstream stream(file, std::ios::binary);
  if (!stream) return fail(Code::io, file.string() + ": " + std::generic_category().message(errno));
  const std::string json{std::istreambuf_iterator<char>(stream), {}};
  auto activity = Activity::parse(json);
  if (!activity) return fail(Code::corrupt, file.string() + ": " + activity.error().message);
  if (!is_locked(directory)) {  // the node may have been killed
    activity->state = "has stopped";
    activity->running.clear();
  }
  if (as_json) {
    out << activity->to_json() << '\n';
    return {};
  }
  const Time now = SystemClock().now();
  out << plain_text(headline(*activity)) << '\n';
  if (!activity->newer_version.empty()) {
    out << "The coordinator offers the newer version " << plain_text(activity->newer_version)
        << ". To update, paste the line of a new invitation, or upgrade the package.\n";
  }
  if (activity->owners.empty() && activity->running.empty()) {
    out << "It has run nothing yet.\n";
    return {};
  }
  out << "\nSince " << to_rfc3339(activity->since) << " it has run tasks for:\n\n"
      << owners_table(*activity, now) << "\nThe latest tasks:\n\n"
      << runs_table(*activity, now);
  return {};
}

}  // namespace vcp::node
