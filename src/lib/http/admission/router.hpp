// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/http/route.hpp"

namespace vcp::http {

inline constexpr std::string_view kNoSuchPath = "there is no such path";

/// The routes that share a pattern.
struct Endpoint {
  std::string_view pattern;
  std::vector<std::string_view> param_names;
  std::array<const Route*, 6> by_method{};  ///< indexed by Method; HEAD uses the GET route
  std::string allow;                        ///< the Allow field's value
  bool for_browsers = false;

  [[nodiscard]] const Route* route(Method method) const;
};

/// Maps paths to endpoints. A literal segment takes precedence over a parameter, which matches one
/// non-empty segment. Segments are compared as sent, and "." and ".." have no special meaning.
class Router {
 public:
  /// The maximum number of parameters in a pattern.
  static constexpr std::size_t kMaxParams = 8;

  /// Creates a router. Fails with `internal` if a route is invalid or conflicts with another.
  [[nodiscard]] static Result<Router> make(std::vector<Route> routes);

  using Params = std::vector<std::pair<std::string_view, std::string>>;

  /// Finds the endpoint for `path` and sets `params`, reusing its memory. Fails with `not_found`,
  /// or with `malformed` if a parameter is not percent-encoded UTF-8.
  [[nodiscard]] Result<const Endpoint*> find(std::string_view path, Params& params) const;

 private:
  struct Node {
    std::vector<std::pair<std::string_view, std::unique_ptr<Node>>> literals;
    std::unique_ptr<Node> param;
    std::unique_ptr<Endpoint> rest;  ///< matches the rest of the path
    std::unique_ptr<Endpoint> endpoint;
  };
  struct Values {
    std::array<std::string_view, kMaxParams> text;
    std::size_t count = 0;
  };

  Router() = default;
  Result<> add(const Route& route);
  [[nodiscard]] static const Endpoint* walk(const Node& node, std::string_view rest,
                                            Values& values);

  std::vector<Route> routes_;
  std::unique_ptr<Node> root_ = std::make_unique<Node>();
  std::unordered_map<std::string_view, const Endpoint*> fixed_;  ///< patterns without parameters
};

}  // namespace vcp::http
