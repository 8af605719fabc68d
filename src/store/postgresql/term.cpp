// SPDX-License-Identifier: Apache-2.0
#include "postgresql/term.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "postgresql/schema.hpp"
#include "postgresql/snapshot.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::store {
namespace {

constexpr std::chrono::seconds kBetweenSnapshots{5};

/// After so long a commit is asked for on a new connection: something on the way may have forgotten
/// the old one, while renewals get through.
constexpr std::chrono::seconds kLongestSilenceOfCommit{5};

}  // namespace

SharedStore::Term::Term(const Options& options, const BootClock& clock, Replica& replica,
                        std::uint64_t term, BootClock::time_point begun)
    : options_(options),
      replica_(replica),
      leadership_(clock, term, begun),
      committing_(options.database,
                  [this](auto silence) {
                    return leadership_.holds() && silence < kLongestSilenceOfCommit;
                  }),
      log_(committing_, clock, replica, leadership_,
           [this](std::size_t bytes) {
             const std::lock_guard lock(mutex_);
             log_bytes_ += bytes;
             grown_.notify_one();
           }),
      contents_(options.database, leadership_),
      snapshots_([this](const std::stop_token& stop) { make_snapshots(stop); }),
      renewals_([this](const std::stop_token& stop) { renew_until_ended(stop); }) {}

SharedStore::Term::~Term() {
  snapshots_ = {};
  renewals_ = {};
  PostgresTables tables(options_.database, [](auto silence) { return silence < kRightLasts; });
  leadership_.resign(tables);
}

void SharedStore::Term::renew_until_ended(const std::stop_token& stop) {
  const auto goes_on = [&] { return leadership_.holds() && !stop.stop_requested(); };
  PostgresTables tables(options_.database, [&](auto) { return goes_on(); });
  std::mutex mutex;
  std::condition_variable_any never;
  for (bool told = false; goes_on();) {
    const Result<> renewed = leadership_.renew(tables);
    if (!renewed && !told && !stop.stop_requested()) {
      spdlog::warn("cannot renew the lead: {}", renewed.error().message);
    }
    told = !renewed;
    std::unique_lock lock(mutex);
    never.wait_for(lock, stop, kBetweenRenewals, [] { return false; });
  }
  if (!stop.stop_requested()) leadership_.lose();
}

Result<> SharedStore::Term::set_note(std::string_view note) {
  return set("update vcp_mesh set note = $1 where term = $2", note);
}

Result<> SharedStore::Term::set_whole(bool whole) {
  return set("update vcp_mesh set schema = $1 where term = $2", whole ? kSchema : kNotWhole);
}

Result<> SharedStore::Term::set(const char* statement, const Connection::Value& value) {
  Result<Connection> connection =
      Connection::open(options_.database, [this](auto) { return leadership_.holds(); });
  if (!connection) return std::unexpected(connection.error());
  const auto done = connection->run(statement, {value, leadership_.term()});
  if (!done) return std::unexpected(done.error());
  return {};
}

/// One whenever the log has grown as large as the last snapshot: so they cost no more than the log.
void SharedStore::Term::make_snapshots(const std::stop_token& stop) {
  const auto goes_on = [&] { return leadership_.holds() && !stop.stop_requested(); };
  bool is_counted = false;
  while (goes_on()) {
    if (is_counted && !wait_until_due(stop)) return;
    Result<Connection> connection =
        Connection::open(options_.database, [&](auto) { return goes_on(); });
    Result<> done;
    if (!connection) {
      done = std::unexpected(connection.error());
    } else {
      done = is_counted ? make_snapshot(*connection) : count_log(*connection);
    }
    if (done) {
      is_counted = true;
    } else if (goes_on()) {
      spdlog::warn("cannot make a snapshot: {}", done.error().message);
      std::unique_lock lock(mutex_);
      grown_.wait_for(lock, stop, kBetweenSnapshots, [] { return false; });
    }
  }
}

bool SharedStore::Term::wait_until_due(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  return grown_.wait(lock, stop, [this] {
    return log_bytes_ >= std::max(options_.snapshot_after_bytes, snapshot_bytes_);
  });
}

/// What other leaders have left.
Result<> SharedStore::Term::count_log(Connection& connection) {
  const auto bytes = connection.run(
      "select coalesce((select sum(length(batch)) from vcp_log, vcp_mesh"
      " where position > snapshot), 0)::bigint,"
      " coalesce((select sum(length(piece)) from vcp_snapshot), 0)::bigint");
  if (!bytes) return std::unexpected(bytes.error());
  const std::lock_guard lock(mutex_);
  log_bytes_ += bytes->number(0, 0);
  snapshot_bytes_ = bytes->number(0, 1);
  return {};
}

Result<> SharedStore::Term::make_snapshot(Connection& connection) {
  std::uint64_t covered = 0;
  {
    const std::lock_guard lock(mutex_);
    covered = log_bytes_;
  }
  const Result<std::uint64_t> bytes =
      write_snapshot(connection, log_, replica_.applied(), leadership_.term());
  if (!bytes) return std::unexpected(bytes.error());
  const std::lock_guard lock(mutex_);
  log_bytes_ -= covered;
  snapshot_bytes_ = *bytes;
  return {};
}

}  // namespace vcp::store
