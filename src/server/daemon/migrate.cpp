// SPDX-License-Identifier: Apache-2.0
#include "migrate.hpp"

#include <fcntl.h>

#include <memory>
#include <utility>
#include <vector>

#include "daemon/identity/mismatches.hpp"
#include "daemon/identity/set_aside.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/committer.hpp"
#include "vcp/store/content.hpp"
#include "vcp/store/rocksdb.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {
namespace {

namespace fs = std::filesystem;
using store::SharedStore;

/// A move reads the database into a separate replica, because `replica/` may be in use or may hold
/// commits that the database has lost.
constexpr std::string_view kMoveReplica = "replica.move";

/// The shared database, with leadership held and an up-to-date replica of its records.
struct OpenDatabase {
  std::unique_ptr<SharedStore> shared;
  std::unique_ptr<SharedStore::Leadership> lead;  // must be destroyed first
};

Result<OpenDatabase> open_database(const fs::path& data_dir, const std::string& database,
                                   Random& random) {
  const fs::path replica = data_dir / kMoveReplica;
  VCP_TRY(remove_path(replica));
  VCP_TRY_ASSIGN(auto shared,
                 SharedStore::open({.database = database,
                                    .directory = replica,
                                    .check_note = [](std::string_view) { return Result<>(); }},
                                   random));
  spdlog::info("waiting until no coordinator is leading; if this takes long, stop all of them");
  VCP_TRY_ASSIGN(auto lead, shared->stand_by("nowhere: the mesh is being moved", {}));
  return OpenDatabase{.shared = std::move(shared), .lead = std::move(lead)};
}

/// Returns the content that moves with the records. Content in a bucket stays there.
Result<std::vector<Digest>> contents_to_move(const store::Backend& records) {
  VCP_TRY_ASSIGN(const auto bucket, server::BucketRecord::read(records));
  return bucket.has_all_content() ? std::vector<Digest>() : contents_of(records);
}

/// Logs and skips content that is already missing. Moving without it loses nothing more.
bool skip_if_lost(const Digest& digest, const Error& error) {
  if (error.code != Code::not_found) return false;
  spdlog::error("content {} is missing and cannot be moved. Upload it again to repair this",
                digest.to_string());
  return true;
}

Result<> send_contents(const store::Backend& records, const store::ContentStore& files,
                       store::ContentOrigin& to) {
  VCP_TRY_ASSIGN(const auto contents, contents_to_move(records));
  for (const Digest& digest : contents) {
    const Result<File> file = File::open(files.path(digest), O_RDONLY);
    if (!file && skip_if_lost(digest, file.error())) continue;
    VCP_TRY(file);
    VCP_TRY(to.put(digest, *file));
  }
  return {};
}

/// Returns the digest of the copy. Fails if it differs from the original's.
Result<Digest> compare(const store::Backend& original, const store::Backend& copy) {
  const Result<Digest> wanted = store::digest_of(original);
  const Result<Digest> found = store::digest_of(copy);
  VCP_TRY(wanted);
  if (found && *found != *wanted) {
    return fail(Code::corrupt, "the copy has the digest " + found->to_string() +
                                   ", and the original " + wanted->to_string());
  }
  return found;
}

std::unexpected<Error> database_is_taken() {
  return fail(Code::conflict, "there is a mesh in the database already");
}

/// Sets aside the replica of an earlier database. It is useless for the new one, but may hold
/// commits that were lost.
Result<> retire_replica(const DataDirectory& directory) {
  std::error_code ignored;
  if (!fs::exists(directory.replica() / "records", ignored)) return {};
  VCP_TRY_ASSIGN(const fs::path target, make_set_aside(directory));
  return rename_durably(directory.replica() / "records", place_for_replica(directory, target));
}

Result<> set_place(DataDirectory& directory, StoreLocation place) {
  return directory.set_label({.mesh = directory.mesh(), .place = place});
}

/// Copies a mesh into the database. MeshGuard::claim must have been called for it.
Result<Digest> copy_in(DataDirectory& directory, const store::Backend& original,
                       const SharedNote& note, const std::string& database) {
  SystemRandom random;
  const fs::path& data_dir = directory.path;
  VCP_TRY_ASSIGN(const auto files, store::ContentStore::open(directory.content(), random));
  {
    VCP_TRY_ASSIGN(const OpenDatabase to, open_database(data_dir, database, random));
    VCP_TRY_ASSIGN(const std::uint64_t last, store::last_commit(to.lead->records()));
    if (last > 0) return database_is_taken();
    Result<> done = to.lead->set_complete(false);
    if (done) done = send_contents(original, files, to.lead->contents());
    if (done) done = store::copy_records(original, to.lead->records());
    if (done) done = to.lead->set_note(to_text(note));
    // Release the mesh before the database takes over, so that only one copy is ever usable.
    if (done) done = retire_replica(directory);
    if (done) done = set_place(directory, StoreLocation::database);
    if (done) done = to.lead->set_complete(true);
    VCP_TRY(done);
  }
  VCP_TRY_ASSIGN(const OpenDatabase copy, open_database(data_dir, database, random));
  Result<Digest> same = compare(original, copy.lead->records());
  if (same) return same;
  Result<> undone = copy.lead->set_complete(false);
  if (undone) undone = set_place(directory, StoreLocation::directory);
  if (!undone) spdlog::error("the move could not be undone: {}", undone.error().message);
  return same;
}

Result<Digest> claim_and_copy_in(MeshGuard& guard, const std::string& database) {
  DataDirectory& directory = guard.directory();
  if (directory.is_moving_in()) {
    VCP_TRY(set_place(directory, StoreLocation::directory));
  }
  VCP_TRY_ASSIGN(const auto original, guard.open_local());
  VCP_TRY_ASSIGN(const auto keys, guard.claim(*original, nullptr));
  return copy_in(directory, *original, guard.note(), database);
}

Result<Digest> digest_of_store(const fs::path& path) {
  const auto records = store::open_rocksdb(path);
  return records ? store::digest_of(**records) : std::unexpected(records.error());
}

/// Performs the last step of a move. A second run does this if the first was interrupted.
Result<Digest> rename_if(Result<Digest> copied, const fs::path& from, const fs::path& to) {
  VCP_TRY(copied ? rename_durably(from, to) : Result<>());
  return copied;
}

/// Makes room for a new `store/`, but keeps the one from before the move into the database.
Result<> retire_store(const DataDirectory& directory) {
  std::error_code ignored;
  if (!fs::exists(directory.store(), ignored)) return {};
  const fs::path moved = directory.path / "store.moved";
  if (!fs::exists(moved, ignored)) return rename_durably(directory.store(), moved);
  VCP_TRY_ASSIGN(const fs::path target, make_set_aside(directory));
  return rename_durably(directory.store(), target / "store");
}

Result<Digest> copy_out(DataDirectory& directory, const std::string& database) {
  SystemRandom random;
  const fs::path& data_dir = directory.path;
  const fs::path unfinished = directory.new_store();
  // The label must not mark an earlier run's copy as complete while it is being rewritten.
  Result<> removed =
      directory.is_moving_out() ? set_place(directory, StoreLocation::database) : Result<>();
  if (removed) removed = remove_path(unfinished);
  VCP_TRY(removed);
  VCP_TRY_ASSIGN(const OpenDatabase from, open_database(data_dir, database, random));
  const store::Backend& original = from.lead->records();
  VCP_TRY_ASSIGN(const auto files,
                 store::ContentStore::open(directory.content(), random, &from.lead->contents()));
  VCP_TRY_ASSIGN(const auto contents, contents_to_move(original));
  for (const Digest& digest : contents) {
    const auto fetched = files.keep_intact(digest);
    if (!fetched && !skip_if_lost(digest, fetched.error())) return std::unexpected(fetched.error());
  }
  {
    VCP_TRY_ASSIGN(const auto copy, store::open_rocksdb(unfinished));
    VCP_TRY(store::copy_records(original, *copy));
  }
  Result<Digest> same = [&]() -> Result<Digest> {
    const auto copy = store::open_rocksdb(unfinished);
    return copy ? compare(original, **copy) : std::unexpected(copy.error());
  }();
  VCP_TRY(same);
  // Disable the database before the new store appears, so that only one copy is ever usable.
  Result<> done = retire_store(directory);
  if (done) done = set_place(directory, StoreLocation::directory);
  if (done) done = from.lead->set_complete(false);
  VCP_TRY(done);
  return same;
}

Result<Digest> clean_up(const DataDirectory& directory, Result<Digest> moved) {
  if (const Result<> removed = remove_path(directory.path / kMoveReplica); !removed) {
    spdlog::warn("{}", removed.error().message);
  }
  return moved;
}

}  // namespace

Result<Digest> move_in(MeshGuard& guard, const std::string& database) {
  DataDirectory& directory = guard.directory();
  if (directory.uses_database() && !directory.is_moving_in()) {
    return fail(Code::conflict,
                "the mesh of " + directory.path.string() + " is in a database already");
  }
  if (!directory.has_store) {
    return fail(Code::not_found, "there is no mesh in " + directory.path.string());
  }
  VCP_TRY_ASSIGN(const auto summary, SharedStore::inspect(database));
  if (!summary.is_complete) return incomplete_mesh(directory);
  const bool has_arrived =
      directory.is_moving_in() && parse_shared_note(summary.note).mesh == directory.mesh();
  if (!has_arrived && !summary.is_empty) return database_is_taken();
  Result<Digest> copied =
      has_arrived ? digest_of_store(directory.store()) : claim_and_copy_in(guard, database);
  return rename_if(clean_up(directory, std::move(copied)), directory.store() / "rocksdb",
                   directory.store() / "rocksdb.moved");
}

Result<Digest> move_out(MeshGuard& guard, const std::string& database) {
  DataDirectory& directory = guard.directory();
  if (directory.has_store && !directory.uses_database()) {
    return fail(Code::conflict, "there is a mesh in " + directory.path.string() + " already");
  }
  VCP_TRY_ASSIGN(const auto summary, SharedStore::inspect(database));
  if (!summary.is_complete && directory.is_moving_out()) {
    return rename_if(clean_up(directory, digest_of_store(directory.new_store())),
                     directory.new_store(), directory.store());
  }
  if (!summary.is_complete) return incomplete_mesh(directory);
  if (summary.is_empty) return fail(Code::not_found, "there is no mesh in the database");
  const SharedNote note = parse_shared_note(summary.note);
  Result<> fits = check_database(directory, note, false);
  // The keys are needed only to start the mesh, so they may be copied afterwards.
  if (fits && !directory.key_file.keys.empty()) fits = check_keys(directory, note);
  VCP_TRY(fits);
  return rename_if(clean_up(directory, copy_out(directory, database)), directory.new_store(),
                   directory.store());
}

}  // namespace vcp::daemon
