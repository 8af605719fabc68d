// SPDX-License-Identifier: Apache-2.0
#include "daemon/identity/mesh_guard.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "daemon/identity/log_keys.hpp"
#include "daemon/identity/mismatches.hpp"
#include "daemon/identity/set_aside.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/restored.hpp"
#include "vcp/coordinator/stored_log.hpp"
#include "vcp/store/rocksdb.hpp"

namespace vcp::daemon {
namespace {

/// A running coordinator waits for the operator to put things right, instead of exiting.
Result<> wait_if_failed(const Result<>& checked) {
  if (checked) return {};
  return fail(Code::unavailable, "this coordinator cannot lead: " + checked.error().message);
}

/// Ends the log with a last checkpoint, as a backup does.
Result<> end_log(store::Batch& batch, const store::Backend& records, const StoredMesh& stored,
                 const std::vector<log::SignerKey>& keys, const Loss& loss) {
  // Of a forked log, only the empty tree is sure not to contradict what was signed before.
  const log::Checkpoint last{.origin = keys.front().verifier().name,
                             .tree = loss.is_fork ? log::Tree().head() : stored.tree.head()};
  coordinator::StoredLog::put_ended(batch, stored.ended_logs.size(),
                                    {.keys = verifier_lines(verifiers_of(keys)),
                                     .checkpoint = log::sign_note(log::to_text(last), keys)});
  return coordinator::skip_used_numbers(batch, records, SystemClock().now());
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
  Result<DataDirectory> directory = DataDirectory::read(options.data_dir);
  if (!directory) return std::unexpected(directory.error());
  if (const Result<> whole = check_parts(*directory); !whole) return std::unexpected(whole.error());
  std::unique_ptr<MeshGuard> guard(new MeshGuard(std::move(options), std::move(*directory)));
  if (const Result<> loaded = guard->progress_.load(); !loaded) {
    return std::unexpected(loaded.error());
  }
  return guard;
}

Result<std::unique_ptr<store::Backend>> MeshGuard::open_local() {
  if (const Result<> fits = check_local_store(directory_, options_.accept_data_loss); !fits) {
    return std::unexpected(fits.error());
  }
  auto records =
      store::open_rocksdb(directory_.store(), {.accept_data_loss = options_.accept_data_loss});
  // Until the store was locked, another process may have been advancing the file.
  const Result<> loaded = records ? progress_.load() : Result<>();
  if (!loaded) return std::unexpected(loaded.error());
  return records;
}

Result<std::unique_ptr<store::SharedStore>> MeshGuard::open_shared(const std::string& url,
                                                                   const std::stop_token& stop) {
  const auto summary = store::SharedStore::inspect(url, stop);
  if (!summary) return std::unexpected(summary.error());
  note_ = parse_shared_note(summary->note);
  Result<> fits = check_database(directory_, note_, summary->is_empty);
  if (fits) fits = check_note_keys();
  // Later starts then know a new replica from one that release 0.2.0 has filled.
  if (fits && !directory_.belongs_to_a_mesh()) {
    fits = directory_.set_label({.place = Place::database});
  }
  if (!fits) return std::unexpected(fits.error());
  if (directory_.has_store) {
    spdlog::warn("{} holds records that are not used, because the mesh is in the database",
                 directory_.store().string());
  }

  const auto set_records_aside = [this]() -> Result<std::filesystem::path> {
    const Result<std::filesystem::path> target = set_aside();
    if (!target) return target;
    spdlog::warn("the database lacks commits that this coordinator has; its copy is kept in {}",
                 target->string());
    return *target / "store";
  };
  auto shared = store::SharedStore::open(
      {.database = url,
       .directory = directory_.replica(),
       .check_note = [this](std::string_view text) { return wait_if_failed(read_note(text)); },
       .caught_up = [this] { return wait_if_failed(follow(*shared_)); },
       .set_aside = set_records_aside},
      random_, stop);
  if (!shared) return shared;
  shared_ = shared->get();
  if (!progress_.seen() && shared_->position() > 0) remember_replica(shared_->copy());
  return shared;
}

/// Release 0.2.0 kept no checkpoint, but its replica shows how far the log had come.
void MeshGuard::remember_replica(const store::Backend& replica) {
  const Result<StoredMesh> stored = StoredMesh::read(replica);
  if (!stored || signers_of(stored->log_name, directory_.key_file).empty()) return;
  if (!stored->mesh.empty() && !note_.mesh.empty() && stored->mesh != note_.mesh) return;
  progress_.try_to_remember(stored->progress(stored->log_name));
}

/// Whoever asks for a new log may begin it with a new key, since the old ones may be lost.
Result<> MeshGuard::check_note_keys() const {
  const bool may_replace_keys = options_.is_new_log_wanted && !note_.keys.empty() &&
                                !signers_of(note_.keys.front().name, directory_.key_file).empty();
  return may_replace_keys ? Result<>() : check_keys(directory_, note_);
}

// --- Standing by

/// The key file is read each time, so that a standby has a new key as soon as it is copied.
Result<> MeshGuard::read_note(std::string_view text) {
  const MeshId labelled = directory_.key_file.mesh;
  if (Result<> read = directory_.read_keys(); !read) return read;
  if (directory_.key_file.mesh.empty() && labelled == directory_.label.mesh) {
    directory_.key_file.mesh = labelled;  // Labelling a read-only file is not tried again.
  }
  note_ = parse_shared_note(text);
  Result<> fits = check_parts(directory_);
  if (fits && (!note_.keys.empty() || !directory_.label.mesh.empty())) {
    fits = check_database(directory_, note_, note_.keys.empty());
  }
  if (fits) fits = check_note_keys();
  if (!fits) return fits;

  std::vector<log::VerifierKey> missing = missing_keys(note_.keys, directory_.key_file);
  if (missing == missing_keys_) return {};
  for (const log::VerifierKey& key : missing) {
    spdlog::warn(
        "the key {} signs the log of receipts, but is not here, so this coordinator would lead "
        "without it. Unless it is being retired, copy log.key from the leader's data directory to "
        "{}",
        key.to_string(), directory_.keys().string());
  }
  missing_keys_ = std::move(missing);
  return {};
}

/// Remembers the newest state, or has the leader end the log if that state contradicts the last.
Result<> MeshGuard::follow(store::SharedStore& shared) {
  if (note_.keys.empty() || followed_ == shared.position()) return {};
  const store::Backend& records = shared.copy();
  const Result<StoredMesh> stored = StoredMesh::read(records);
  if (!stored) return std::unexpected(stored.error());
  if (Result<> fits = check_records(directory_, *stored, progress_.seen()); !fits) return fits;
  if (!stored->mesh.empty()) {
    Result<> labelled = check_content(records, Place::database);
    if (labelled) labelled = directory_.label_all(stored->mesh, Place::database);
    if (!labelled) return labelled;
  }
  const std::string& name = stored->log_name.empty() ? note_.keys.front().name : stored->log_name;
  const auto compared = compare(records, *stored, name);
  if (!compared) return std::unexpected(compared.error());
  if (const std::optional<Loss>& loss = *compared; !loss) {
    progress_.try_to_remember(stored->progress(name));
    is_set_aside_ = false;
  } else if (reported_log_ != name) {
    if (Result<> told = shared.depose(to_text(SharedNote{.logs_to_end = {name}})); !told)
      return told;
    spdlog::error("{}. The next leader will begin a new log", loss->description);
    reported_log_ = name;
  }
  followed_ = shared.position();
  return {};
}

// --- Leading

Result<std::vector<log::SignerKey>> MeshGuard::claim(store::Backend& records,
                                                     store::SharedStore::Lead* lead) {
  const Place place = lead != nullptr ? Place::database : Place::directory;
  followed_.reset();
  const Result<StoredMesh> stored = StoredMesh::read(records);
  if (!stored) return std::unexpected(stored.error());
  Result<> done = check_records(directory_, *stored, progress_.seen());
  if (done) done = check_content(records, place);
  if (!done) return std::unexpected(done.error());
  const Result<std::string> old_name = name_log(*stored);
  if (!old_name) return std::unexpected(old_name.error());
  auto compared = compare(records, *stored, *old_name);
  if (!compared) return std::unexpected(compared.error());
  const std::optional<Loss> loss = *compared ? *compared : other_reason_to_end(*stored, *old_name);

  MeshId mesh = stored->mesh.empty() ? directory_.mesh() : stored->mesh;
  if (mesh.empty()) mesh = new_mesh_id(random_);
  const std::string name = loss ? next_log_name(*old_name, random_) : *old_name;
  std::vector<log::SignerKey> keys = signers_of(name, directory_.key_file);
  store::Batch batch;
  if (loss)
    done = end_log(batch, records, *stored, signers_of(*old_name, directory_.key_file), *loss);
  if (name != stored->log_name) coordinator::StoredLog::put_name(batch, name);
  if (mesh != stored->mesh) StoredMesh::put_mesh(batch, mesh);
  if (done && !batch.empty()) done = records.commit(batch);
  if (!done) return std::unexpected(done.error());
  if (loss) announce_new_log(*loss, *old_name, keys);

  if (lead != nullptr) {
    done = lead->set_note(to_text(SharedNote{.keys = verifiers_of(keys), .mesh = mesh}));
  }
  if (done) done = directory_.label_all(mesh, place);
  if (!done) return std::unexpected(done.error());
  progress_.try_to_remember(stored->progress(name));
  is_set_aside_ = false;
  return keys;
}

/// Returns the name of the records' log. If that has not begun, its first key is made here.
Result<std::string> MeshGuard::name_log(const StoredMesh& stored) {
  if (!stored.log_name.empty()) return stored.log_name;
  if (directory_.key_file.keys.empty()) {
    std::string name = options_.log_name;
    // A restored server must not use the name of the original, which may still be running.
    if (!name.empty() && !stored.ended_logs.empty())
      name += fmt::format("/{:016x}", random_.next());
    if (const Result<> added = directory_.add_key(name, random_); !added) {
      return std::unexpected(added.error());
    }
  }
  return directory_.key_file.keys.front().verifier().name;
}

std::optional<Loss> MeshGuard::other_reason_to_end(const StoredMesh& stored,
                                                   const std::string& log_name) const {
  // In a database that has keys, the command leaves its request in the note.
  const bool is_requested =
      std::ranges::find(note_.logs_to_end, log_name) != note_.logs_to_end.end();
  if (options_.is_new_log_wanted && (is_requested || note_.keys.empty())) {
    return Loss{.description = "the operator has asked for a new log"};
  }
  if (is_requested) {
    return Loss{.description =
                    "another coordinator has seen commits that the database has lost, or was run "
                    "with --new-log; its own log has the details"};
  }
  if (shared_ == nullptr && stored.commit == 0 && stored.mesh.empty() && directory_.has_content) {
    return Loss{.description = "the store is empty, although this directory has served a mesh"};
  }
  return std::nullopt;
}

// --- Both

/// Compares the records with what was seen, and keeps the content if they have less than that.
Result<std::optional<Loss>> MeshGuard::compare(const store::Backend& records,
                                               const StoredMesh& stored,
                                               const std::string& log_name) {
  const std::optional<Progress>& seen = progress_.seen();
  if (!seen) return std::nullopt;
  auto loss = find_loss(records, stored, log_name, *seen);
  if (!loss) return loss;
  if (!*loss && seen->checkpoint.origin != log_name) {
    spdlog::warn("the log of receipts {} has ended, and {} continues it", seen->checkpoint.origin,
                 log_name);
  }
  if (!is_set_aside_ && (*loss || stored.commit < seen->commit)) {
    if (const auto kept = set_aside(); !kept) return std::unexpected(kept.error());
  }
  return loss;
}

/// Content without a label belongs to the records if they refer to any of it.
Result<> MeshGuard::check_content(const store::Backend& records, Place place) {
  if (!directory_.content_mesh.empty()) return {};
  const Result<ContentMatch> match = match_content(directory_, records);
  if (!match) return std::unexpected(match.error());
  if (place == Place::directory && match->has_references && !match->has_common) {
    const std::unexpected<Error> wrong = wrong_content(directory_);
    // Release 0.2.0 could delete all content and go on, and such a mesh must still open.
    const bool is_known_loss = !match->has_files && directory_.label.mesh.empty();
    if (!is_known_loss && !options_.accept_data_loss) return wrong;
    spdlog::error("{} has none of the modules and files that the store refers to",
                  directory_.content().string());
  }
  const bool has_unused_store = place == Place::database && directory_.has_store;
  if (is_set_aside_ || !match->has_files || (match->has_common && !has_unused_store)) return {};
  if (const auto kept = set_aside(); !kept) return std::unexpected(kept.error());
  return {};
}

/// Keeps the content in a new directory, and returns that.
Result<std::filesystem::path> MeshGuard::set_aside() {
  Result<std::filesystem::path> target = make_set_aside(directory_);
  if (!target) return target;
  if (const Result<> kept = set_content_aside(directory_, *target); !kept) {
    return std::unexpected(kept.error());
  }
  is_set_aside_ = true;
  followed_.reset();
  return target;
}

}  // namespace vcp::daemon
