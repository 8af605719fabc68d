// SPDX-License-Identifier: Apache-2.0
#include "services.hpp"

#include <unordered_set>

#include "records/keys.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

Result<std::string> Views::description_of(const Module& module) const {
  if (!module.description.empty()) return module.description;
  VCP_TRY_ASSIGN(const auto stored,
                 store.get(store::Table::modules, owned_key(module.owner, module.digest.view())));
  if (!stored) return fail(Code::not_found, "there is no such module");
  VCP_TRY_ASSIGN(Module whole, decode_module(*stored));
  return std::move(whole.description);
}

namespace {

Result<> check_objects(const Views& views, const std::string& owner, std::uint64_t objects) {
  if (objects == 0) return {};
  const std::uint64_t most = views.policy(owner).max_objects;
  const std::uint64_t there = views.count_objects(owner);
  if (there < most && most - there >= objects) return {};
  return fail(Code::no_space,
              "owner " + owner + " has " + std::to_string(there) +
                  " modules, blobs, circuits, sets and FL client tokens; the limit is " +
                  std::to_string(most) +
                  ". Delete some with `vcp sets rm`, `vcp blobs rm` or `vcp modules rm`");
}

}  // namespace

std::uint64_t Views::count_objects(const std::string& owner) const {
  return modules.count(owner) + blobs.count(owner) + circuits.count(owner) + sets.count(owner) +
         tokens.count_clients(owner);
}

Result<> Views::may_store(const std::string& owner, std::uint64_t bytes,
                          std::uint64_t objects) const {
  VCP_TRY(check_objects(*this, owner, objects));
  const std::uint64_t most = policy(owner).max_stored_bytes;
  if (most == UINT64_MAX) return {};
  const std::uint64_t stored = usage.of(owner);
  if (stored <= most && most - stored >= bytes) return {};
  std::string message = "owner " + owner + " has stored " + std::to_string(stored) + " bytes";
  if (bytes > 0) message += " and needs " + std::to_string(bytes) + " more";
  message += "; the limit is " + std::to_string(most);
  message +=
      bytes > most
          ? ". Only an administrator can raise it"
          : ". To free space, delete ended work with `vcp tasks rm` or `vcp sets rm`, and then "
            "its files with `vcp blobs rm --orphaned`. `vcp blobs rm --unused` also deletes "
            "uploads that no task has used, and `vcp modules rm` deletes programs";
  return fail(Code::no_space, std::move(message));
}

Result<> Views::may_store(const std::string& owner, const StoredFile& content,
                          std::uint64_t objects) const {
  if (added_bytes(owner, {&content, 1}) == 0) return check_objects(*this, owner, objects);
  return may_store(owner, content.size, objects);
}

Result<> Views::may_receive(const std::string& owner, std::uint64_t bytes) const {
  // Content no larger than the owner's total may turn out to be content the owner already has.
  if (bytes > 0 && bytes <= usage.of(owner)) return {};
  return may_store(owner, bytes);
}

std::uint64_t Views::added_bytes(const std::string& owner,
                                 std::span<const StoredFile> contents) const {
  if (contents.empty() || policy(owner).max_stored_bytes == UINT64_MAX) return 0;
  std::uint64_t bytes = 0;
  std::unordered_set<Digest> seen;
  for (const auto& [digest, size] : contents) {
    if (seen.insert(digest).second && usage.holding(owner, digest).references == 0) bytes += size;
  }
  return bytes;
}

}  // namespace vcp::server
