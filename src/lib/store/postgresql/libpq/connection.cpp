// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <system_error>
#include <utility>
#include <vector>

#include "postgresql/database_error.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

constexpr int kPollIntervalMs = 50;
constexpr int kBinary = 1;

/// Older servers cannot create the tables. Version 14 is not supported, but meshes may run on it.
constexpr int kOldestUsableVersion = 14;

// Sets every parameter that this code relies on, overriding the server, the database, the role, the
// URL and PGOPTIONS. Parameters that the server's version does not support are skipped.
constexpr const char* kSetParameters =
    "select set_config(name, value, false) from (values"
    // A commit must return only once it is on the disks of the primary and its synchronous standby,
    // or else raise a warning.
    " ('synchronous_commit', case current_setting('synchronous_commit')"
    "  when 'remote_apply' then 'remote_apply' else 'on' end),"
    " ('client_min_messages', 'warning'),"
    // A statement that waited for another transaction must see that transaction's changes.
    " ('default_transaction_isolation', 'read committed'),"
    " ('default_transaction_deferrable', 'off'),"
    // Large transfers take as long as the network needs. The client has an inactivity timeout.
    " ('transaction_timeout', '0'), ('idle_session_timeout', '0'), ('exit_on_error', 'off'),"
    // This is shorter than the client's timeout, so that the error names the real cause.
    " ('lock_timeout', '3s'),"
    // A frozen or dead coordinator must not keep its locks and connections.
    " ('idle_in_transaction_session_timeout', '10s'),"
    " ('client_connection_check_interval',"
    "  case when version() like '%linux%' then '2s' else '0' end),"
    " ('tcp_keepalives_idle', '10'), ('tcp_keepalives_interval', '5'),"
    " ('tcp_keepalives_count', '3'), ('tcp_user_timeout', '10000'),"
    // Compiling a statement would take longer than running it.
    " ('jit', 'off')"
    ") as wanted (name, value) where current_setting(name, true) is not null";

/// Converts a failed result to an error. Omits the detail field, which may quote row data.
std::unexpected<Error> error_of(const PGresult* result) {
  const char* const message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  const char* const sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  return database_error(message != nullptr ? message : PQresultErrorMessage(result),
                        sqlstate != nullptr ? sqlstate : "");
}

void note_warning(void* warned, const PGresult* notice) {
  const char* const severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
  if (severity != nullptr && std::strcmp(severity, "WARNING") == 0)
    *static_cast<bool*>(warned) = true;
}

/// Statement parameters in the form that libpq expects.
struct Parameters {
  Parameters(Connection::Values values) {
    for (const Connection::Value& value : values) {
      data.push_back(value.bytes().data());
      sizes.push_back(static_cast<int>(value.bytes().size()));
    }
    formats.assign(values.size(), kBinary);
  }

  std::vector<const char*> data;
  std::vector<int> sizes;
  std::vector<int> formats;
};

}  // namespace

Connection::Value::Value(std::uint64_t number) : is_number_(true) {
  std::string bytes;
  append_u64(bytes, number);
  std::ranges::copy(bytes, number_.begin());
}

std::string_view Connection::Value::bytes() const {
  if (is_number_) return {number_.data(), number_.size()};
  return text_.empty() ? std::string_view("") : text_;  // a null pointer would mean SQL NULL
}

std::uint64_t Connection::Rows::number(int row, int column) const {
  return read_u64(bytes(row, column));
}

std::string_view Connection::Rows::bytes(int row, int column) const {
  return {PQgetvalue(result_.get(), row, column),
          static_cast<std::size_t>(PQgetlength(result_.get(), row, column))};
}

Connection::Connection(LibpqConnection connection, WaitPolicy wait_policy)
    : connection_(std::move(connection)), wait_policy_(std::move(wait_policy)) {}

Result<Connection> Connection::open(const std::string& url, WaitPolicy wait_policy) {
  Endpoint last;
  return open(url, std::move(wait_policy), last);
}

Result<Connection> Connection::open(const std::string& url, WaitPolicy wait_policy,
                                    Endpoint& last) {
  VCP_TRY_ASSIGN(const DatabaseUrl parsed, DatabaseUrl::parse(url));
  VCP_TRY_ASSIGN(LibpqConnection connected, connect_to_primary(parsed, last, wait_policy));
  Connection made(std::move(connected), std::move(wait_policy));
  VCP_TRY(made.set_up());
  return made;
}

Result<> Connection::set_up() {
  const int version = PQserverVersion(connection_.get()) / 10'000;  // 0 if the server did not say
  if (version != 0 && version < kOldestUsableVersion) {
    return fail(Code::invalid, "the database is PostgreSQL " + std::to_string(version) +
                                   ", which is too old: vcpd needs version 15 or newer");
  }
  PQsetNoticeReceiver(connection_.get(), note_warning, warned_.get());
  if (PQsetnonblocking(connection_.get(), 1) != 0) return failure();
  // Send this first and separately, because a short timeout could cancel the longer statement.
  const Result<> unlimited = execute("set statement_timeout = 0");
  return unlimited ? execute(kSetParameters) : unlimited;
}

Result<Connection::Rows> Connection::run(const char* statement, Values values) {
  VCP_TRY(send(statement, values));
  VCP_TRY_ASSIGN(PGresult* const result, next_result());
  Rows rows(result);
  VCP_TRY(next_result());
  return rows;
}

Result<> Connection::execute(const char* statement, Values values) {
  VCP_TRY(run(statement, values));
  return {};
}

Result<> Connection::commit(const char* statement, Values values) {
  VCP_TRY(execute(statement, values));
  if (warned()) return standby_did_not_confirm();
  return {};
}

Result<> Connection::for_each(const char* statement, Values values,
                              const std::function<Result<>(const Rows&)>& visit) {
  VCP_TRY(send(statement, values));
  if (PQsetSingleRowMode(connection_.get()) != 1) return failure();
  while (true) {
    // A steady stream of rows never triggers a wait, so check for a stop request here too.
    if (!wait_policy_({})) return database_error("the query was abandoned");
    VCP_TRY_ASSIGN(PGresult* const result, next_result());
    if (result == nullptr) return {};
    const Rows row(result);
    if (row.count() == 0) continue;  // an empty result follows the last row
    VCP_TRY(visit(row));
  }
}

Result<> Connection::send(const char* statement, Values values) {
  *warned_ = false;
  const Parameters parameters(values);
  const int sent = PQsendQueryParams(connection_.get(), statement, static_cast<int>(values.size()),
                                     nullptr, parameters.data.data(), parameters.sizes.data(),
                                     parameters.formats.data(), kBinary);
  if (sent != 1) return failure();
  return flush();
}

/// Sends libpq's buffered output, so that the buffer never holds more than one statement.
Result<> Connection::flush() {
  while (true) {
    const int left = PQflush(connection_.get());
    if (left == 0) return {};
    if (left < 0) return failure();
    VCP_TRY(wait(POLLIN | POLLOUT));
    // The database may be blocked until its output is read.
    if (PQconsumeInput(connection_.get()) != 1) return failure();
  }
}

/// Waits for the next result. Returns null after a statement's last result.
Result<PGresult*> Connection::next_result() {
  while (PQisBusy(connection_.get()) == 1) {
    VCP_TRY(wait(POLLIN));
    if (PQconsumeInput(connection_.get()) != 1) return failure();
  }
  PGresult* const result = PQgetResult(connection_.get());
  const ExecStatusType status = result == nullptr ? PGRES_TUPLES_OK : PQresultStatus(result);
  if (status == PGRES_FATAL_ERROR || status == PGRES_BAD_RESPONSE) {
    const auto error = error_of(result);
    PQclear(result);
    return error;
  }
  return result;
}

Result<> Connection::wait(short events) {
  pollfd socket{.fd = PQsocket(connection_.get()), .events = events, .revents = 0};
  const auto since = std::chrono::steady_clock::now();
  while (true) {
    const int ready = ::poll(&socket, 1, kPollIntervalMs);
    if (ready > 0) return {};
    if (ready < 0 && errno != EINTR) return database_error(std::generic_category().message(errno));
    if (!wait_policy_(std::chrono::steady_clock::now() - since))
      return database_error("no answer in time");
  }
}

std::unexpected<Error> Connection::failure() const {
  return database_error(PQerrorMessage(connection_.get()));
}

}  // namespace vcp::store
