// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <algorithm>

#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Checks that the family of `member` can have another token, and erases its expired ones. No child
/// outlives its parent, so this leaves no orphans.
Result<> make_room_in_family(Transaction& transaction, TokenRegistry::Ptr member) {
  const TokenRegistry& tokens = transaction.views.tokens;
  while (const auto parent = member->parent ? tokens.find(*member->parent) : nullptr)
    member = parent;
  std::size_t valid = 0;
  for (const auto& token : tokens.descendants(member->id)) {
    if (token->expires_at.value_or(Time::max()) > transaction.now) {
      ++valid;
    } else {
      erase_token(transaction, token->id);
    }
  }
  if (valid < kMaxDescendants) return {};
  return fail(
      Code::conflict,
      "the token " + member->id.to_string() + " has reached the limit of " +
          std::to_string(kMaxDescendants) +
          " tokens and sign-in links that descend from it. Revoke some, or let them expire");
}

}  // namespace

Result<Token> CreateToken::run(Transaction& transaction) const {
  if (token.fl) {
    if (!transaction.views.fl_jobs.find(token.fl->job)) return not_found("FL job");
    VCP_TRY(transaction.views.may_store(token.owner, 0, 1));
  }
  Token created = token;
  if (token.parent) {
    VCP_TRY(transaction.check_token(token.parent));
    const auto parent = transaction.views.tokens.find(*token.parent);
    VCP_TRY(make_room_in_family(transaction, parent));
    if (parent->expires_at) {
      created.expires_at = std::min(*parent->expires_at, token.expires_at.value_or(Time::max()));
    }
  }
  created.id = transaction.next_id<TokenId>();
  put_token(transaction, created);
  return created;
}

bool CreateToken::still_exists(Transaction& transaction, const std::string& /*owner*/,
                               const OriginalResponse& original) {
  const auto id = TokenId::parse(original.response.subject);
  return id && transaction.views.tokens.find(*id);
}

Result<TokenRegistry::Ptr> find_sign_in(const TokenRegistry& tokens, const Digest& link, Time now) {
  TokenRegistry::Ptr found = tokens.authenticate(link, now);
  if (found && found->role == kSignInRole && found->parent) return found;
  return fail(Code::not_found,
              "this sign-in link has been used, has expired or is for another mesh. `vcp open` "
              "prints a new one");
}

Result<Token> SignIn::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(const auto used, find_sign_in(transaction.views.tokens, link, transaction.now));
  VCP_TRY(transaction.check_token(used->parent));
  const auto creator = transaction.views.tokens.find(*used->parent);
  erase_token(transaction, used->id);  // This also makes room for the session.
  const CreateToken session{{.secret = secret,
                             .role = creator->role,
                             .owner = creator->owner,
                             .name = "web page",
                             .created_at = transaction.now,
                             .expires_at = transaction.now + kSessionLifetime,
                             .parent = creator->id,
                             .is_session = true}};
  return session.run(transaction);
}

Result<> RevokeToken::run(Transaction& transaction) const {
  const auto token = transaction.views.tokens.find(id);
  if (!token) return not_found("token");
  for (const auto& descendant : transaction.views.tokens.descendants(id)) {
    erase_token(transaction, descendant->id);
  }
  erase_token(transaction, id);
  if (!token->node.empty()) transaction.scheduler.end_polls(NodeId{token->node});
  return {};
}

void put_token(Transaction& transaction, Token token) {
  transaction.forget_lookups();
  transaction.batch.put(store::Table::tokens, std::string(token.id.view()), encode(token));
  transaction.views.tokens.put(std::move(token));
}

void erase_token(Transaction& transaction, const TokenId& id) {
  transaction.forget_lookups();
  const auto token = transaction.views.tokens.find(id);
  transaction.batch.erase(store::Table::tokens, std::string(id.view()));
  transaction.views.tokens.erase(id);
  if (token && !token->node.empty()) transaction.services.live_logs.wake(NodeId{token->node});
}

}  // namespace vcp::server
