// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"
#include "vcp/store/content.hpp"

namespace vcp::store {

class BootClock;
class ConnectionPool;
class Health;
class Replica;
struct Leader;

/// Stores a mesh's records and content in a PostgreSQL database shared by several coordinators.
/// Only the leader serves reads and writes, and the others replicate its commits.
/// docs/internals/storage.md describes the protocol.
class SharedStore {
 public:
  struct Options {
    std::string database;             ///< the database URL, in libpq syntax
    std::filesystem::path directory;  ///< holds this coordinator's replica of the records
    std::function<Result<>(std::string_view)> check_note;  ///< validates the note; thread-safe
    std::uint64_t snapshot_after_bytes = std::uint64_t{128} << 20;  ///< minimum log growth

    /// Called on a standby each time its replica has caught up with the database.
    std::function<Result<>()> caught_up = {};

    /// Returns a new path for preserving a replica that has commits the database has lost. If this
    /// is not set, such a replica is deleted.
    std::function<Result<std::filesystem::path>()> set_aside = {};
  };

  /// The state of a database that has not been opened.
  struct Summary {
    bool is_empty = true;     ///< nothing has ever been committed
    bool is_complete = true;  ///< see Leadership::set_complete
    std::string note;         ///< see Leadership::set_note
  };

  /// Reads the database's state without modifying it. Fails in the same cases as `open`.
  [[nodiscard]] static Result<Summary> inspect(const std::string& database,
                                               const std::stop_token& stop = {});

  /// Validates the URL without connecting. Fails with `invalid` if it cannot be parsed.
  [[nodiscard]] static Result<> check_url(const std::string& database);

  /// Fails if the program was built without PostgreSQL.
  [[nodiscard]] static Result<> check_built();

  /// Connects, and creates the tables if they do not exist. Fails with a message for the operator
  /// if the database is unusable or was written by a newer version, and fails immediately if a stop
  /// is requested. `random` must be thread-safe.
  [[nodiscard]] static Result<std::unique_ptr<SharedStore>> open(Options options, Random& random,
                                                                 const std::stop_token& stop = {});
  ~SharedStore();

  /// The leader's access to the store. Destroying it allows an immediate takeover.
  class Leadership {
   public:
    virtual ~Leadership() = default;

    /// Returns the records. Commits fail once this coordinator has lost leadership.
    [[nodiscard]] virtual Backend& records() = 0;
    [[nodiscard]] virtual ContentOrigin& contents() = 0;

    /// Returns true while the leader's lease is valid, which is required to serve any request.
    /// Thread-safe.
    [[nodiscard]] virtual bool holds() const = 0;

    /// Sets the note, a short text that every coordinator validates with `check_note`.
    [[nodiscard]] virtual Result<> set_note(std::string_view note) = 0;

    /// Records whether the database holds a complete mesh. Coordinators refuse an incomplete one.
    [[nodiscard]] virtual Result<> set_complete(bool complete) = 0;
  };

  /// Follows the log until this coordinator becomes the leader and has every acknowledged commit.
  /// Returns null if a stop is requested first. `url` is the address that this coordinator
  /// advertises. Only one Leadership may exist at a time.
  [[nodiscard]] Result<std::unique_ptr<Leadership>> stand_by(const std::string& url,
                                                             const std::stop_token& stop);

  /// Returns this coordinator's replica of the records, which may be out of date. Use it only on
  /// the thread that calls `stand_by`, and only until that call next reads from the database.
  [[nodiscard]] const Backend& copy() const;

  /// Appends a line to the note and ends the leader's term, so that the next leader reads the line.
  [[nodiscard]] Result<> depose(std::string_view line);

  /// Returns the last known URL of the leader, or an empty string if there is none. Thread-safe.
  [[nodiscard]] std::string leader() const;

  /// Returns the reason why the database is currently unusable, worded for clients. Thread-safe.
  [[nodiscard]] std::optional<Error> outage() const;

  /// Returns the number of the last log row that this coordinator has applied. Thread-safe.
  [[nodiscard]] std::uint64_t position() const;

 private:
  class Term;

  SharedStore(Options options, Random& random);

  [[nodiscard]] Result<> note_leader(const Leader& leader, const Leader& before);
  [[nodiscard]] Result<> note_failure(const Error& error);
  void set_obstacle(std::string obstacle);

  const Options options_;
  Random& random_;
  const std::unique_ptr<BootClock> clock_;
  const std::unique_ptr<Health> health_;
  std::shared_ptr<ConnectionPool> pool_;  // shared_ptr: needs no destructor in non-libpq builds
  std::unique_ptr<Replica> replica_;
  mutable Mutex mutex_;
  std::string leader_ VCP_GUARDED_BY(mutex_);
  std::string obstacle_
      VCP_GUARDED_BY(mutex_);  // why this coordinator cannot lead even though the database works
};

/// Returns a digest of all records of a mesh. The result does not depend on the kind of backend.
[[nodiscard]] Result<Digest> digest_of(const Backend& records);

/// Copies all records of a mesh into another backend. May use several commits.
[[nodiscard]] Result<> copy_records(const Backend& from, Backend& to);

}  // namespace vcp::store
