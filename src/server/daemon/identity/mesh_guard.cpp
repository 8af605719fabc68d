// SPDX-License-Identifier: Apache-2.0
#include "mesh_guard.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "backup/restored.hpp"
#include "daemon/authority/auto_tls.hpp"
#include "log_keys.hpp"
#include "mismatches.hpp"
#include "set_aside.hpp"
#include "state/receipts/stored_log.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/rocksdb.hpp"

namespace vcp::daemon {
namespace {

/// Turns a failed check into `unavailable`, so that a running coordinator waits for the operator to
/// fix the problem instead of exiting.
Result<> wait_if_failed(const Result<>& checked) {
  if (checked) return {};
  return fail(Code::unavailable, checked.error().message);
}

/// Ends the log with a final checkpoint, as a backup does.
Result<> end_log(store::Batch& batch, const store::Backend& records, const StoredMesh& stored,
                 const std::vector<log::SignerKey>& keys, const Loss& loss) {
  // After a fork, only the empty tree is consistent with every earlier checkpoint.
  const log::Checkpoint last{.origin = keys.front().verifier().name,
                             .tree = loss.is_fork ? log::Tree().head() : stored.tree.head()};
  server::StoredLog::put_ended(batch, stored.ended_logs.size(),
                               {.keys = verifier_lines(verifiers_of(keys)),
                                .checkpoint = log::sign_note(log::to_text(last), keys)});
  // The claims of the lost commits must not keep the mesh from its bucket. They only stop
  // deletions.
  VCP_TRY_ASSIGN(server::BucketRecord bucket, server::BucketRecord::read(records));
  bucket.has_rivals = true;
  if (!bucket.url.empty()) bucket.put(batch);
  return server::mark_as_rewound(batch, records, SystemClock().now());
}

void announce_new_log(const Loss& loss, const std::string& old_name,
                      const std::vector<log::SignerKey>& keys) {
  spdlog::error(
      "{}. The log {} has ended. Check what may have been undone: submitted tasks, revoked tokens "
      "and spent privacy budgets",
      loss.description, old_name);
  for (const log::SignerKey& key : keys) {
    spdlog::error(
        "a new log of receipts begins: give its key {} to the witnesses and to everyone who "
        "verifies receipts",
        key.verifier().to_string());
  }
}

}  // namespace

// --- Opening

MeshGuard::MeshGuard(Options options, DataDirectory directory)
    : options_(std::move(options)),
      directory_(std::move(directory)),
      progress_(directory_.progress()) {}

Result<std::unique_ptr<MeshGuard>> MeshGuard::create(Options options) {
  VCP_TRY_ASSIGN(DataDirectory directory, DataDirectory::read(options.data_dir));
  VCP_TRY(check_parts(directory));
  std::unique_ptr<MeshGuard> guard(new MeshGuard(std::move(options), std::move(directory)));
  VCP_TRY(guard->progress_.load());
  return guard;
}

Result<std::unique_ptr<store::Backend>> MeshGuard::open_local() {
  VCP_TRY(check_local_store(directory_, options_.accept_data_loss));
  auto records =
      store::open_rocksdb(directory_.store(), {.accept_data_loss = options_.accept_data_loss});
  // Reload the file: another process may have updated it until the store was locked.
  Result<> fits = records ? progress_.load() : Result<>();
  if (records && fits) fits = check_old_replica(**records);
  VCP_TRY(fits);
  return records;
}

/// With release 0.2.0, a directory has a store and a replica both after --move-out and after
/// `store` was set without a move. Only in the first case does the store continue the replica.
Result<> MeshGuard::check_old_replica(const store::Backend& records) const {
  if (directory_.label.place || !directory_.has_replica) return {};
  const auto replica = store::open_rocksdb(directory_.replica() / "records", {.is_copy = true});
  if (!replica && replica.error().code == Code::conflict) return std::unexpected(replica.error());
  const std::optional<Progress> seen = replica ? progress_of(**replica) : std::nullopt;
  if (!seen) return {};
  VCP_TRY_ASSIGN(const StoredMesh stored, StoredMesh::read(records));
  VCP_TRY_ASSIGN(const auto loss, find_loss(records, stored, seen->checkpoint.origin, *seen));
  if (loss.has_value()) return stale_store(directory_);
  return {};
}

Result<std::unique_ptr<store::SharedStore>> MeshGuard::open_shared(const std::string& url,
                                                                   const std::stop_token& stop) {
  VCP_TRY_ASSIGN(const auto summary, store::SharedStore::inspect(url, stop));
  if (!summary.is_complete) return incomplete_mesh(directory_);
  note_ = parse_shared_note(summary.note);
  Result<> fits = check_database(directory_, note_, summary.is_empty);
  if (fits) fits = check_note_keys();
  if (fits) fits = check_note_authority();
  // The label lets later starts distinguish a new replica from one written by release 0.2.0.
  if (fits && !directory_.belongs_to_a_mesh()) {
    fits = directory_.set_label({.place = StoreLocation::database});
  }
  VCP_TRY(fits);
  if (directory_.has_store) {
    spdlog::warn("{} holds records that are not used, because the mesh is in the database",
                 directory_.store().string());
  }

  auto shared = store::SharedStore::open(
      {.database = url,
       .directory = directory_.replica(),
       .check_note = [this](std::string_view text) { return wait_if_failed(read_note(text)); },
       .caught_up = [this] { return check_and_follow(); },
       .set_aside = [this] { return set_replica_aside(); }},
      random_, stop);
  VCP_TRY(shared);
  shared_ = shared->get();
  // Release 0.2.0 kept no checkpoint file, but its replica shows how far the log had grown.
  if (!progress_.seen() && shared_->position() > 0) {
    if (const auto seen = progress_of(shared_->copy())) progress_.try_to_remember(*seen);
  }
  return shared;
}

/// Returns the replica's state, or nothing if it cannot be read or belongs to another mesh.
std::optional<Progress> MeshGuard::progress_of(const store::Backend& replica) const {
  const Result<StoredMesh> stored = StoredMesh::read(replica);
  const std::vector<log::SignerKey>& keys = directory_.key_file.keys;
  if (!stored || keys.empty()) return std::nullopt;
  if (!stored->mesh.empty() && !note_.mesh.empty() && stored->mesh != note_.mesh) {
    return std::nullopt;
  }
  const std::string& name =
      stored->log_name.empty() ? keys.front().verifier().name : stored->log_name;
  if (signers_of(name, directory_.key_file).empty()) return std::nullopt;
  return stored->progress(name, std::nullopt);
}

/// Accepts a new key for --new-log, because the old keys may be lost.
Result<> MeshGuard::check_note_keys() const {
  const bool may_replace_keys = options_.is_new_log_wanted && !note_.keys.empty() &&
                                !signers_of(note_.keys.front().name, directory_.key_file).empty();
  return may_replace_keys ? Result<>() : check_keys(directory_, note_);
}

/// Opens the authority before the election, because a standby needs a certificate too.
Result<> MeshGuard::check_note_authority() const {
  if (options_.auto_tls != nullptr) VCP_TRY(options_.auto_tls->open(note_.authority, note_.mesh));
  return {};
}

// --- Standing by

/// Rereads the key file each time, so that a standby picks up a new key as soon as it is copied.
Result<> MeshGuard::read_note(std::string_view text) {
  const MeshId labelled = directory_.key_file.mesh;
  VCP_TRY(directory_.read_keys());
  if (directory_.key_file.mesh.empty() && labelled == directory_.label.mesh) {
    directory_.key_file.mesh = labelled;  // Don't retry labelling a read-only file.
  }
  note_ = parse_shared_note(text);
  Result<> fits = check_parts(directory_);
  if (fits && (!note_.keys.empty() || !directory_.label.mesh.empty())) {
    fits = check_database(directory_, note_, note_.keys.empty());
  }
  if (fits) fits = check_note_keys();
  if (fits) fits = check_note_authority();
  if (fits && !note_.keys.empty()) warn_of_other_keys();
  return fits;
}

void MeshGuard::warn_of_other_keys() {
  const std::string file = directory_.keys().string();
  std::vector<std::string> warnings;
  for (const log::VerifierKey& key : missing_keys(note_.keys, directory_.key_file)) {
    warnings.push_back(fmt::format(
        "the key {} signs the log of receipts, but is not here, so this coordinator would lead "
        "without it. Unless it is being retired, copy log.key from the leader's data directory to "
        "{}",
        key.to_string(), file));
  }
  for (const log::SignerKey& key : signers_of(note_.keys.front().name, directory_.key_file)) {
    if (std::ranges::find(note_.keys, key.verifier()) != note_.keys.end()) continue;
    warnings.push_back(
        fmt::format("the key {} is here, but the last leader did not sign with it. If it is new, "
                    "copy {} to the other coordinators; if it is retired, delete its line",
                    key.verifier().to_string(), file));
  }
  if (warnings == key_warnings_) return;
  for (const std::string& warning : warnings) spdlog::warn("{}", warning);
  key_warnings_ = std::move(warnings);
}

Result<> MeshGuard::ask_to_end(const std::string& log_name) {
  if (std::ranges::find(note_.logs_to_end, log_name) != note_.logs_to_end.end()) return {};
  Result<> asked = shared_->depose(to_text(SharedNote{.logs_to_end = {log_name}}));
  if (asked) note_.logs_to_end.push_back(log_name);
  return asked;
}

/// Rereading the database can take a long time, during which a coordinator that has seen fewer
/// commits may become leader. So this requests the end of the log immediately, unless the mesh was
/// only moved to another database.
Result<std::filesystem::path> MeshGuard::set_replica_aside() {
  const std::optional<Progress>& seen = progress_.seen();
  if (seen && !note_.keys.empty() && note_.keys.front().name == seen->checkpoint.origin &&
      note_.commit < seen->commit) {
    VCP_TRY(ask_to_end(seen->checkpoint.origin));
    spdlog::error(
        "the database has lost commits: this coordinator has seen commit {} and {} receipts in the "
        "log {}. The next leader will begin a new log",
        seen->commit, seen->checkpoint.tree.size, seen->checkpoint.origin);
  }
  VCP_TRY_ASSIGN(const std::filesystem::path target, set_aside());
  std::filesystem::path place = place_for_replica(directory_, target);
  spdlog::warn(
      "this coordinator's copy of the records does not match the database, and is kept in {}",
      place.string());
  return place;
}

/// Fails for good if the setting `content` is wrong, since waiting cannot change a setting.
Result<> MeshGuard::check_and_follow() {
  Result<> fits = check_content_setting(shared_->copy());
  if (!fits && fits.error().code == Code::conflict) return fits;
  return wait_if_failed(follow());
}

/// Records the newest state, or asks the leader to end the log if that state contradicts the
/// previous one.
Result<> MeshGuard::follow() {
  const store::SharedStore& shared = *shared_;
  if (note_.keys.empty() || followed_ == shared.position()) return {};
  const store::Backend& records = shared.copy();
  VCP_TRY_ASSIGN(const StoredMesh stored, StoredMesh::read(records));
  VCP_TRY(check_records(directory_, stored, progress_.seen()));
  if (!stored.mesh.empty()) {
    Result<> labelled = check_content(records, StoreLocation::database);
    if (labelled) labelled = directory_.label_all(stored.mesh, StoreLocation::database);
    VCP_TRY(labelled);
  }
  const std::string& name = stored.log_name.empty() ? note_.keys.front().name : stored.log_name;
  VCP_TRY_ASSIGN(const auto compared, compare(records, stored, name));
  if (const std::optional<Loss>& loss = compared) {
    if (std::exchange(reported_log_, name) != name) {
      spdlog::error("{}. The next leader will begin a new log", loss->description);
    }
    return ask_to_end(name);
  }
  progress_.try_to_remember(stored.progress(name, progress_.seen()));
  is_set_aside_ = false;
  reported_log_.clear();
  followed_ = shared.position();
  return {};
}

// --- Leading

Result<std::vector<log::SignerKey>> MeshGuard::claim(store::Backend& records,
                                                     store::SharedStore::Leadership* lead) {
  const StoreLocation place = lead != nullptr ? StoreLocation::database : StoreLocation::directory;
  followed_.reset();
  VCP_TRY_ASSIGN(const StoredMesh stored, StoredMesh::read(records));
  Result<> done = check_records(directory_, stored, progress_.seen());
  if (done) done = check_content_setting(records);
  if (done) done = check_content(records, place);
  VCP_TRY(done);
  VCP_TRY_ASSIGN(const std::string old_name, name_log(stored));
  VCP_TRY_ASSIGN(auto compared, compare(records, stored, old_name));
  const std::optional<Loss> loss = compared ? compared : other_reason_to_end(stored, old_name);

  MeshId mesh = stored.mesh.empty() ? directory_.mesh() : stored.mesh;
  if (mesh.empty()) {
    VCP_TRY_ASSIGN(const MeshId made, make_mesh_id(records, stored, random_));
    mesh = made;
  }
  std::optional<Digest> authority = stored.authority;
  if (options_.auto_tls != nullptr) {
    VCP_TRY_ASSIGN(authority, options_.auto_tls->open(stored.authority, mesh));
  }
  const std::string name = loss ? next_log_name(old_name, random_) : old_name;
  std::vector<log::SignerKey> keys = signers_of(name, directory_.key_file);
  store::Batch batch;
  if (loss) {
    done = end_log(batch, records, stored, signers_of(old_name, directory_.key_file), *loss);
  }
  if (name != stored.log_name) server::StoredLog::put_name(batch, name);
  if (mesh != stored.mesh) StoredMesh::put_mesh(batch, mesh);
  if (authority != stored.authority) StoredMesh::put_authority(batch, *authority);
  if (done && !batch.empty()) done = records.commit(batch);
  VCP_TRY(done);
  if (loss) announce_new_log(*loss, old_name, keys);

  note_ = {
      .keys = verifiers_of(keys), .mesh = mesh, .commit = stored.commit, .authority = authority};
  if (lead != nullptr) done = lead->set_note(to_text(note_));
  if (done) done = directory_.label_all(mesh, place);
  VCP_TRY(done);
  progress_.try_to_remember(stored.progress(name, progress_.seen()));
  is_set_aside_ = false;
  reported_log_.clear();
  return keys;
}

/// Returns the name of the records' log. If the log does not exist yet, creates its first key.
Result<std::string> MeshGuard::name_log(const StoredMesh& stored) {
  if (!stored.log_name.empty()) return stored.log_name;
  if (directory_.key_file.keys.empty()) {
    std::string name = options_.log_name;
    // A restored server must not use the name of the original, which may still be running.
    if (!name.empty() && !stored.ended_logs.empty()) {
      name += fmt::format("/{:016x}", random_.next());
    }
    VCP_TRY(directory_.add_key(name, random_));
  }
  return directory_.key_file.keys.front().verifier().name;
}

std::optional<Loss> MeshGuard::other_reason_to_end(const StoredMesh& stored,
                                                   const std::string& log_name) const {
  // If the database already has keys, --new-log leaves its request in the note.
  const bool is_requested =
      std::ranges::find(note_.logs_to_end, log_name) != note_.logs_to_end.end();
  if (options_.is_new_log_wanted && (is_requested || note_.keys.empty())) {
    return Loss{.description = "the operator has asked for a new log"};
  }
  if (is_requested) {
    return Loss{.description =
                    "a coordinator has seen commits that the database has lost, or was run with "
                    "--new-log; its log has the details"};
  }
  if (shared_ == nullptr && stored.commit == 0 && stored.mesh.empty() && directory_.has_content) {
    return Loss{.description = "the store is empty, although this directory has served a mesh"};
  }
  return std::nullopt;
}

// --- Shared by leaders and standbys

/// Compares the records with the last state seen, and sets the content aside if they are behind.
Result<std::optional<Loss>> MeshGuard::compare(const store::Backend& records,
                                               const StoredMesh& stored,
                                               const std::string& log_name) {
  const std::optional<Progress>& seen = progress_.seen();
  if (!seen) return std::nullopt;
  auto loss = find_loss(records, stored, log_name, *seen);
  VCP_TRY(loss);
  if (!*loss && seen->checkpoint.origin != log_name) {
    spdlog::warn("the log of receipts {} has ended, and the mesh now has {}",
                 seen->checkpoint.origin, log_name);
  }
  if (!is_set_aside_ &&
      (*loss || stored.commit < seen->commit || stored.tree.size() < seen->checkpoint.tree.size)) {
    VCP_TRY(set_aside());
  }
  return loss;
}

Result<> MeshGuard::check_content_setting(const store::Backend& records) const {
  if (!options_.content) return {};
  VCP_TRY_ASSIGN(const auto bucket, server::BucketRecord::read(records));
  const bool is_first_use = bucket.url.empty() && !options_.content->empty();
  VCP_TRY_ASSIGN(const bool must_move, is_first_use ? refers_to_content(records) : false);
  return check_bucket(directory_, bucket, *options_.content, must_move);
}

/// Content without a label belongs to the records if they refer to any of it.
Result<> MeshGuard::check_content(const store::Backend& records, StoreLocation place) {
  if (!directory_.content_mesh.empty()) return {};
  VCP_TRY_ASSIGN(const auto bucket, server::BucketRecord::read(records));
  if (bucket.has_all_content()) return {};  // The directory is only a cache.
  VCP_TRY_ASSIGN(const ContentMatch match, match_content(directory_, records));
  if (place == StoreLocation::directory && match.has_references && !match.has_common) {
    const std::unexpected<Error> wrong = wrong_content(directory_);
    // Release 0.2.0 could delete all content and keep running, and such a mesh must still open.
    const bool is_known_loss = !match.has_files && directory_.label.mesh.empty();
    if (!is_known_loss && !options_.accept_data_loss) return wrong;
    spdlog::error("{} has none of the modules and files that the store refers to",
                  directory_.content().string());
  }
  const bool has_unused_store = place == StoreLocation::database && directory_.has_store;
  if (is_set_aside_ || !match.has_files || (match.has_common && !has_unused_store)) return {};
  VCP_TRY(set_aside());
  return {};
}

/// Preserves the content in a new directory, and returns its path.
Result<std::filesystem::path> MeshGuard::set_aside() {
  Result<std::filesystem::path> target = make_set_aside(directory_);
  VCP_TRY(target);
  VCP_TRY(set_content_aside(directory_, *target));
  is_set_aside_ = true;
  followed_.reset();
  return target;
}

}  // namespace vcp::daemon
