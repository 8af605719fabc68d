// SPDX-License-Identifier: Apache-2.0
#include <condition_variable>
#include <utility>

#include "postgresql/connection.hpp"
#include "postgresql/follower.hpp"
#include "postgresql/postgres_tables.hpp"
#include "postgresql/replica.hpp"
#include "postgresql/schema.hpp"
#include "postgresql/term.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {
namespace {

/// A database that says nothing for so long is asked anew.
constexpr std::chrono::seconds kLongestSilence{10};

Result<Connection> connect_briefly(const std::string& database) {
  return Connection::open(database, [](auto silence) { return silence < kLongestSilence; });
}

}  // namespace

Result<> SharedStore::check_built() { return {}; }

Result<SharedStore::Summary> SharedStore::inspect(const std::string& database) {
  Result<Connection> connection = connect_briefly(database);
  if (!connection) return std::unexpected(connection.error());
  const auto tables = connection->run("select where to_regclass('vcp_mesh') is not null");
  if (!tables) return std::unexpected(tables.error());
  if (tables->count() == 0) return Summary{};
  const auto mesh = connection->run(
      "select schema, note, (select coalesce(max(position), 0) from vcp_log) from vcp_mesh");
  if (!mesh) return std::unexpected(mesh.error());
  if (mesh->count() != 1) return fail(Code::unavailable, std::string(kBeingRestored));
  if (const Result<> known = check_schema(mesh->number(0, 0)); !known) {
    return std::unexpected(known.error());
  }
  return Summary{.is_empty = mesh->number(0, 2) == 0, .note = std::string(mesh->bytes(0, 1))};
}

Result<std::unique_ptr<SharedStore>> SharedStore::open(Options options, Random& random) {
  Result<Connection> connection = connect_briefly(options.database);
  if (!connection) return std::unexpected(connection.error());
  if (const Result<> ready = prepare_schema(*connection); !ready) {
    return std::unexpected(ready.error());
  }
  std::unique_ptr<SharedStore> store(new SharedStore(std::move(options), random));
  Result<std::unique_ptr<Replica>> replica =
      RocksReplica::open(store->options_.directory, store->options_.set_aside);
  if (!replica) return std::unexpected(replica.error());
  store->replica_ = std::move(*replica);
  return store;
}

SharedStore::SharedStore(Options options, Random& random)
    : options_(std::move(options)), random_(random), clock_(std::make_unique<BootClock>()) {}

SharedStore::~SharedStore() = default;

std::uint64_t SharedStore::position() const { return replica_->applied(); }

const Backend& SharedStore::copy() const { return replica_->records(); }

Result<> SharedStore::depose(std::string_view line) {
  Result<Connection> connection = connect_briefly(options_.database);
  if (!connection) return std::unexpected(connection.error());
  // Nobody holds the new term, so the next leader waits until the old one's lease has expired.
  const auto done = connection->run("update vcp_mesh set note = note || $1::text, term = $2",
                                    {line, random_.next() | 1U});
  if (!done) return std::unexpected(done.error());
  return {};
}

std::string SharedStore::leader() const {
  const std::lock_guard lock(mutex_);
  return leader_;
}

Result<std::unique_ptr<SharedStore::Lead>> SharedStore::stand_by(const std::string& url,
                                                                 const std::stop_token& stop) {
  PostgresTables tables(options_.database, [&stop](auto silence) {
    return !stop.stop_requested() && silence < kLongestSilence;
  });
  Follower follower(tables, *clock_, random_, *replica_, url,
                    [&](const Leader& leader) -> Result<> {
                      {
                        const std::lock_guard lock(mutex_);
                        leader_ = leader.url;
                      }
                      if (Result<> known = check_schema(leader.schema); !known) return known;
                      return options_.check_note(leader.note);
                    });
  std::mutex mutex;
  std::condition_variable_any never;
  for (bool told = false; !stop.stop_requested();) {
    Result<bool> leads = follower.look();
    if (leads && !*leads && options_.caught_up) {
      if (const Result<> noted = options_.caught_up(); !noted)
        leads = std::unexpected(noted.error());
    }
    if (leads && *leads) {
      return std::make_unique<Term>(options_, *clock_, *replica_, follower.term(),
                                    follower.begun());
    }
    if (!leads) {
      if (leads.error().code != Code::unavailable) return std::unexpected(leads.error());
      if (!told) spdlog::warn("{}", leads.error().message);
    }
    told = !leads;
    std::unique_lock lock(mutex);
    never.wait_for(lock, stop, kBetweenLooks, [] { return false; });
  }
  return nullptr;
}

}  // namespace vcp::store
