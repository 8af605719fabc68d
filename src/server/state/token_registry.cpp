// SPDX-License-Identifier: Apache-2.0
#include <ranges>

#include "catalog.hpp"

namespace vcp::server {

TokenRegistry::Ptr TokenRegistry::authenticate(const Digest& secret, Time now) const {
  const SharedLock lock(mutex_);
  const auto found = by_secret_.find(secret);
  if (found == by_secret_.end()) return nullptr;
  const Ptr& token = found->second;
  return token->expires_at && *token->expires_at <= now ? nullptr : token;
}

TokenRegistry::Ptr TokenRegistry::find(const TokenId& id) const {
  const SharedLock lock(mutex_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

Result<> TokenRegistry::check(const TokenId& id, Time now) const {
  const Ptr token = find(id);
  if (!token) return fail(Code::unauthenticated, "the token was revoked");
  if (token->expires_at && *token->expires_at <= now) {
    return fail(Code::unauthenticated, "the token has expired");
  }
  return {};
}

TokenRegistry::Ptr TokenRegistry::find_for_node(const NodeId& node) const {
  const SharedLock lock(mutex_);
  const auto found = by_node_.find(node.value);
  return found == by_node_.end() ? nullptr : found->second;
}

std::vector<TokenRegistry::Ptr> TokenRegistry::all() const {
  const SharedLock lock(mutex_);
  const auto tokens = by_id_ | std::views::values;
  return {tokens.begin(), tokens.end()};
}

std::vector<TokenRegistry::Ptr> TokenRegistry::descendants(const TokenId& id) const {
  std::vector<Ptr> found;
  std::vector<TokenId> parents{id};
  const SharedLock lock(mutex_);
  while (!parents.empty()) {
    const TokenId parent = parents.back();
    parents.pop_back();
    auto at = children_.lower_bound({parent, TokenId()});
    for (; at != children_.end() && at->first == parent; ++at) {
      found.push_back(by_id_.at(at->second));
      parents.push_back(at->second);
    }
  }
  return found;
}

std::size_t TokenRegistry::count_clients(const std::string& owner) const {
  const SharedLock lock(mutex_);
  const auto found = clients_.find(owner);
  return found == clients_.end() ? 0 : found->second;
}

void TokenRegistry::put(Token token) {
  const MutexLock lock(mutex_);
  insert(std::move(token));
}

void TokenRegistry::insert(Token token) {
  const auto record = std::make_shared<const Token>(std::move(token));
  const bool is_new = by_id_.insert_or_assign(record->id, record).second;
  if (is_new && record->fl) ++clients_[record->owner];
  by_secret_.insert_or_assign(record->secret, record);
  if (record->parent) children_.emplace(*record->parent, record->id);
  if (!record->node.empty()) by_node_.insert_or_assign(record->node, record);
}

void TokenRegistry::erase(const TokenId& id) {
  const MutexLock lock(mutex_);
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  const Ptr token = found->second;
  by_secret_.erase(token->secret);
  const auto node = by_node_.find(token->node);
  if (node != by_node_.end() && node->second->id == id) by_node_.erase(node);
  if (token->fl) --clients_[token->owner];
  if (token->parent) children_.erase({*token->parent, id});
  by_id_.erase(found);
}

void TokenRegistry::assign(std::vector<Token> tokens) {
  const MutexLock lock(mutex_);
  by_id_.clear();
  by_secret_.clear();
  by_node_.clear();
  children_.clear();
  clients_.clear();
  for (Token& token : tokens) insert(std::move(token));
}

}  // namespace vcp::server
