// SPDX-License-Identifier: Apache-2.0
#include "database_error.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "vcp/base/cause.hpp"

namespace vcp::store {
namespace {

struct ErrorClass {
  std::string_view sqlstate;  ///< a full code, or a two-character class
  std::string_view advice;
};

// See https://www.postgresql.org/docs/15/errcodes-appendix.html. The first match wins.
constexpr std::array kErrorClasses = {
    ErrorClass{"53100", "free space on its disk"},
    ErrorClass{"53300", "raise its connection limit"},
    ErrorClass{"53", "it is short of resources"},
    ErrorClass{"25006", "it is read-only"},
    ErrorClass{"42501", "check the privileges of the role"},
    ErrorClass{"42P01", "check the role's search_path, or restore the table"},
    ErrorClass{"55P03", "another session holds a lock"},
    ErrorClass{"58", "check its disk"},
    ErrorClass{"XX", "see its log"},
};

/// Checks the message too, because quotas and file size limits have no dedicated SQLSTATE, and
/// libpq reports none for a failed connection.
bool is_out_of_space(std::string_view message, std::string_view sqlstate) {
  return sqlstate == "53100" || message.contains("could not extend file") ||
         message.contains("No space left on device");
}

std::string on_one_line(std::string_view message) {
  std::string line;
  for (const char c : message.substr(0, message.find_last_not_of("\n ") + 1)) {
    line += c == '\n' || c == '\t' ? ' ' : c;
  }
  return line;
}

}  // namespace

std::unexpected<Error> database_error(std::string_view message, std::string_view sqlstate) {
  std::string text = "the database: " + on_one_line(message);
  if (!sqlstate.empty()) {
    text += " (SQLSTATE " + std::string(sqlstate);
    const auto* const known = std::ranges::find_if(
        kErrorClasses, [&](const ErrorClass& each) { return sqlstate.starts_with(each.sqlstate); });
    if (known != kErrorClasses.end()) text += "; " + std::string(known->advice);
    text += ')';
  }
  return std::unexpected(
      Error{.code = is_out_of_space(message, sqlstate) ? Code::no_space : Code::unavailable,
            .message = std::move(text),
            .fields = {cause_entry(Cause::database, std::string(sqlstate))}});
}

bool is_database_error(const Error& error) { return cause_of(error) == Cause::database; }

Error for_clients(Error error) {
  constexpr std::string_view kBegin = "connection to server ";
  constexpr std::string_view kEnd = "failed: ";
  std::string& text = error.message;
  for (std::size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at)) {
    const std::size_t end = text.find(kEnd, at);
    if (end == std::string::npos) break;
    text.erase(at, end + kEnd.size() - at);
  }
  return error;
}

std::unexpected<Error> standby_did_not_confirm() {
  return database_error("its synchronous standby did not confirm a write");
}

std::unexpected<Error> leadership_lost() {
  return fail(Code::unavailable, "this coordinator does not lead any more");
}

}  // namespace vcp::store
