// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "parameter.hpp"
#include "rest/openapi/schema.hpp"
#include "state.hpp"
#include "vcp/base/async.hpp"
#include "vcp/http/route.hpp"

/// An endpoint is declared once, in the file that has its handler. The route that serves it and the
/// OpenAPI operation that documents it both follow from that declaration.
namespace vcp::rest {

using http::Method;
using http::Role;
using http::Roles;
using Handled = Result<http::Response>;

inline constexpr Roles kPublic{Role::none, Role::admin, Role::submitter, Role::reader,
                               Role::join, Role::node,  Role::fl_client};
inline constexpr Roles kAdmin{Role::admin};
inline constexpr Roles kReaders{Role::admin, Role::submitter, Role::reader};
inline constexpr Roles kSubmitters{Role::admin, Role::submitter};
inline constexpr Roles kNodes{Role::admin, Role::node};
inline constexpr Roles kReadersAndNodes{Role::admin, Role::submitter, Role::reader, Role::node};

inline constexpr std::string_view kJson = "application/json";
inline constexpr std::string_view kJsonLines = "application/x-ndjson";
inline constexpr std::string_view kEventStream = "text/event-stream";
inline constexpr std::string_view kPlainText = "text/plain";
inline constexpr std::string_view kTar = "application/x-tar";
inline constexpr std::string_view kWasm = "application/wasm";
/// Accepted for every body that is not JSON, because many clients cannot send any other type.
inline constexpr std::string_view kBytes = "application/octet-stream";

/// The sections of the API reference, in order.
enum class Tag : std::uint8_t {
  tasks,
  sets,
  modules,
  blobs,
  proofs,
  training,
  webhooks,
  nodes,
  log,
  tokens,
  system
};

/// A Parameter of any type, as an endpoint lists it.
struct AnyParameter {
  template <class Type>
  AnyParameter(const Parameter<Type>& parameter)  // NOLINT(google-explicit-constructor)
      : name(parameter.name),
        help(parameter.help),
        schema([type = parameter.type] { return type.schema(); }),
        repeatable(requires { Type::kRepeatable; }) {}

  std::string_view name;
  std::string_view help;
  std::function<Schema()> schema;
  bool repeatable;
};

/// The request body that an endpoint accepts.
struct Body {
  static constexpr std::uint64_t kSmall = 1 << 20;

  [[nodiscard]] static Body json(std::string_view schema, std::uint64_t limit = kSmall);
  /// Accepts newline-delimited JSON. `schema` describes one line.
  [[nodiscard]] static Body json_lines(std::string_view schema, std::uint64_t limit);
  [[nodiscard]] static Body bytes(std::uint64_t limit, std::vector<std::string_view> types = {});
  /// Expects no body, but tolerates one, because some clients cannot send a POST without it.
  [[nodiscard]] static Body ignored();
  /// Like `ignored`, but the handler reads the body if it is JSON of this schema.
  [[nodiscard]] static Body optional_json(std::string_view schema);

  bool expected = false;
  std::uint64_t limit = 0;                         ///< in bytes
  std::vector<std::string_view> media_types = {};  ///< empty allows any
  std::string_view schema = {};
};

/// The response of an endpoint that succeeds.
struct Success {
  unsigned status = 200;
  std::string_view schema = {};
  std::string_view media_type = kJson;
  bool or_existing = false;  ///< the status is 200 instead if the resource already exists
  bool paged = false;        ///< a page of a list, with a Link header
  bool etag = false;         ///< the server derives an ETag from the body and honours If-None-Match
  bool ranges = false;       ///< stored content, which has its own ETag and is served in ranges
  bool direct = false;       ///< `Prefer: direct` may bring a node a ContentLocation instead
};

/// The function that serves an endpoint. Its arguments are one of the States, the request, and the
/// Query if the endpoint has query parameters. It has one of four forms:
///
///   Handled         (State&, http::Request&)   responds immediately, from memory
///   Async<Handled>  (State&, http::Request&)   responds after a wait
///   Async<Handled>  (State&, http::Exchange&)  reads the body as a stream
///   Async<Result<>> (State&, http::Exchange&)  sends the response itself
///
/// An error becomes a problem response, so the last form may fail only before it sends anything.
class Handler {
 public:
  using Bound = decltype(http::Route::handler);

  template <class Outcome, class Parts, class Input>
  Handler(Outcome (*handle)(Parts&, Input&))  // NOLINT(google-explicit-constructor)
      : bind_([handle](States& states, const QueryRules&) {
          auto& api = std::get<Parts>(states);
          return adapt<Outcome, Input>([handle, &api](Input& input) { return handle(api, input); });
        }) {}

  template <class Outcome, class Parts, class Input>
  Handler(Outcome (*handle)(Parts&, Input&, Query))  // NOLINT(google-explicit-constructor)
      : bind_([handle](States& states, const QueryRules& rules) {
          auto& api = std::get<Parts>(states);
          return adapt<Outcome, Input>([handle, &api, rules](Input& input) {
            return handle(api, input, Query(request_of(input), rules));
          });
        }),
        takes_query_(true) {}

  [[nodiscard]] bool takes_query() const { return takes_query_; }

  [[nodiscard]] Bound bind(States& states, const QueryRules& rules) const {
    return bind_(states, rules);
  }

 private:
  template <class Outcome, class Input, class Function>
  [[nodiscard]] static Bound adapt(Function function) {
    if constexpr (std::same_as<Input, http::Exchange>) {
      return http::Stream(
          [function](http::Exchange& exchange) { return finish(exchange, function(exchange)); });
    } else {
      return std::function<Outcome(http::Request&)>(std::move(function));
    }
  }

  static const http::Request& request_of(http::Request& request) { return request; }
  static const http::Request& request_of(http::Exchange& exchange) { return exchange.request(); }

  /// Runs the handler of an exchange, and sends the response or error that it returns.
  static Async<void> finish(http::Exchange& exchange, Async<Handled> handling);
  static Async<void> finish(http::Exchange& exchange, Async<Result<>> handling);

  std::function<Bound(States&, const QueryRules&)> bind_;
  bool takes_query_ = false;
};

/// One operation of the API. All strings must have static storage duration.
struct Endpoint {
  Method method;
  std::string_view path;  ///< "/api/v1/tasks/{id}"; a final "{path...}" matches the rest
  Roles roles;
  std::string_view summary;
  std::string_view detail = {};
  std::vector<AnyParameter> parameters = {};  ///< those in the path, then those in the query
  /// Whether a query is ignored unless it mentions one of the parameters. This keeps an endpoint
  /// compatible with the releases in which it had no query parameters.
  bool lenient_query = false;
  std::vector<std::string_view> ignored_parameters = {};  ///< accepted, but not documented
  Body body = {};
  Success success = {};
  /// The error statuses that do not follow from the other members, such as 409.
  std::vector<unsigned> errors = {};
  /// Whether the handler honours Idempotency-Key. Every POST that creates a resource does.
  bool idempotency_key = method == Method::post && (success.status == 201 || success.status == 202);
  bool long_poll = false;  ///< may wait for a long time, and is never logged as slow
  Handler handler;
  Tag tag = Tag::system;  ///< set by Endpoints::add

  [[nodiscard]] bool is_in_path(const AnyParameter& parameter) const;

  /// Returns the route that serves the endpoint. `states` must outlive it.
  [[nodiscard]] http::Route route(States& states) const;
};

/// The endpoints of the API in the order of its reference, and the schemas that they name.
class Endpoints {
 public:
  using NamedSchema = std::pair<std::string_view, Schema>;

  explicit Endpoints(const Limits& limits) : limits_(limits) {}

  [[nodiscard]] const Limits& limits() const { return limits_; }

  /// Selects the section for the endpoints that are added from now on.
  void use_tag(Tag tag) { tag_ = tag; }

  /// Adds an endpoint. The attribute keeps compilers from spending time on the long functions that
  /// call this, which run once.
  [[gnu::cold]] void add(Endpoint endpoint);

  /// Registers a schema, so that endpoints and other schemas can refer to it by name.
  [[gnu::cold]] void define(std::string_view name, Schema schema);

  [[nodiscard]] std::span<const Endpoint> all() const { return endpoints_; }
  [[nodiscard]] std::span<const NamedSchema> schemas() const { return schemas_; }

 private:
  Limits limits_;
  Tag tag_ = Tag::system;
  std::vector<Endpoint> endpoints_;
  std::vector<NamedSchema> schemas_;
};

}  // namespace vcp::rest
