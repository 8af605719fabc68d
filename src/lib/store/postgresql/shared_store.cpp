// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "database_error.hpp"
#include "follower.hpp"
#include "health.hpp"
#include "postgresql/election/term.hpp"
#include "postgresql/libpq/connection_pool.hpp"
#include "postgresql/libpq/database_url.hpp"
#include "postgresql/libpq/postgres_tables.hpp"
#include "postgresql/libpq/probe.hpp"
#include "postgresql/libpq/schema.hpp"
#include "replica.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {
namespace {

/// A request is abandoned and retried if the database is silent for this long.
constexpr std::chrono::seconds kSilenceTimeout{10};

/// Gives other coordinators a chance to take over, and prevents a tight loop of terms that fail
/// immediately.
constexpr std::chrono::seconds kPauseAfterFailedTerm{1};

WaitPolicy until_stopped(std::stop_token stop) {
  return [stop = std::move(stop)](auto silence) {
    return !stop.stop_requested() && silence < kSilenceTimeout;
  };
}

/// Returns whether commits are expected to succeed. If not, a new term would only fail again.
bool can_commit(PostgresTables& tables, Health& health, const std::stop_token& stop) {
  if (!health.error(Work::commit)) return true;
  const Result<> probed =
      tables.use([](Connection& connection) { return probe(connection, Work::commit); });
  if (probed) {
    health.succeeded(Work::commit);
  } else if (!stop.stop_requested()) {
    health.gave_up(Work::commit, probed.error());
  }
  return probed.has_value();
}

/// Returns why a follower on an old connection cannot lead, or an empty string if it can.
std::string connection_obstacle(ConnectionPool& pool, const std::stop_token& stop) {
  if (!pool.cannot_connect() || pool.take(until_stopped(stop)) || stop.stop_requested()) return {};
  return "it cannot open another connection to the database";
}

}  // namespace

Result<> SharedStore::check_built() { return {}; }

Result<> SharedStore::check_url(const std::string& database) {
  VCP_TRY(DatabaseUrl::parse(database));
  return {};
}

Result<SharedStore::Summary> SharedStore::inspect(const std::string& database,
                                                  const std::stop_token& stop) {
  VCP_TRY_ASSIGN(Connection connection, Connection::open(database, until_stopped(stop)));
  VCP_TRY_ASSIGN(const auto tables,
                 connection.run("select where to_regclass('vcp_mesh') is not null"));
  if (tables.count() == 0) return Summary{};
  VCP_TRY_ASSIGN(
      const auto mesh,
      connection.run(
          "select schema, note, (select coalesce(max(position), 0) from vcp_log) from vcp_mesh"));
  if (mesh.count() != 1) return fail(Code::unavailable, std::string(kBeingRestored));
  const bool is_complete = mesh.number(0, 0) != kIncompleteSchema;
  if (const Result<> known = check_schema(mesh.number(0, 0)); is_complete && !known) {
    return std::unexpected(known.error());
  }
  return Summary{.is_empty = mesh.number(0, 2) == 0,
                 .is_complete = is_complete,
                 .note = std::string(mesh.bytes(0, 1))};
}

Result<std::unique_ptr<SharedStore>> SharedStore::open(Options options, Random& random,
                                                       const std::stop_token& stop) {
  std::unique_ptr<SharedStore> store(new SharedStore(std::move(options), random));
  VCP_TRY(store->pool_->use(until_stopped(stop), prepare_schema));
  VCP_TRY_ASSIGN(std::unique_ptr<Replica> replica,
                 RocksReplica::open(store->options_.directory, store->options_.set_aside));
  store->replica_ = std::move(replica);
  return store;
}

SharedStore::SharedStore(Options options, Random& random)
    : options_(std::move(options)),
      random_(random),
      clock_(std::make_unique<BootClock>()),
      health_(std::make_unique<Health>()),
      pool_(std::make_shared<ConnectionPool>(options_.database)) {}

SharedStore::~SharedStore() = default;

std::uint64_t SharedStore::position() const { return replica_->applied(); }

const Backend& SharedStore::copy() const { return replica_->records(); }

Result<> SharedStore::depose(std::string_view line) {
  return pool_->use(until_stopped({}), [&](Connection& connection) {
    // No coordinator holds the new term, so the next leader waits for the old lease to expire.
    return connection.commit("update vcp_mesh set note = note || $1::text, term = $2",
                             {line, random_.next() | 1U});
  });
}

std::optional<Error> SharedStore::outage() const {
  if (std::optional<Error> outage = health_->outage()) return outage;
  const MutexLock lock(mutex_);
  if (obstacle_.empty()) return std::nullopt;
  return Error{.code = Code::unavailable, .message = "it cannot lead; see its log for the reason"};
}

std::string SharedStore::leader() const {
  const MutexLock lock(mutex_);
  return leader_;
}

Result<std::unique_ptr<SharedStore::Leadership>> SharedStore::stand_by(
    const std::string& url, const std::stop_token& stop) {
  PostgresTables tables(*pool_, until_stopped(stop));
  pool_->close_idle();
  Leader before;
  Follower follower(tables, *clock_, random_, *replica_, url, [&](const Leader& leader) {
    return note_leader(leader, std::exchange(before, leader));
  });
  if (health_->outage()) sleep_for(kPauseAfterFailedTerm, stop);
  while (!stop.stop_requested()) {
    const bool may_lead = !pool_->cannot_connect() && can_commit(tables, *health_, stop);
    Result<bool> leads = follower.poll(may_lead);
    if (leads && !*leads && options_.caught_up) {
      if (const Result<> noted = options_.caught_up(); !noted)
        leads = std::unexpected(noted.error());
    }
    if (leads) set_obstacle(*leads ? std::string() : connection_obstacle(*pool_, stop));
    if (leads && *leads) {
      tables.release();  // lets the first renewal reuse the connection
      return std::make_unique<Term>(*this, follower.term(), follower.begun());
    }
    if (!leads && !stop.stop_requested()) {
      VCP_TRY(note_failure(leads.error()));
    }
    sleep_for(kFollowInterval, stop);
  }
  return nullptr;
}

/// Records a failure to follow the leader. Returns the error if retrying cannot help.
Result<> SharedStore::note_failure(const Error& error) {
  if (is_database_error(error)) {
    health_->failed(Work::lead, error);
  } else if (error.code == Code::unavailable) {
    set_obstacle(error.message);
  } else {
    return std::unexpected(error);
  }
  return {};
}

void SharedStore::set_obstacle(std::string obstacle) {
  const MutexLock lock(mutex_);
  if (obstacle == obstacle_) return;
  obstacle_ = std::move(obstacle);
  if (obstacle_.empty()) {
    spdlog::info("this coordinator is following the database again");
  } else {
    spdlog::warn("this coordinator cannot lead: {}", obstacle_);
  }
}

Result<> SharedStore::note_leader(const Leader& leader, const Leader& before) {
  {
    const MutexLock lock(mutex_);
    leader_ = leader.url;
  }
  // A successful read proves little, but a renewal shows that the database accepts writes.
  const bool has_renewed =
      before.term != 0 && leader.term == before.term && leader.beat != before.beat;
  if (has_renewed) health_->reset();
  VCP_TRY(check_schema(leader.schema));
  return options_.check_note(leader.note);
}

}  // namespace vcp::store
