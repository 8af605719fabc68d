// SPDX-License-Identifier: Apache-2.0
#include "catalog.hpp"
#include "keys_after.hpp"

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

std::vector<TokenRegistry::Ptr> TokenRegistry::list(
    const TokenId& first, std::size_t count,
    const std::function<bool(const Token&)>& admits) const {
  std::vector<Ptr> found;
  const SharedLock lock(mutex_);
  for (auto at = by_id_.lower_bound(first); at != by_id_.end() && found.size() < count; ++at) {
    if (admits(*at->second)) found.push_back(at->second);
  }
  return found;
}

std::vector<TokenRegistry::Ptr> TokenRegistry::of_job(const FlJobId& job) const {
  std::vector<Ptr> found;
  const SharedLock lock(mutex_);
  auto at = by_job_.lower_bound({job, TokenId()});
  for (; at != by_job_.end() && at->first == job; ++at) found.push_back(by_id_.at(at->second));
  return found;
}

std::vector<std::string> TokenRegistry::owners(const std::string& after, std::size_t count) const {
  const SharedLock lock(mutex_);
  return keys_after(by_owner_, after, count);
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
  const auto found = by_owner_.find(owner);
  return found == by_owner_.end() ? 0 : found->second.clients;
}

void TokenRegistry::put(Token token) {
  const MutexLock lock(mutex_);
  insert(std::move(token));
}

void TokenRegistry::insert(Token token) {
  const auto record = std::make_shared<const Token>(std::move(token));
  const bool is_new = by_id_.insert_or_assign(record->id, record).second;
  if (is_new) ++by_owner_[record->owner].tokens;
  if (is_new && record->fl) {
    ++by_owner_[record->owner].clients;
    by_job_.emplace(record->fl->job, record->id);
  }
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
  if (token->fl) {
    --by_owner_[token->owner].clients;
    by_job_.erase({token->fl->job, id});
  }
  if (--by_owner_[token->owner].tokens == 0) by_owner_.erase(token->owner);
  if (token->parent) children_.erase({*token->parent, id});
  by_id_.erase(found);
}

void TokenRegistry::assign(std::vector<Token> tokens) {
  const MutexLock lock(mutex_);
  by_id_.clear();
  by_secret_.clear();
  by_node_.clear();
  children_.clear();
  by_job_.clear();
  by_owner_.clear();
  for (Token& token : tokens) insert(std::move(token));
}

}  // namespace vcp::server
