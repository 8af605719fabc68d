// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "training/jobs.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

Result<Token> CreateToken::run(Transaction& transaction) const {
  if (token.fl) {
    if (!transaction.fl_jobs().find(token.fl->job)) return not_found("FL job");
    VCP_TRY(transaction.views.may_store(token.owner, 0, 1));
  }
  Token created = token;
  created.id = transaction.next_token_id();
  transaction.put_token(created);
  return created;
}

bool CreateToken::still_exists(Transaction& transaction, const std::string& /*owner*/,
                               const OriginalResponse& original) {
  const auto id = TokenId::parse(original.response.subject);
  return id && transaction.views.tokens.find(*id);
}

Result<> RevokeToken::run(Transaction& transaction) const {
  const auto token = transaction.views.tokens.find(id);
  if (!token) return not_found("token");
  transaction.erase_token(id);
  if (!token->node.empty()) transaction.scheduler.end_polls(NodeId{token->node});
  return {};
}

}  // namespace vcp::server
