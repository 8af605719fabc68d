// SPDX-License-Identifier: Apache-2.0
#include "keys.hpp"

#include <algorithm>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/text/append.hpp"

namespace vcp::server {

namespace {

std::string former_node_key(std::string_view prefix, const model::Node& node) {
  // Several nodes can have had the same name, one after the other.
  std::string key = std::string(prefix) + owned_key(node.id().value, "");
  append_u64(key, static_cast<std::uint64_t>(node.registered_at.time_since_epoch().count()));
  return key;
}

}  // namespace

std::string owned_key(std::string_view owner, std::string_view rest) {
  std::string key;
  append(key, owner, '\0', rest);
  return key;
}

bool has_tag(const model::TaskSpec& spec, const Tag& tag) {
  if (tag.first.empty()) return *spec.name == tag.second;
  return std::ranges::find(*spec.tags, tag) != spec.tags->end();
}

std::string tag_prefix(std::string_view owner, const Tag& tag) {
  return owned_key(owner, owned_key(tag.first + '=' + tag.second, ""));
}

std::vector<std::string> tag_keys(const model::Task& task) {
  std::vector<std::string> keys;
  const auto add = [&keys, &task](const Tag& tag) {
    for (const std::string& owner : {std::string(), task.spec->owner}) {
      keys.push_back(tag_prefix(owner, tag).append(task.id.view()));
    }
  };
  if (!task.spec->name.is_default()) add({"", *task.spec->name});
  for (const Tag& tag : *task.spec->tags) add(tag);
  return keys;
}

std::string place_key(const model::SetPosition& place) {
  std::string key(place.set.view());
  append_u64(key, place.index);
  return key;
}

std::string replaced_prefix(const model::SetId& set) {
  return std::string("replaced/").append(set.view());
}

void note_replaced(store::Batch& batch, const model::SetId& set, const TaskId& task) {
  batch.put(store::Table::meta, replaced_prefix(set).append(task.view()), "");
}

std::string restart_key(const model::SetId& set) {
  return std::string("restart/").append(set.view());
}

std::string offender_key(const model::Node& node) { return former_node_key(kOffenderKeys, node); }
std::string departed_key(const model::Node& node) { return former_node_key(kDepartedKeys, node); }

std::string proof_key(const Digest& proof, std::string_view owned) {
  std::string key(proof.view());
  key.append(owned);
  return key;
}

}  // namespace vcp::server
