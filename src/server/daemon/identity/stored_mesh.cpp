// SPDX-License-Identifier: Apache-2.0
#include "stored_mesh.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "vcp/base/try.hpp"
#include "vcp/log/merkle.hpp"
#include "vcp/log/tile.hpp"
#include "vcp/store/committer.hpp"

namespace vcp::daemon {
namespace {

constexpr std::string_view kMeshKey = "mesh";            // in Table::meta
constexpr std::string_view kAuthorityKey = "authority";  // in Table::meta

Loss describe_shortfall(const StoredMesh& stored, const Progress& seen) {
  const auto lost = [](std::uint64_t had, std::uint64_t has) { return had - std::min(had, has); };
  return {.description = fmt::format(
              "the store has gone back in time: it ends with commit {} and has {} receipts, but "
              "this coordinator has seen commit {} and {} receipts in the log {}. At least {} "
              "commits and {} receipts are lost",
              stored.commit, stored.tree.size(), seen.commit, seen.checkpoint.tree.size,
              seen.checkpoint.origin, lost(seen.commit, stored.commit),
              lost(seen.checkpoint.tree.size, stored.tree.size()))};
}

}  // namespace

Result<StoredMesh> StoredMesh::read(const store::Backend& records) {
  const server::StoredLog stored_log(records);
  VCP_TRY_ASSIGN(const auto mesh, records.get(store::Table::meta, kMeshKey));
  VCP_TRY_ASSIGN(const auto name, stored_log.name());
  VCP_TRY_ASSIGN(auto ended, stored_log.ended());
  VCP_TRY_ASSIGN(auto tree, stored_log.tree());
  VCP_TRY_ASSIGN(const auto commit, store::last_commit(records));
  VCP_TRY_ASSIGN(const auto authority, records.get(store::Table::meta, kAuthorityKey));
  return StoredMesh{.mesh = mesh.value_or(""),
                    .log_name = name.value_or(""),
                    .ended_logs = std::move(ended),
                    .tree = std::move(tree),
                    .commit = commit,
                    .authority = Digest::parse(authority.value_or(""))};
}

void StoredMesh::put_mesh(store::Batch& batch, const MeshId& mesh) {
  batch.put(store::Table::meta, kMeshKey, mesh);
}

void StoredMesh::put_authority(store::Batch& batch, const Digest& fingerprint) {
  batch.put(store::Table::meta, kAuthorityKey, fingerprint.to_string());
}

bool StoredMesh::has_ended(std::string_view name) const {
  return std::ranges::find(ended_logs, name, &server::EndedLog::name) != ended_logs.end();
}

Progress StoredMesh::progress(const std::string& name,
                              const std::optional<Progress>& before) const {
  std::set<std::string> earlier;
  for (const server::EndedLog& ended : ended_logs) earlier.insert(ended.name());
  if (!log_name.empty()) earlier.insert(log_name);
  if (before) {
    earlier.insert(before->checkpoint.origin);
    earlier.insert(before->earlier_logs.begin(), before->earlier_logs.end());
  }
  earlier.erase(name);
  return {.checkpoint = {.origin = name, .tree = tree.head()},
          .commit = commit,
          .earlier_logs = {earlier.begin(), earlier.end()}};
}

Result<MeshId> make_mesh_id(const store::Backend& records, const StoredMesh& stored,
                            Random& random) {
  if (stored.tree.size() == 0)
    return mesh_id_from(sha256(fmt::format("{} {}", random.next(), random.next())));
  VCP_TRY_ASSIGN(const auto first, server::StoredLog(records).entries(0, 1));
  return mesh_id_from(first.front());
}

Result<bool> refers_to_content(const store::Backend& records) {
  bool is_found = false;
  VCP_TRY(records.scan(store::Table::content, "", "", store::Order::ascending,
                       [&is_found](std::string_view key, std::string_view) {
                         is_found = key.size() == sizeof(Digest::bytes);
                         return !is_found;
                       }));
  return is_found;
}

Result<std::vector<Digest>> contents_of(const store::Backend& records) {
  std::vector<Digest> all;
  const Result<> listed = records.scan(store::Table::content, "", "", store::Order::ascending,
                                       [&all](std::string_view key, std::string_view) {
                                         Digest digest;
                                         if (key.size() != digest.bytes.size()) return true;
                                         std::ranges::copy(key, digest.bytes.begin());
                                         all.push_back(digest);
                                         return true;
                                       });
  VCP_TRY(listed);
  return all;
}

Result<std::optional<Loss>> find_loss(const store::Backend& records, const StoredMesh& stored,
                                      const std::string& log_name, const Progress& seen) {
  const log::Checkpoint& checkpoint = seen.checkpoint;
  if (checkpoint.origin != log_name) {
    if (std::ranges::find(seen.earlier_logs, log_name) == seen.earlier_logs.end())
      return std::nullopt;
    return Loss{.description = fmt::format(
                    "the store has gone back in time: it does not know the log {}, in which this "
                    "coordinator has seen {} receipts. Everything since that log began is lost",
                    checkpoint.origin, checkpoint.tree.size)};
  }
  if (stored.tree.size() < checkpoint.tree.size) return describe_shortfall(stored, seen);
  const log::ReadTile tiles = stored.tree.tiles(server::StoredLog(records).tiles());
  VCP_TRY_ASSIGN(const Digest root, log::tree_root(checkpoint.tree.size,
                                                   log::nodes_in_tiles(stored.tree.size(), tiles)));
  if (root != checkpoint.tree.root) {
    return Loss{.description = fmt::format(
                    "the store has lost commits, and the log {} was continued without them: its "
                    "first {} receipts are not those that this coordinator has seen",
                    log_name, checkpoint.tree.size),
                .is_fork = true};
  }
  if (stored.commit < seen.commit) return describe_shortfall(stored, seen);
  return std::nullopt;
}

}  // namespace vcp::daemon
