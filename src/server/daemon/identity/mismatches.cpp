// SPDX-License-Identifier: Apache-2.0
#include "mismatches.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "log_keys.hpp"
#include "vcp/base/text/shell_word.hpp"

namespace vcp::daemon {
namespace {

constexpr std::string_view kHowToJoin =
    "start with a new data directory that holds only a copy of log.key from one of that mesh's "
    "coordinators";

template <class... Arguments>
std::unexpected<Error> mismatch(fmt::format_string<Arguments...> text, Arguments&&... arguments) {
  return fail(Code::conflict, fmt::format(text, std::forward<Arguments>(arguments)...));
}

bool differ(const MeshId& first, const MeshId& second) {
  return !first.empty() && !second.empty() && first != second;
}

/// Formats a command for the operator. The database URL is omitted, since it may hold a password.
std::string command_for(const DataDirectory& directory, std::string_view options) {
  return fmt::format("`vcpd --data-dir {} {}`", shell_word(directory.path.string()), options);
}

std::string content_command(const DataDirectory& directory, const std::string& bucket,
                            std::string_view flag) {
  const std::string_view store = directory.uses_database() ? "--store URL " : "";
  return command_for(directory, fmt::format("{}--content {} {}", store, shell_word(bucket), flag));
}

bool has_a_key_of(const SharedNote& note, const DataDirectory& directory) {
  return missing_keys(note.keys, directory.key_file).size() < note.keys.size();
}

/// Release 0.2.0 ignored `store/` once `store` was set, so a working coordinator may have both.
bool has_joined_before(const DataDirectory& directory, const SharedNote& note) {
  if (directory.label.place) return directory.label.place == StoreLocation::database;
  return directory.has_replica && has_a_key_of(note, directory);
}

std::unexpected<Error> store_is_local(const DataDirectory& directory, const SharedNote& note,
                                      bool is_empty) {
  const std::string path = directory.path.string();
  if (is_empty) {
    return mismatch(
        "{} holds a mesh, and the database that `store` names is empty. To move the mesh there, "
        "run {}. To leave it where it is, remove the setting `store`",
        path, command_for(directory, "--store URL --move-in"));
  }
  if (!note.mesh.empty() && note.mesh == directory.store_mesh) {
    return mismatch(
        "both {} and the database hold the mesh {}, and only one of them may be used. To keep the "
        "directory, drop the database and remove the setting `store`. To keep the database, {}",
        path, note.mesh, kHowToJoin);
  }
  return mismatch(
      "{} holds a mesh of its own, and the database that `store` names holds another. To serve "
      "this directory's mesh, remove the setting `store`, or name an empty database and run {}. To "
      "join the database's mesh, {}",
      path, command_for(directory, "--store URL --move-in"), kHowToJoin);
}

std::unexpected<Error> other_mesh(const DataDirectory& directory, const MeshId& mesh) {
  return mismatch(
      "{} belongs to the mesh {}, but the store holds the mesh {}. Check the settings `data_dir` "
      "and `store`. To join the store's mesh, {}",
      directory.path.string(), directory.mesh(), mesh, kHowToJoin);
}

std::unexpected<Error> unfinished_move_out(const DataDirectory& directory) {
  return mismatch("a move out of the database was interrupted. To finish it, run {}",
                  command_for(directory, "--store URL --move-out"));
}

/// Records from releases up to 0.2.0 have no mesh id, so only their logs show where they belong.
bool has_only_other_logs(const StoredMesh& stored, const Progress& seen) {
  const auto is_related = [&seen](const std::string& name) {
    return key_name_of(name) == key_name_of(seen.checkpoint.origin);
  };
  if (stored.log_name.empty() && stored.ended_logs.empty()) return false;
  return !is_related(stored.log_name) &&
         std::ranges::none_of(stored.ended_logs, is_related, &server::EndedLog::name);
}

/// A restored store needs keys that have never signed anything.
Result<> check_restored_keys(const DataDirectory& directory, const StoredMesh& stored) {
  const KeyFile& file = directory.key_file;
  if (file.keys.empty() || stored.ended_logs.empty()) return {};
  const std::string& name = file.keys.front().verifier().name;
  if (file.mesh.empty() && !stored.has_ended(name)) return {};
  return mismatch(
      "the log of receipts {} has ended, because this store was restored from a backup: the next "
      "log needs keys with a different name. Move {} away to have a new key generated",
      name, directory.keys().string());
}

Result<> check_log_name(const DataDirectory& directory, const StoredMesh& stored) {
  if (stored.log_name.empty()) return check_restored_keys(directory, stored);
  const std::vector<log::SignerKey>& keys = directory.key_file.keys;
  const std::string file = directory.keys().string();
  if (!signers_of(stored.log_name, directory.key_file).empty()) return {};
  const std::string found =
      keys.empty() ? "is missing" : "has keys for " + keys.front().verifier().name;
  return mismatch(
      "the log of receipts is named {}, but {} {}. Put the log's keys there. If they are lost, {}"
      "run {}, and give the key that it prints to everyone who verifies receipts",
      stored.log_name, file, found, keys.empty() ? "" : "move the file away, ",
      command_for(directory,
                  fmt::format("--new-log-key --log-name {}", key_name_of(stored.log_name))));
}

}  // namespace

Result<> check_parts(const DataDirectory& directory) {
  const MeshId& mesh = directory.mesh();
  if (differ(mesh, directory.content_mesh)) {
    return mismatch(
        "{} is the content of the mesh {}, but the data directory belongs to the mesh {}. Put this "
        "mesh's own content back",
        directory.content().string(), directory.content_mesh, mesh);
  }
  if (differ(mesh, directory.key_file.mesh)) {
    return mismatch(
        "{} has the keys of the mesh {}, but the data directory belongs to the mesh {}. Put this "
        "mesh's own log.key back. To join the other mesh, {}",
        directory.keys().string(), directory.key_file.mesh, mesh, kHowToJoin);
  }
  return {};
}

Result<> check_local_store(const DataDirectory& directory, bool accept_data_loss) {
  const std::string path = directory.path.string();
  if (directory.is_moving_in()) {
    return mismatch("a move into the database was interrupted. To finish it, run {}",
                    command_for(directory, "--store URL --move-in"));
  }
  if (directory.uses_database()) {
    return mismatch(
        "the mesh of {} is in a database, but the setting `store` does not name one. Set `store` "
        "to its URL. To take the mesh out of the database, run {}",
        path, command_for(directory, "--store URL --move-out"));
  }
  if (directory.has_store) {
    if (!differ(directory.mesh(), directory.store_mesh)) return {};
    return mismatch(
        "{} is the store of the mesh {}, but the data directory belongs to the mesh {}. Put this "
        "mesh's own store back, or restore a backup into a new directory",
        directory.store().string(), directory.store_mesh, directory.mesh());
  }
  if (directory.is_moving_out()) return unfinished_move_out(directory);
  if (!directory.belongs_to_a_mesh()) return {};
  if (!directory.label.place && !directory.has_content && !directory.has_progress) {
    return mismatch(
        "{} has the keys of the mesh {}, whose records are not here. To join that mesh, set "
        "`store` to the URL of its database. To begin a new mesh, remove the file",
        directory.keys().string(), directory.mesh());
  }
  if (accept_data_loss) return {};
  return mismatch(
      "{} is missing, although there was a store. Put it back, or restore a backup into a new "
      "directory. To continue without any records, start once with --accept-data-loss",
      (directory.store() / "rocksdb").string());
}

Result<> check_database(const DataDirectory& directory, const SharedNote& note, bool is_empty) {
  if (directory.has_store && !has_joined_before(directory, note)) {
    return store_is_local(directory, note, is_empty);
  }
  if (is_empty && note.keys.empty() && directory.belongs_to_a_mesh()) {
    return mismatch(
        "the database that `store` names is empty, but {} belongs to an existing mesh. Check the "
        "setting `store`. If the mesh is in a coordinator's own store, run `vcpd --store URL "
        "--move-in` there. If its database is lost, restore that with pg_restore. To begin a new "
        "mesh, use a new data directory without this log.key",
        directory.path.string());
  }
  if (differ(directory.mesh(), note.mesh)) return other_mesh(directory, note.mesh);
  return {};
}

Result<> check_keys(const DataDirectory& directory, const SharedNote& note) {
  if (note.keys.empty() || has_a_key_of(note, directory)) return {};
  const log::VerifierKey& wanted = note.keys.front();
  std::string advice;
  if (!signers_of(wanted.name, directory.key_file).empty()) {
    advice = ". If no coordinator has it any more, run " +
             command_for(directory, "--store URL --new-log");
  } else if (!directory.key_file.keys.empty()) {
    advice = ", after checking that `store` names the right database";
  }
  return mismatch(
      "the mesh's log of receipts is signed by {}, and that key is not here: copy log.key from the "
      "data directory of a coordinator that has it to {}{}",
      wanted.to_string(), directory.keys().string(), advice);
}

Result<> check_records(const DataDirectory& directory, const StoredMesh& stored,
                       const std::optional<Progress>& seen) {
  if (differ(directory.mesh(), stored.mesh)) return other_mesh(directory, stored.mesh);
  if (stored.mesh.empty() && seen && has_only_other_logs(stored, *seen)) {
    return mismatch(
        "{} belongs to the mesh with the log {}, but the store holds another. Check the settings "
        "`data_dir` and `store`, or restore a backup into a new directory",
        directory.path.string(), seen->checkpoint.origin);
  }
  return check_log_name(directory, stored);
}

Result<> check_bucket_url(const DataDirectory& directory, const server::BucketRecord& bucket,
                          const std::string& setting) {
  if (bucket.url.empty() || bucket.url == setting) return {};
  return mismatch(
      "the content of this mesh is in {}, but the setting `content` {}. Set it to that URL. To "
      "take the content out of that bucket, run {}",
      bucket.url, setting.empty() ? "is missing" : "names " + setting,
      content_command(directory, bucket.url, "--move-out"));
}

Result<> check_bucket(const DataDirectory& directory, const server::BucketRecord& bucket,
                      const std::string& setting, bool must_move) {
  if (bucket.is_moving) {
    return mismatch(
        "a move of the content into a bucket is not finished. To finish it, run {}. To undo it, "
        "use --move-out instead",
        content_command(directory, bucket.url, "--move-in"));
  }
  if (!must_move) return check_bucket_url(directory, bucket, setting);
  return mismatch(
      "this mesh has content that is not in {}. To move it there, run {}. To leave it where it is, "
      "remove the setting `content`",
      setting, content_command(directory, setting, "--move-in"));
}

std::unexpected<Error> incomplete_mesh(const DataDirectory& directory) {
  if (directory.is_moving_out()) return unfinished_move_out(directory);
  constexpr std::string_view kState =
      "the mesh was moved out of the database, or moving it in was interrupted";
  if (directory.has_store) {
    return mismatch(
        "{}. To serve the mesh in {}, remove the setting `store`. To move it in, drop the tables "
        "vcp_mesh, vcp_log, vcp_snapshot and vcp_content, and run {}",
        kState, directory.path.string(), command_for(directory, "--store URL --move-in"));
  }
  return mismatch(
      "{}. The mesh is in the data directory of the coordinator that made the move, and this one "
      "cannot serve until it is in the database again",
      kState);
}

std::unexpected<Error> stale_store(const DataDirectory& directory) {
  return mismatch(
      "{} is older than the copy of a database in {}, so the mesh is probably in that database. "
      "Set `store` to its URL; --move-out can then take the mesh out of it. If the store is the "
      "right one after all, move the copy away",
      directory.store().string(), directory.replica().string());
}

std::unexpected<Error> wrong_content(const DataDirectory& directory) {
  return mismatch(
      "{} has none of the modules and files that the store refers to. Put this mesh's content "
      "back, or mount it. To continue without it, start once with --accept-data-loss",
      directory.content().string());
}

}  // namespace vcp::daemon
