// SPDX-License-Identifier: Apache-2.0
#include "vcp/coordinator/parts.hpp"

namespace vcp::coordinator {

void Pools::stop() {
  stopping.request_stop();
  quick.stop();
  slow.stop();
  reruns.stop();
}

Result<std::string> Views::description_of(const Module& module) const {
  if (!module.description.empty()) return module.description;
  const auto stored =
      store.get(store::Table::modules, owned_key(module.owner, module.digest.view()));
  if (!stored) return std::unexpected(stored.error());
  if (!*stored) return fail(Code::not_found, "there is no such module");
  Result<Module> whole = decode_module(**stored);
  if (!whole) return std::unexpected(whole.error());
  return std::move(whole->description);
}

Result<> Views::may_store(const std::string& owner, std::uint64_t bytes,
                          std::uint64_t objects) const {
  if (objects > 0) {
    const std::uint64_t most = policy(owner).max_objects;
    const std::uint64_t there = modules.count(owner) + blobs.count(owner) + circuits.count(owner) +
                                sets.count(owner) + tokens.count_clients(owner);
    if (there >= most || most - there < objects) {
      return fail(Code::no_space,
                  "owner " + owner + " has " + std::to_string(there) +
                      " modules, blobs, circuits, sets and tokens of FL clients, and "
                      "may have " +
                      std::to_string(most));
    }
  }
  const std::uint64_t most = policy(owner).max_stored_bytes;
  if (most == UINT64_MAX) return {};
  const std::uint64_t stored = usage.of(owner);
  if (stored <= most && most - stored >= bytes) return {};
  return fail(Code::no_space, "owner " + owner + " has stored " + std::to_string(stored) +
                                  " bytes; the limit is " + std::to_string(most));
}

}  // namespace vcp::coordinator
