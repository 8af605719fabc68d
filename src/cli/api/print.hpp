// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/exit.hpp"
#include "base/output/columns.hpp"
#include "session.hpp"

/// Prints the server's responses to standard output.
namespace vcp::cli {

/// The options that all list commands share.
struct ListArguments {
  static constexpr std::size_t kMaxLimit = 1'000'000;

  std::size_t limit = 100;
  bool json = false;
};

/// Writes text to standard output without buffering. Fails if the write does, so that partial
/// output is not mistaken for the whole.
[[nodiscard]] Result<Exit> print(std::string_view text);

/// Downloads `target` to a file, or to standard output if `path` is empty.
[[nodiscard]] Result<Exit> save(Session& session, std::string target, const std::string& path);

/// Returns a query such as "?status=failed&name=fit" with the filters whose value is not empty.
[[nodiscard]] std::string query_of(const std::vector<std::pair<std::string, std::string>>& filters);

/// Prints the list at `target` as a table, or as JSON with `--json`. Warns if `--limit` cuts it.
[[nodiscard]] Result<Exit> print_list(Session& session, const std::string& target,
                                      const ListArguments& arguments, Columns columns);

/// Prints a whole list of JSON items in the same way.
[[nodiscard]] Result<Exit> print_items(std::vector<std::string> items,
                                       const ListArguments& arguments, Columns columns);

/// Prints a response as a table of its members, or unchanged if `as_json` is set.
/// The table omits the member `left_out`, by default the output, which is long and in base64.
[[nodiscard]] Result<Exit> print_object(const Result<std::string>& response, bool as_json,
                                        std::string_view left_out = "output");

/// Prints one member of a response, or the whole response if `as_json` is set.
[[nodiscard]] Result<Exit> print_member(const Result<std::string>& response,
                                        std::string_view member, bool as_json);

/// Converts a result to a command's outcome without printing anything.
[[nodiscard]] Result<Exit> to_exit(Result<> done);

}  // namespace vcp::cli
