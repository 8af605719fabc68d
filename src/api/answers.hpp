// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "state.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/coordinator.hpp"
#include "vcp/http/message.hpp"

namespace vcp::api {

/// A JSON answer.
[[nodiscard]] http::Response json_response(std::string body, unsigned status = 200);

/// 204.
[[nodiscard]] http::Response no_content();

/// The answer to a creation, with Location if it made something under `location_prefix`.
[[nodiscard]] http::Response created_response(coordinator::Created created,
                                              std::string_view location_prefix);

/// What an owner may not see is not there.
[[nodiscard]] std::unexpected<Error> not_found(std::string_view what);

/// Whether someone with this role and owner sees what belongs to `owner`.
[[nodiscard]] bool sees(const http::Principal& principal, std::string_view owner);

/// The owner to filter by: none for an administrator, who sees all.
[[nodiscard]] std::optional<std::string> visible_owner(const http::Principal& principal);

/// The token that a request came with; none where the server asks for none.
[[nodiscard]] std::optional<TokenId> token_of(const http::Principal& who);

/// `unauthenticated` if the token that a request came with was revoked or has expired since. To be
/// asked again by all that goes on for long, whenever it gives or takes something.
[[nodiscard]] Result<> still_serves(State& api, const http::Principal& who);

/// The command, unless the token does not serve any more when its turn comes.
template <class T>
[[nodiscard]] coordinator::Coordinator::Command<T> while_serving(
    const http::Principal& who, coordinator::Coordinator::Command<T> command) {
  return [token = token_of(who), command = std::move(command)](
             coordinator::Coordinator::Writer& writer) mutable -> Result<T> {
    if (token) {
      const Result<> serves = writer.check_token(*token);
      if (!serves) return std::unexpected(serves.error());
    }
    return command(writer);
  };
}

/// The Idempotency-Key of the request, if it has one; `invalid` if it is ill-formed. `body` is the
/// digest of what stands for the body. `subject` is the client or node that the request speaks for,
/// where its token does not say.
[[nodiscard]] Result<std::optional<coordinator::Once>> once_of(const http::Request& request,
                                                               const Digest& body,
                                                               std::string_view subject = {});
[[nodiscard]] Result<std::optional<coordinator::Once>> once_of(const http::Request& request);

/// The query of a request, by name.
class Query {
 public:
  [[nodiscard]] static Result<Query> parse(const http::Request& request,
                                           std::initializer_list<std::string_view> known,
                                           std::string_view repeatable = {});

  /// For a route that had no parameters in an earlier release, and so ignored them all: a query
  /// that does not mention `name` counts as empty.
  [[nodiscard]] static Result<Query> parse_if_named(const http::Request& request,
                                                    std::string_view name);

  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;

  /// All values of a repeatable parameter.
  [[nodiscard]] std::vector<std::string_view> all(std::string_view name) const;

  /// `true` or `false`; false if it is not given.
  [[nodiscard]] Result<bool> flag(std::string_view name) const;

  /// An integer in a range; `otherwise` if it is not there.
  [[nodiscard]] Result<std::uint64_t> integer(std::string_view name, std::uint64_t least,
                                              std::uint64_t greatest,
                                              std::uint64_t otherwise) const;

  /// `?wait=SECONDS`, decimals allowed, at most `most`.
  [[nodiscard]] Result<Duration> wait(Duration most) const;

  [[nodiscard]] Result<std::optional<Time>> time(std::string_view name) const;

  /// One of a set of names.
  template <class Read>
  auto choice(std::string_view name, Read read) const -> Result<decltype(read(""))> {
    const auto text = find(name);
    if (!text) return decltype(read(""))();
    auto chosen = read(*text);
    if (!chosen) return fail_field("?" + std::string(name), "there is no such value");
    return chosen;
  }

 private:
  std::vector<http::Request::QueryParam> params_;
};

inline constexpr std::string_view kLimitName = "limit";
inline constexpr std::string_view kCursorName = "cursor";

/// A page of a list ends once it has so many bytes, whatever its limit is.
inline constexpr std::size_t kPageBytes = 4 << 20;

/// Which page of a list is asked for.
struct Page {
  std::size_t limit = 0;                   ///< so many items at most
  std::optional<std::string> cursor = {};  ///< what `list_response` said of the page before
};
[[nodiscard]] Result<Page> page_of(const Query& query);

/// A list's answer: items, next_cursor, and the Link header if there is more. `next` is made
/// opaque; `page_of` gives it back.
[[nodiscard]] http::Response list_response(const http::Request& request, std::string items,
                                           const std::optional<std::string>& next);

}  // namespace vcp::api
