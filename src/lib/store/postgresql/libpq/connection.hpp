// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <libpq-fe.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "connecting.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// A connection to PostgreSQL. Errors are created by `database_error` and leave the connection
/// unusable. Not thread-safe.
class Connection {
 public:
  /// A `bigint`, `text` or `bytea` parameter. A string must outlive the statement.
  class Value {
   public:
    Value(std::uint64_t number);  // NOLINT(google-explicit-constructor): allows braced lists
    Value(std::string_view text) : text_(text) {}    // NOLINT(google-explicit-constructor): same
    Value(const std::string& text) : text_(text) {}  // NOLINT(google-explicit-constructor): same

    [[nodiscard]] std::string_view bytes() const;

   private:
    std::array<char, 8> number_{};
    std::string_view text_;
    bool is_number_ = false;
  };
  using Values = std::initializer_list<Value>;

  /// The rows returned by a statement.
  class Rows {
   public:
    explicit Rows(PGresult* result) : result_(result) {}

    [[nodiscard]] int count() const { return PQntuples(result_.get()); }
    [[nodiscard]] std::uint64_t number(int row, int column) const;
    [[nodiscard]] std::string_view bytes(int row, int column) const;

   private:
    struct Clear {
      void operator()(PGresult* result) const { PQclear(result); }
    };
    std::unique_ptr<PGresult, Clear> result_;
  };

  /// Connects and sets the session parameters. Fails with `invalid` if the URL cannot be parsed.
  /// For `last`, see `connect_to_primary`.
  [[nodiscard]] static Result<Connection> open(const std::string& url, WaitPolicy wait_policy);
  [[nodiscard]] static Result<Connection> open(const std::string& url, WaitPolicy wait_policy,
                                               Endpoint& last);

  void set_wait_policy(WaitPolicy wait_policy) { wait_policy_ = std::move(wait_policy); }

  /// Runs one statement.
  [[nodiscard]] Result<Rows> run(const char* statement, Values values = {});

  /// Runs a statement whose rows are not needed.
  [[nodiscard]] Result<> execute(const char* statement, Values values = {});

  /// Runs a statement that commits, and fails if the synchronous standby may not have the commit.
  [[nodiscard]] Result<> commit(const char* statement, Values values = {});

  /// Runs a statement and calls `visit` for each row as it arrives, without buffering the whole
  /// result. An error from `visit` aborts the statement and leaves the connection unusable.
  [[nodiscard]] Result<> for_each(const char* statement, Values values,
                                  const std::function<Result<>(const Rows&)>& visit);

  /// Returns true if the last statement raised a warning, as a commit does when the standby has not
  /// confirmed it.
  [[nodiscard]] bool warned() const { return *warned_; }

 private:
  Connection(LibpqConnection connection, WaitPolicy wait_policy);

  [[nodiscard]] Result<> send(const char* statement, Values values);
  [[nodiscard]] Result<> set_up();
  [[nodiscard]] Result<> flush();
  [[nodiscard]] Result<PGresult*> next_result();
  [[nodiscard]] Result<> wait(short events);
  [[nodiscard]] std::unexpected<Error> failure() const;

  std::unique_ptr<bool> warned_ = std::make_unique<bool>(false);  // libpq needs a stable address
  LibpqConnection connection_;
  WaitPolicy wait_policy_;
};

}  // namespace vcp::store
