// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/coordinator.hpp"
#include "state.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/message.hpp"

namespace vcp::rest {

/// Returns a response with a JSON body.
[[nodiscard]] http::Response json_response(std::string body, unsigned status = 200);

/// Returns a 204 response.
[[nodiscard]] http::Response no_content();

/// Returns the response to a creation request. Unless `location_prefix` is empty, it has a Location
/// header made of that prefix and the id of the new resource.
[[nodiscard]] http::Response created_response(server::Created created,
                                              std::string_view location_prefix);

/// Returns the error for a missing resource. Also used for resources that the caller may not see.
[[nodiscard]] std::unexpected<Error> not_found(std::string_view what);

/// Returns whether `principal` may see the resources of `owner`.
[[nodiscard]] bool can_see(const http::Principal& principal, std::string_view owner);

/// Returns the owner to filter lists by, or nothing for an administrator, who sees all owners.
[[nodiscard]] std::optional<std::string> visible_owner(const http::Principal& principal);

/// Returns the id of the request's token, or nothing if the server does not require one.
[[nodiscard]] std::optional<TokenId> token_of(const http::Principal& who);

/// Fails with `unauthenticated` if the request's token has expired or been revoked. Long-running
/// handlers must call this again whenever they send or receive data.
[[nodiscard]] Result<> check_token(State& api, const http::Principal& who);

/// Returns the request's Idempotency-Key, if any. Fails with `invalid` if it is malformed. `body`
/// is a digest that identifies the request body. `subject` is the client or node that the request
/// acts for, in case its token does not name one.
[[nodiscard]] Result<std::optional<server::IdempotencyKey>> idempotency_key_of(
    const http::Request& request, const Digest& body, std::string_view subject = {});
[[nodiscard]] Result<std::optional<server::IdempotencyKey>> idempotency_key_of(
    const http::Request& request);

/// The parsed query parameters of a request.
class Query {
 public:
  [[nodiscard]] static Result<Query> parse(const http::Request& request,
                                           std::initializer_list<std::string_view> known,
                                           std::string_view repeatable = {});

  /// Parses the query if it mentions `name`, and otherwise treats it as empty. This keeps a route
  /// compatible with earlier releases, in which it ignored all parameters.
  [[nodiscard]] static Result<Query> parse_if_named(const http::Request& request,
                                                    std::string_view name);

  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;

  /// Returns all values of a repeatable parameter.
  [[nodiscard]] std::vector<std::string_view> all(std::string_view name) const;

  /// Parses a parameter that is `true` or `false`. Returns false if it is absent.
  [[nodiscard]] Result<bool> flag(std::string_view name) const;

  /// Parses an integer from `least` to `greatest`. Returns `fallback` if the parameter is absent.
  [[nodiscard]] Result<std::uint64_t> integer(std::string_view name, std::uint64_t least,
                                              std::uint64_t greatest, std::uint64_t fallback) const;

  /// Parses `?wait=SECONDS`, which may have decimals and must not exceed `most`.
  [[nodiscard]] Result<Duration> wait(Duration most) const;

  [[nodiscard]] Result<std::optional<Time>> time(std::string_view name) const;

  /// Parses a parameter with `read`, which returns nothing for an unknown value.
  template <class Read>
  auto choice(std::string_view name, Read read) const -> Result<decltype(read(""))> {
    const auto text = find(name);
    if (!text) return decltype(read(""))();
    auto chosen = read(*text);
    if (!chosen) return fail_field("?" + std::string(name), "is not a valid value");
    return chosen;
  }

 private:
  std::vector<http::Request::QueryParam> params_;
};

inline constexpr std::string_view kLimitName = "limit";
inline constexpr std::string_view kCursorName = "cursor";

/// A page of a list ends once it reaches this size, even if it has fewer items than its limit.
inline constexpr std::size_t kPageBytes = 4 << 20;

/// The requested page of a list.
struct Page {
  std::size_t limit = 0;                   ///< the maximum number of items
  std::optional<std::string> cursor = {};  ///< the `next` value of the previous page
};
[[nodiscard]] Result<Page> page_of(const Query& query);

/// Returns one page of a list: `items`, `next_cursor`, and a Link header if more pages follow.
/// `next` is encoded as an opaque cursor, which `page_of` decodes.
[[nodiscard]] http::Response list_response(const http::Request& request, std::string items,
                                           const std::optional<std::string>& next);

}  // namespace vcp::rest
