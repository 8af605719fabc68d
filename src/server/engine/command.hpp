// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "idempotency_key.hpp"
#include "records/records.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

class Transaction;

/// The type that running a command yields: a `Result` of some value.
template <class C>
using OutcomeOf = decltype(std::declval<C&>().run(std::declval<Transaction&>()));

/// A request to the single writer: a named struct of plain data with a member
/// `Result<T> run(Transaction&)`. Commands run one at a time, so whatever a command checks still
/// holds when it makes its change. A command runs at most once, and may move from its members.
template <class C>
concept Command =
    std::is_aggregate_v<C> && std::is_same_v<typename OutcomeOf<C>::error_type, Error>;

/// The outcome of a command that stores a record unless the record exists already.
template <class T>
struct Stored {
  T record;
  bool is_new = false;
};

/// Renders the response to a creation. Called after placement and before the commit.
using Render = std::move_only_function<StoredResponse()>;

/// The response to a creation request, and whether it is a replay of an earlier response.
struct Created {
  StoredResponse response;
  bool replayed = false;
};

/// A command whose stored response is replayed only while the record that it created exists.
template <class C>
concept ChecksExistence =
    requires(Transaction& transaction, const std::string& owner, const OriginalResponse& original) {
      { C::still_exists(transaction, owner, original) } -> std::same_as<bool>;
    };

/// A command that takes part in the replay of its stored response, and may refuse it.
template <class C>
concept HandlesReplay =
    requires(C& command, Transaction& transaction, const OriginalResponse& original) {
      { command.replay(transaction, original) } -> std::same_as<bool>;
    };

/// A command whose response is stored in the same commit as its changes, so that a repeated
/// request with the same idempotency key gets the original response and changes nothing.
///
/// A command can have a say in that through ChecksExistence or HandlesReplay. If its hook returns
/// false, the stored response is ignored and the request is treated as new. Assert the concept next
/// to the command, because a misspelt hook would never be called.
class Creation {
 public:
  /// `command` must outlive the creation. It holds an error if the request was invalid. That error
  /// is reported only if there is no stored response, since the request may once have been valid.
  /// `render` is a pure function from the value that the command yields to a StoredResponse.
  template <Command C, class Renderer>
  Creation(Result<C>& command, Renderer render, std::optional<TokenId> token,
           std::optional<IdempotencyKey> idempotency_key)
      : token_(token),
        idempotency_key_(std::move(idempotency_key)),
        run_([&command, render](Transaction& transaction) -> Result<Render> {
          VCP_TRY(command);
          VCP_TRY_ASSIGN(auto value, command->run(transaction));
          return [value = std::move(value), render] { return render(value); };
        }) {
    if constexpr (ChecksExistence<C>) {
      replay_ = &C::still_exists;
    } else if constexpr (HandlesReplay<C>) {
      replay_ = [&command](Transaction& transaction, const std::string&,
                           const OriginalResponse& original) {
        return command && command->replay(transaction, original);
      };
    }
  }

 private:
  friend class Coordinator;

  std::optional<TokenId> token_;
  std::optional<IdempotencyKey> idempotency_key_;
  std::function<Result<Render>(Transaction&)> run_;
  std::function<bool(Transaction&, const std::string&, const OriginalResponse&)> replay_;
};

}  // namespace vcp::server
