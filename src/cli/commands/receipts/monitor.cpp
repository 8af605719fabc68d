// SPDX-License-Identifier: Apache-2.0
// `vcp receipts monitor`: follows the log, and fails unless it is append-only.
#include "vcp/log/monitor.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <system_error>
#include <thread>

#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "commands/command.hpp"
#include "receipts/changed_key.hpp"
#include "receipts/trust.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

struct MonitorArguments {
  TrustArguments trust;
  std::string state = "vcp-log.checkpoint";
  std::uint32_t interval = 10;
  bool once = false;
};

log::ReadTile tiles_of(Session& session) {
  return [&session](const log::TilePath& path) -> Result<log::Tile> {
    VCP_TRY_ASSIGN(const auto bytes, session.get_at_root("/log/" + to_string(path)));
    return log::Tile::parse(bytes);
  };
}

/// Returns the remedy for a state file that is from another log than the server's.
std::string advice_on_new_log() {
  return ". A coordinator begins a new log with a new key after a restore or lost commits, but so "
         "could one that hides its history, or an impostor. Once the operator has confirmed the "
         "reason and the key over a channel that you trust, start again with that --key and a new "
         "--state file. Keep the old file as evidence";
}

/// Verifies a checkpoint from the server.
Result<log::SignedCheckpoint> open_served(const std::string& note, const log::TrustPolicy& policy) {
  Result<log::SignedCheckpoint> opened = log::open_checkpoint(note, policy.keys);
  if (opened) return opened;
  if (const auto signer = find_unknown_signer(note, policy.keys)) {
    std::string& message = opened.error().message;
    message = "the server's checkpoint: " + message + explain_signer(*signer);
    if (signer->is_another_log) message += ". A new log also needs a new --state file";
  }
  return opened;
}

/// Returns the last checkpoint seen, or nullopt if none has been saved yet.
Result<std::optional<log::Checkpoint>> last_seen(const std::string& file,
                                                 const log::TrustPolicy& policy) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return std::nullopt;
  VCP_TRY_ASSIGN(const auto note, read_file(file, log::kMaxNoteBytes));
  const auto opened = log::open_checkpoint(note, policy.keys);
  if (opened) return opened->checkpoint;
  std::string message = file + ": " + opened.error().message;
  if (const auto signer = find_unknown_signer(note, policy.keys)) {
    message += signer->is_another_log
                   ? ". It is from another log, " + signer->log_name + advice_on_new_log()
                   : ". It was signed with another key of this log. If the operator confirms a "
                     "rotation over a channel that you trust, give --key a file with both keys";
  }
  return fail(opened.error().code, message);
}

/// Prints and saves a checkpoint if `error` shows that it forks from the checkpoint in `state`.
void keep_fork(const Error& error, const std::string& note, const std::string& state) {
  if (error.code != Code::corrupt) return;
  const std::string file = state + ".fork";
  std::cerr << "vcp: this checkpoint contradicts the one in " << state << ":\n"
            << terminal::escape_controls(note);
  if (const Result<> saved = write_file(file, note, 0666); saved) {
    std::cerr << "vcp: it is saved in " << file << "; keep both files as evidence\n";
  } else {
    std::cerr << "vcp: " << saved.error().message << '\n';
  }
}

/// Returns "" if enough witnesses have cosigned `seen` or an extension of it, and otherwise what is
/// missing. An older checkpoint does not count, because it may be from before a fork.
Result<std::string> find_unwitnessed(Session& session, const log::Checkpoint& seen,
                                     const log::TrustPolicy& policy, const std::string& state) {
  if (policy.witnesses.empty() || seen.tree.size == 0) return std::string();
  VCP_TRY_ASSIGN(const auto note, session.get_at_root("/log/checkpoint?witnessed=true"));
  VCP_TRY_ASSIGN(const auto opened, open_served(note, policy));
  Result<std::string> shortfall = find_witness_shortfall(note, policy);
  VCP_TRY(shortfall);
  if (const std::uint64_t size = opened.checkpoint.tree.size; size < seen.tree.size) {
    return "they have cosigned only " + std::to_string(size) + " of its " +
           std::to_string(seen.tree.size) + " leaves";
  }
  const Result<> grown = log::check_growth(seen, opened.checkpoint, tiles_of(session));
  if (grown) return shortfall;
  keep_fork(grown.error(), note, state);
  return std::unexpected(grown.error());
}

/// Checks the log once: the new checkpoint must be signed, witnessed and consistent with the last.
Result<> check_log_once(Session& session, const MonitorArguments& arguments,
                        const log::TrustPolicy& policy) {
  VCP_TRY_ASSIGN(const auto seen, last_seen(arguments.state, policy));
  VCP_TRY_ASSIGN(const auto note, session.get_at_root("/log/checkpoint"));
  VCP_TRY_ASSIGN(const auto opened, open_served(note, policy));
  const log::Checkpoint& next = opened.checkpoint;
  Result<> good = seen ? log::check_growth(*seen, next, tiles_of(session)) : Result<>();
  if (!good) keep_fork(good.error(), note, arguments.state);
  if (!good && seen && seen->origin != next.origin) good.error().message += advice_on_new_log();
  // Save it before waiting, so that a later fork is detected even while the witnesses are down.
  if (good) good = write_file(arguments.state, note, 0666);
  if (good) {
    good = await_witnesses(
        arguments.trust, [&] { return find_unwitnessed(session, next, policy, arguments.state); });
  }
  VCP_TRY(good);
  const std::uint64_t before = seen ? seen->tree.size : 0;
  VCP_TRY(print(next.origin + ": " + std::to_string(next.tree.size) + " leaves, " +
                std::to_string(next.tree.size - before) + " new, consistent\n"));
  return {};
}

/// Returns whether the server or witnesses were unavailable, which is not evidence against the log.
bool is_outage(const Error& error) {
  return error.code == Code::io || error.code == Code::timed_out || error.code == Code::unavailable;
}

Result<Exit> monitor_log(Session& session, const MonitorArguments& arguments) {
  VCP_TRY_ASSIGN(const auto policy, read_policy(session, arguments.trust));
  while (true) {
    const Result<> checked = check_log_once(session, arguments, policy);
    if (!checked && (arguments.once || !is_outage(checked.error()))) {
      return std::unexpected(checked.error());
    }
    if (!checked) std::cerr << "vcp: " << checked.error().message << '\n';
    if (arguments.once) return Exit::success;
    std::this_thread::sleep_for(std::chrono::seconds(arguments.interval));
  }
}

}  // namespace

void add_receipts_monitor(const Group& receipts) {
  const auto arguments = std::make_shared<MonitorArguments>();
  CLI::App* verb =
      receipts.add({"monitor", "Follow the log; exits with 1 if its history is ever changed",
                    kPlain, "--key log.pub --interval 60"},
                   arguments, monitor_log);
  begin_options(*verb, "Trust in the log");
  declare_trust(*verb, arguments->trust);
  declare_witness_wait(*verb, arguments->trust);
  begin_options(*verb, "Options");
  add_path(*verb, "--state", arguments->state, "file for the last checkpoint seen")
      ->capture_default_str();
  add_bounded(*verb, "--interval", arguments->interval, 1, 86'400, "seconds between checks");
  verb->add_flag("--once", arguments->once, "check once and exit");
}

}  // namespace vcp::cli
