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

}  // namespace

Result<> SharedStore::check_built() { return {}; }

Result<std::unique_ptr<SharedStore>> SharedStore::open(Options options, Random& random) {
  Result<Connection> connection =
      Connection::open(options.database, [](auto silence) { return silence < kLongestSilence; });
  if (!connection) return std::unexpected(connection.error());
  if (const Result<> ready = prepare_schema(*connection); !ready) {
    return std::unexpected(ready.error());
  }
  std::unique_ptr<SharedStore> store(new SharedStore(std::move(options), random));
  Result<std::unique_ptr<Replica>> replica = RocksReplica::open(store->options_.directory);
  if (!replica) return std::unexpected(replica.error());
  store->replica_ = std::move(*replica);
  return store;
}

SharedStore::SharedStore(Options options, Random& random)
    : options_(std::move(options)), random_(random), clock_(std::make_unique<BootClock>()) {}

SharedStore::~SharedStore() = default;

std::uint64_t SharedStore::position() const { return replica_->applied(); }

std::string SharedStore::leader() const {
  const std::lock_guard lock(mutex_);
  return leader_;
}

Result<std::unique_ptr<SharedStore::Lead>> SharedStore::stand_by(const std::string& url,
                                                                 const std::stop_token& stop) {
  PostgresTables tables(options_.database, [&stop](auto silence) {
    return !stop.stop_requested() && silence < kLongestSilence;
  });
  std::string note;
  Follower follower(tables, *clock_, random_, *replica_, url,
                    [&](const Leader& leader) -> Result<> {
                      {
                        const std::lock_guard lock(mutex_);
                        leader_ = leader.url;
                      }
                      if (Result<> known = check_schema(leader.schema); !known) return known;
                      if (leader.note == std::exchange(note, leader.note)) return {};
                      return options_.check_note(note);
                    });
  std::mutex mutex;
  std::condition_variable_any never;
  for (bool told = false; !stop.stop_requested();) {
    const Result<bool> leads = follower.look();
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
