// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <libpq-fe.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "postgresql/shared_tables.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// A connection to PostgreSQL. Every error is `unavailable`, with the words of the database; the
/// connection is of no more use then. One thread at a time.
class Connection {
 public:
  /// A `bigint`, a `text` or a `bytea` for a statement, which is over before what it refers to.
  class Value {
   public:
    Value(std::uint64_t number);  // NOLINT(google-explicit-constructor): reads as a list of values
    Value(std::string_view text) : text_(text) {}    // NOLINT(google-explicit-constructor): too
    Value(const std::string& text) : text_(text) {}  // NOLINT(google-explicit-constructor): too

    [[nodiscard]] std::string_view bytes() const;

   private:
    std::array<char, 8> number_{};
    std::string_view text_;
    bool is_number_ = false;
  };
  using Values = std::initializer_list<Value>;

  /// What a statement gave.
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

  /// Asked from time to time while the database says nothing, with for how long: whether to go on
  /// waiting.
  using Patience = std::function<bool(std::chrono::steady_clock::duration silence)>;

  [[nodiscard]] static Result<Connection> open(const std::string& url, Patience patience);

  /// Runs one statement.
  [[nodiscard]] Result<Rows> run(const char* statement, Values values = {});

  /// Runs a statement and calls `visit` with each row as it comes, so that not all are in memory at
  /// once. An error of `visit` ends it, and the connection.
  [[nodiscard]] Result<> for_each(const char* statement, Values values,
                                  const std::function<Result<>(const Rows&)>& visit);

  /// Between `begin_pipeline` and `end_pipeline` statements are only sent, and the database works
  /// on them meanwhile. The first error of any of them is that of `end_pipeline`.
  [[nodiscard]] Result<> begin_pipeline();
  [[nodiscard]] Result<> send(const char* statement, Values values);
  [[nodiscard]] Result<> end_pipeline();

  /// Whether the database gave a warning since the last call: so it does when it confirms a commit
  /// that its standby may not have.
  [[nodiscard]] bool warned();

 private:
  struct Close {
    void operator()(PGconn* connection) const { PQfinish(connection); }
  };

  Connection(PGconn* connection, Patience patience);

  [[nodiscard]] Result<> set_up();
  [[nodiscard]] Result<> flush();
  [[nodiscard]] Result<PGresult*> next_result();
  [[nodiscard]] Result<> wait(short events);
  [[nodiscard]] std::unexpected<Error> failure() const;

  std::unique_ptr<bool> warned_ = std::make_unique<bool>(false);  // libpq keeps its address
  std::unique_ptr<PGconn, Close> connection_;
  Patience patience_;
};

}  // namespace vcp::store
