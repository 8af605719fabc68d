// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"
#include "vcp/store/content.hpp"

namespace vcp::store {

class BootClock;
class ConnectionPool;
class Health;
class Replica;
struct Leader;

/// The records and contents of a mesh in a PostgreSQL database, which several coordinators share.
/// One of them leads, and alone can read and write; the others follow what it commits.
/// docs/storage.md says how.
class SharedStore {
 public:
  struct Options {
    std::string database;             ///< its URL, as libpq reads it
    std::filesystem::path directory;  ///< for this coordinator's copy of the records
    std::function<Result<>(std::string_view)> check_note;  ///< see Lead::set_note; any thread
    std::uint64_t snapshot_after_bytes = std::uint64_t{128} << 20;  ///< of log, or more

    /// Called while standing by, each time that `copy` has caught up with the database.
    std::function<Result<>()> caught_up = {};

    /// Returns a new path for a copy that has commits which the database has lost. Without this
    /// function, such a copy is deleted.
    std::function<Result<std::filesystem::path>()> set_aside = {};
  };

  /// The state of a database that has not been opened.
  struct Summary {
    bool is_empty = true;  ///< nothing was ever committed to it
    bool is_whole = true;  ///< see Lead::set_whole
    std::string note;      ///< see Lead::set_note
  };

  /// Looks at the database without changing it. Fails like `open`.
  [[nodiscard]] static Result<Summary> inspect(const std::string& database,
                                               const std::stop_token& stop = {});

  /// Fails with `invalid` if the URL does not parse. Does not connect.
  [[nodiscard]] static Result<> check_url(const std::string& database);

  /// Fails if the program was built without PostgreSQL.
  [[nodiscard]] static Result<> check_built();

  /// Connects, and creates the tables if there are none. Fails, with words for a person, if the
  /// database cannot be used, or a newer version wrote it. `random` may be used from any thread.
  /// A request to stop makes it fail at once.
  [[nodiscard]] static Result<std::unique_ptr<SharedStore>> open(Options options, Random& random,
                                                                 const std::stop_token& stop = {});
  ~SharedStore();

  /// What the leader has. Once it is gone, another coordinator leads at once.
  class Lead {
   public:
    virtual ~Lead() = default;

    /// Commits fail from when this coordinator leads no more.
    [[nodiscard]] virtual Backend& records() = 0;
    [[nodiscard]] virtual ContentOrigin& contents() = 0;

    /// Whether nobody else can lead yet. Without it nothing may be answered. Any thread.
    [[nodiscard]] virtual bool holds() const = 0;

    /// A few words that all coordinators must agree with, by `check_note`.
    [[nodiscard]] virtual Result<> set_note(std::string_view note) = 0;

    /// Whether the database has a whole mesh. While it has not, coordinators refuse it.
    [[nodiscard]] virtual Result<> set_whole(bool whole) = 0;
  };

  /// Follows the others until this coordinator leads, with all that was acknowledged; null if told
  /// to stop before. `url` is where others find it. There is one Lead at a time.
  [[nodiscard]] Result<std::unique_ptr<Lead>> stand_by(const std::string& url,
                                                       const std::stop_token& stop);

  /// This coordinator's copy of the records, which may be behind. Only for the thread that calls
  /// `stand_by`, and valid until that reads from the database again.
  [[nodiscard]] const Backend& copy() const;

  /// Appends a line to the note and ends the leader's term, so that the next leader reads the line.
  [[nodiscard]] Result<> depose(std::string_view line);

  /// Where the leader was found last; empty if nobody leads. Any thread.
  [[nodiscard]] std::string leader() const;

  /// Why the database cannot be used at the moment, in words for clients. Any thread.
  [[nodiscard]] std::optional<Error> outage() const;

  /// The last row of the log that this coordinator has. Any thread.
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
  std::shared_ptr<ConnectionPool> pool_;  // shared, so that a build without it can destroy this
  std::unique_ptr<Replica> replica_;
  mutable std::mutex mutex_;
  std::string leader_;
  std::string obstacle_;  // what keeps this coordinator from leading, although the database works
};

/// Of all records of a mesh, whatever they are kept in.
[[nodiscard]] Result<Digest> digest_of(const Backend& records);

/// Adds all records of a mesh to those of another backend, not in one commit.
[[nodiscard]] Result<> copy_records(const Backend& from, Backend& to);

}  // namespace vcp::store
