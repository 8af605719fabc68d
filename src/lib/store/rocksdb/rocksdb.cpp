// SPDX-License-Identifier: Apache-2.0
#include "vcp/store/rocksdb.hpp"

#include <fcntl.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "commit_chain.hpp"
#include "commit_log.hpp"
#include "commit_marker.hpp"
#include "rocks_backend.hpp"
#include "rocks_database.hpp"
#include "rocks_events.hpp"
#include "rocksdb/checks/inspection.hpp"
#include "rocksdb/checks/manifest.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;

/// The contents of the commit marker: nullopt if the file is new, or an error if it is damaged.
using MarkerState = Result<std::optional<CommitMarker::Contents>>;

LogSecret new_secret() {
  LogSecret secret;
  SystemRandom().fill(std::as_writable_bytes(std::span(secret)));
  return secret;
}

/// Creates an empty store of the current format in the empty directory `path`.
Result<> create_in(const fs::path& path) {
  VCP_TRY_ASSIGN(Database database, create_database(path));
  return write_format(database, new_secret());
}

/// Creates the store atomically, by building it under a temporary name and renaming it.
Result<> create(const fs::path& store) {
  const fs::path unfinished = store.string() + ".new";
  VCP_TRY(remove_path(unfinished));
  VCP_TRY(make_directory(unfinished));
  VCP_TRY(create_in(unfinished));
  return rename_durably(unfinished, store);
}

/// Fails if a store used to exist here, so that a lost store is never replaced by an empty one.
Result<> may_create(const fs::path& store, const fs::path& log, const MarkerState& marker_state) {
  const Result<File> old_log = File::open(log, O_PATH);
  if (!old_log && old_log.error().code != Code::not_found) return std::unexpected(old_log.error());
  const bool is_new =
      !old_log && marker_state && (!*marker_state || (*marker_state)->manifest.number == 0);
  if (is_new) return {};
  return fail(Code::corrupt, store.string() + " is missing, although a store used to exist there");
}

/// Checks that the commit marker is readable and that the manifest matches it.
Result<> check_files(const fs::path& store, const MarkerState& marker_state) {
  VCP_TRY(marker_state);
  if (!*marker_state) {
    return fail(Code::corrupt,
                "the file \"acknowledged\" beside the store is missing or empty, so there is no "
                "way to tell whether acknowledged commits are missing");
  }
  return check_manifest(store, (*marker_state)->manifest);
}

/// Checks that every acknowledged commit is present.
Result<> check_commits(const Inspection& found, std::uint64_t acknowledged) {
  if (acknowledged > found.last) {
    return fail(Code::corrupt,
                "the store is damaged: " + std::to_string(acknowledged - found.last) +
                    " acknowledged commits are missing, from number " +
                    std::to_string(found.last + 1) + " to number " + std::to_string(acknowledged));
  }
  if (found.hole) {
    return fail(Code::corrupt, "the store is damaged: commits are missing after number " +
                                   std::to_string(found.last) + ", although later ones exist");
  }
  return {};
}

/// Describes the known data loss for a store that was opened and ends with commit `last`.
std::string loss(const Result<>& files, const MarkerState& marker_state, std::uint64_t last) {
  if (!files)
    return "there is no way to tell how many acknowledged commits are lost: " +
           files.error().message;
  const std::uint64_t acknowledged = (*marker_state)->commit;
  if (acknowledged <= last) return "no acknowledged commit is known to be lost";
  return std::to_string(acknowledged - last) + " acknowledged commits are lost";
}

/// Opens the store in a directory whose commit marker is locked. Modifies nothing on disk until all
/// checks have passed or their failures have been accepted.
class StoreOpener {
 public:
  StoreOpener(const fs::path& directory, std::shared_ptr<CommitMarker> marker,
              const RocksOptions& options)
      : store_(directory / "rocksdb"),
        log_(directory / "log"),
        marker_(std::move(marker)),
        marker_state_(marker_->read()),
        accept_loss_(options.accept_data_loss),
        is_copy_(options.is_copy) {
    if (accept_loss_) options_.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  }

  Result<std::unique_ptr<Backend>> run() {
    Result<std::unique_ptr<Backend>> opened = open_checked();
    if (!tail_) return opened;
    const std::string invalid =
        tail_->file.string() + " is invalid from byte " + std::to_string(tail_->begin);
    if (opened) {
      spdlog::warn("{}, as after a power failure; that part was ignored", invalid);
    } else if (opened.error().code == Code::corrupt) {
      opened.error().message = invalid + ", and without that part " + opened.error().message;
    }
    return opened;
  }

 private:
  Result<std::unique_ptr<Backend>> open_checked() {
    if (!marker_state_ && marker_state_.error().code != Code::corrupt)
      return std::unexpected(marker_state_.error());
    // Open it for reading, because RocksDB treats a directory that it cannot list as missing.
    const Result<File> existing = File::open(store_, O_RDONLY | O_DIRECTORY);
    if (!existing && existing.error().code != Code::not_found) {
      return std::unexpected(existing.error());
    }
    VCP_TRY_ASSIGN(const Inspection found, existing ? inspect_existing() : create_new());
    const auto watch = std::make_shared<ManifestListener>(marker_);
    VCP_TRY_ASSIGN(Database database, open(found, watch));
    VCP_TRY_ASSIGN(const LogSecret secret, upgrade_format(database, found));
    VCP_TRY_ASSIGN(const std::uint64_t applied, replay(database, secret, found.applied));
    VCP_TRY(update_marker(*database.db, found));
    if (is_copy_) {
      return std::make_unique<RocksBackend>(marker_, watch, nullptr, std::move(database), 0);
    }
    VCP_TRY_ASSIGN(std::shared_ptr<CommitLog> log, CommitLog::begin(log_, secret, applied));
    return std::make_unique<RocksBackend>(marker_, watch, std::move(log), std::move(database),
                                          applied);
  }

  /// Only corruption can be accepted. After any other error, the data may still be intact.
  [[nodiscard]] bool accepts(const Error& error) const {
    return accept_loss_ && error.code == Code::corrupt;
  }

  /// Makes RocksDB read the manifest only up to its first invalid record. The marker may be too old
  /// to show whether that record was synced, so the later checks decide: nothing is lost if all
  /// table files of the earlier state exist and the log continues from that state.
  Result<> hide_invalid_tail() {
    VCP_TRY_ASSIGN(std::optional<InvalidTail> tail, find_invalid_tail(store_));
    tail_ = std::move(tail);
    if (!tail_) return {};
    env_ = make_tail_hiding_env(*tail_, *options_.env);
    options_.env = env_.get();
    return {};
  }

  Result<Inspection> inspect_existing() {
    files_ = check_files(store_, marker_state_);
    if (!files_ && !accepts(files_.error())) return std::unexpected(files_.error());
    VCP_TRY(hide_invalid_tail());
    Result<Inspection> found = inspect(store_, log_, options_);
    if (!found && !accept_loss_) found = inspect_without_last_record(std::move(found.error()));
    if (!found || accept_loss_) return found;
    VCP_TRY(check_commits(*found, (*marker_state_)->commit));
    return found;
  }

  /// Inspects the store again, ignoring a last record torn by a power failure. Returns `error` if
  /// that is not the only damage. The caller checks against the marker whether it was acknowledged.
  Result<Inspection> inspect_without_last_record(Error error) {
    if (error.code != Code::corrupt) return std::unexpected(std::move(error));
    options_.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
    const Result<Inspection> found = inspect(store_, log_, options_);
    if (!found && found.error().code != Code::corrupt) return found;
    VCP_TRY_ASSIGN(const bool is_all, found ? ends_with_torn_record(store_, found->log) : false);
    if (!is_all) return std::unexpected(std::move(error));
    spdlog::warn("ignoring the store's last record, which is incomplete, as after a power failure");
    return found;
  }

  Result<Inspection> create_new() {
    files_ = may_create(store_, log_, marker_state_);
    if (!files_ && !accepts(files_.error())) return std::unexpected(files_.error());
    // Write the marker first, because a store without one is rejected.
    VCP_TRY(marker_->set({}));
    VCP_TRY(create(store_));
    marker_state_ = CommitMarker::Contents{};
    return inspect(store_, log_, options_);
  }

  /// Opens the database and replays RocksDB's own logs, up to the first hole if there is one.
  Result<Database> open(const Inspection& found, std::shared_ptr<ManifestListener> watch) {
    CommitChain chain(found.stored);
    rocksdb::DBOptions options = options_;
    options.listeners.push_back(std::move(watch));
    if (accept_loss_) options.wal_filter = &chain;
    Result<Database> database = open_database(store_, options);
    if (database) database->env = env_;
    return database;
  }

  /// Upgrades the format version before anything is written that an older release cannot read. By
  /// now, RocksDB has flushed its logs to table files. Existing records are not converted, because
  /// each one carries its own version.
  static Result<LogSecret> upgrade_format(const Database& database, const Inspection& found) {
    if (found.format == kFormat && found.secret) return *found.secret;
    spdlog::info("upgrading the store from format {} to {}", found.format, kFormat);
    const LogSecret secret = found.secret.value_or(new_secret());
    VCP_TRY(write_format(database, secret));
    return secret;
  }

  /// Replays the commit log after record `applied` into table files, up to the first hole. Returns
  /// the number of the last record replayed.
  Result<std::uint64_t> replay(const Database& database, const LogSecret& secret,
                               std::uint64_t applied) {
    std::uint64_t record = applied;
    const auto visit = [&](std::string_view contents) -> Result<> {
      VCP_TRY_ASSIGN(Batch batch, Batch::decode(std::string(contents)));
      batch.append(applied_up_to(++record));
      return apply(database, batch);
    };
    VCP_TRY(read_log(log_, secret, applied, visit));
    if (record > applied) {
      VCP_TRY(flush(database));
    }
    return record;
  }

  Result<> update_marker(rocksdb::DB& db, const Inspection& found) {
    VCP_TRY_ASSIGN(const std::uint64_t last, stored_commit(db));
    VCP_CHECK(accept_loss_ || last >= found.last);
    if (accept_loss_) {
      spdlog::error("opened with --accept-data-loss: the store ends with commit {}; {}", last,
                    loss(files_, marker_state_, last));
    }
    VCP_TRY_ASSIGN(const Manifest manifest, read_manifest(store_));
    return marker_->set({.commit = last, .manifest = manifest});
  }

  fs::path store_;
  fs::path log_;
  std::shared_ptr<CommitMarker> marker_;
  MarkerState marker_state_;
  bool accept_loss_;
  bool is_copy_;
  Result<> files_;  // the result of check_files or may_create
  std::optional<InvalidTail> tail_;
  std::shared_ptr<rocksdb::Env> env_;  // hides `tail_`
  rocksdb::DBOptions options_ = database_options();
};

/// Appends recovery advice to a corruption error.
Error advise(Error error, const RocksOptions& options) {
  if (error.code != Code::corrupt || options.is_copy) return error;
  error.message += options.accept_data_loss
                       ? ". Not even --accept-data-loss can open it: restore a backup."
                       : ". Restore a backup, or start with --accept-data-loss to continue with "
                         "the data from before the damage.";
  return error;
}

}  // namespace

Result<std::unique_ptr<Backend>> open_rocksdb(const fs::path& directory,
                                              const RocksOptions& options) {
  VCP_TRY(make_directory(directory));
  VCP_TRY_ASSIGN(CommitMarker marker, CommitMarker::open(directory / "acknowledged"));
  Result<std::unique_ptr<Backend>> opened =
      StoreOpener(directory, std::make_shared<CommitMarker>(std::move(marker)), options).run();
  if (!opened) return std::unexpected(advise(opened.error(), options));
  return opened;
}

}  // namespace vcp::store
