// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "handlers.hpp"
#include "vcp/http/route.hpp"

/// Building blocks of the route table. `Api::routes` concatenates the groups declared below.
namespace vcp::rest {

using http::Method;
using http::Role;
using http::Roles;
using http::Route;

inline constexpr Roles kPublic{Role::none, Role::admin, Role::submitter, Role::reader,
                               Role::join, Role::node,  Role::fl_client};
inline constexpr Roles kAdmin{Role::admin};
inline constexpr Roles kReaders{Role::admin, Role::submitter, Role::reader};
inline constexpr Roles kSubmitters{Role::admin, Role::submitter};
/// The roles that may download content which nodes need to run tasks.
inline constexpr Roles kContent{Role::admin, Role::submitter, Role::reader, Role::node};

inline constexpr std::uint64_t kSmallBody = 1 << 20;

using MediaTypes = std::vector<std::string_view>;
inline const MediaTypes kJson{"application/json"};
/// Accepted for every body that is not JSON, because many clients cannot send any other type.
inline constexpr std::string_view kBytes = "application/octet-stream";

/// Binds a handler to the API's state, producing one of the three handler types of a route.
class Binder {
 public:
  explicit Binder(State& api) : api_(api) {}

  [[nodiscard]] http::Reply operator()(Handled (*handler)(State&, http::Request&)) const;
  [[nodiscard]] http::Call operator()(Async<Handled> (*handler)(State&, http::Request&)) const;
  [[nodiscard]] http::Stream operator()(Async<void> (*handler)(State&, http::Exchange&)) const;

 private:
  State& api_;
};

[[nodiscard]] std::vector<Route> page_routes();
[[nodiscard]] std::vector<Route> system_routes(const Binder& to);
[[nodiscard]] std::vector<Route> token_routes(const Binder& to);
[[nodiscard]] std::vector<Route> log_routes(const Binder& to);
[[nodiscard]] std::vector<Route> node_routes(const Binder& to);
[[nodiscard]] std::vector<Route> task_routes(const Binder& to, const Limits& limits);
[[nodiscard]] std::vector<Route> set_routes(const Binder& to);
[[nodiscard]] std::vector<Route> content_routes(const Binder& to, const Limits& limits);
[[nodiscard]] std::vector<Route> proof_routes(const Binder& to, const Limits& limits);
[[nodiscard]] std::vector<Route> fl_routes(const Binder& to, const Limits& limits);

}  // namespace vcp::rest
