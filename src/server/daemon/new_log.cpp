// SPDX-License-Identifier: Apache-2.0
#include "new_log.hpp"

#include <chrono>
#include <stop_token>
#include <thread>
#include <utility>

#include "daemon/identity/log_keys.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

using VerifierKeys = std::vector<log::VerifierKey>;

constexpr std::chrono::milliseconds kNewLogPollInterval{500};

Result<VerifierKeys> claim_log(MeshGuard& guard, store::Backend& records,
                               store::SharedStore::Leadership* lead) {
  VCP_TRY_ASSIGN(const auto keys, guard.claim(records, lead));
  return verifiers_of(keys);
}

Result<VerifierKeys> keys_in_use(const std::string& database) {
  VCP_TRY_ASSIGN(const auto summary, store::SharedStore::inspect(database));
  if (summary.is_empty) return fail(Code::not_found, "there is no mesh in the database");
  return parse_shared_note(summary.note).keys;
}

/// Waits until the database has the keys of a different log than `old_keys`, and returns them.
/// Returns an empty list if a stop is requested.
VerifierKeys wait_for_new_log(const std::string& database, const VerifierKeys& old_keys,
                              const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    VerifierKeys keys = keys_in_use(database).value_or(VerifierKeys());
    if (!keys.empty() && !old_keys.empty() && keys.front().name != old_keys.front().name)
      return keys;
    sleep_for(kNewLogPollInterval, stop);
  }
  return {};
}

/// Requests a new log. The next leader begins it, whether that is this command or a coordinator.
Result<VerifierKeys> begin_in_database(MeshGuard& guard, const std::string& database) {
  VCP_TRY_ASSIGN(const VerifierKeys old_keys, keys_in_use(database));
  VCP_TRY_ASSIGN(const auto shared, guard.open_shared(database));
  if (!old_keys.empty()) {
    const SharedNote request{.logs_to_end = {old_keys.front().name}};
    VCP_TRY(shared->depose(to_text(request)));
  }
  spdlog::info("waiting for the next leader to begin the new log");
  std::stop_source is_done;
  VerifierKeys of_other_leader;
  std::jthread watcher([&](const std::stop_token& stop) {
    of_other_leader = wait_for_new_log(database, old_keys, stop);
    is_done.request_stop();
  });
  const auto lead = shared->stand_by("nowhere: a new log is being started", is_done.get_token());
  watcher = {};
  VCP_TRY(lead);
  if (!*lead) return of_other_leader;
  return claim_log(guard, (*lead)->records(), lead->get());
}

}  // namespace

Result<VerifierKeys> add_log_key(const MeshGuard::Options& options) {
  VCP_TRY_ASSIGN(const auto guard, MeshGuard::create(options));
  DataDirectory& directory = guard->directory();
  const std::optional<Progress>& seen = guard->progress().seen();
  const std::string name =
      seen ? std::string(key_name_of(seen->checkpoint.origin)) : options.log_name;
  if (directory.key_file.keys.empty() && !directory.has_store && !directory.belongs_to_a_mesh()) {
    spdlog::warn("there is no mesh in {}, so this is the first key of a new one",
                 directory.path.string());
  }
  SystemRandom random;
  VCP_TRY(directory.add_key(name, random));
  std::vector<log::SignerKey> keys;
  if (seen) keys = signers_of(seen->checkpoint.origin, directory.key_file);
  if (keys.empty()) keys = directory.key_file.keys;
  return VerifierKeys{keys.back().verifier()};
}

Result<VerifierKeys> begin_new_log(MeshGuard::Options options, const std::string& database) {
  options.is_new_log_wanted = true;
  VCP_TRY_ASSIGN(const auto guard, MeshGuard::create(std::move(options)));
  if (!database.empty()) return begin_in_database(*guard, database);
  const DataDirectory& directory = guard->directory();
  if (!directory.has_store && !directory.belongs_to_a_mesh()) {
    return fail(Code::not_found, "there is no mesh in " + directory.path.string());
  }
  VCP_TRY_ASSIGN(const auto records, guard->open_local());
  return claim_log(*guard, *records, nullptr);
}

}  // namespace vcp::daemon
