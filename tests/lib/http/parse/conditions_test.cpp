// SPDX-License-Identifier: Apache-2.0
// Tests preconditions on a resource that can be read, replaced, deleted and acted on.
#include <gtest/gtest.h>

#include "lib/http/fixture.hpp"

namespace vcp::http::testing {
namespace {

constexpr std::string_view kModified = "Sun, 06 Nov 1994 08:49:37 GMT";

/// The resource at /things/1, with a count of the operations on it.
class Thing {
 public:
  std::atomic<bool> exists = true;
  std::atomic<int> changes = 0;

  std::vector<Route> routes() {
    return {{.method = Method::get,
             .pattern = "/things/{id}",
             .roles = {Role::none},
             .etag = true,
             .handler = Reply([this](Request&) { return show(); })},
            change(Method::put, "/things/{id}", Reply([this](Request&) { return changed(); })),
            change(Method::del, "/things/{id}", Call([this](Request&) { return remove(); })),
            change(Method::post, "/things/{id}/turn",
                   Stream([this](Exchange& exchange) { return turn(exchange); }))};
  }

 private:
  static Route change(Method method, std::string_view pattern,
                      std::variant<Reply, Call, Stream> handler) {
    return {.method = method,
            .pattern = pattern,
            .roles = {Role::none},
            .body_limit = 1'000'000,
            .handler = std::move(handler)};
  }

  Response show() const {
    if (!exists) return problem(Error{.code = Code::not_found, .message = "gone"});
    return {.body = "thing",
            .headers = {{"ETag", "\"now\""}, {"Last-Modified", std::string(kModified)}}};
  }
  Response changed() {
    ++changes;
    return {.body = "changed"};
  }
  Async<Result<Response>> remove() { co_return exists ? changed() : show(); }
  Async<void> turn(Exchange& exchange) {
    Response response = changed();
    const Result<> sent = co_await exchange.respond(std::move(response));
    static_cast<void>(sent);
  }
};

std::string ask(std::string_view method, std::string_view path, std::string_view condition) {
  std::string text(method);
  text.append(" ").append(path).append(" HTTP/1.1\r\nHost: here\r\nContent-Length: 3\r\n");
  return text.append(condition).append("\r\n\r\nabc");
}

class Conditions : public ::testing::Test {
 protected:
  Thing thing_;
  TestServer server_{thing_.routes()};
  Client client_{server_.port()};
};

struct Case {
  const char* condition;
  unsigned read;    ///< the status of GET
  unsigned change;  ///< the status of every modifying request
};

constexpr Case kCases[] = {
    {"If-Match: \"now\"", 200, 200},
    {"If-Match: \"then\", \"now\"", 200, 200},
    {"If-Match: \"then\"\r\nIf-Match: \"now\"", 200, 200},
    {"If-Match: *", 200, 200},
    {"If-Match: \"then\"", 412, 412},
    {"If-Match: W/\"now\"", 412, 412},
    {"If-Match: now", 412, 412},
    {"If-None-Match: \"then\"", 200, 200},
    {"If-None-Match: \"now\"", 304, 412},
    {"If-None-Match: W/\"now\"", 304, 412},
    {"If-None-Match: *", 304, 412},
    {"If-Unmodified-Since: Sun, 06 Nov 1994 08:49:37 GMT", 200, 200},
    {"If-Unmodified-Since: Sun, 06 Nov 1994 08:49:36 GMT", 412, 412},
    {"If-Unmodified-Since: yesterday", 200, 200},
    {"If-Modified-Since: Sun, 06 Nov 1994 08:49:37 GMT", 304, 200},
    {"If-Modified-Since: Sun, 06 Nov 1994 08:49:36 GMT", 200, 200},
    // An entity tag takes precedence over a date.
    {"If-Match: \"now\"\r\nIf-Unmodified-Since: Sun, 06 Nov 1994 08:49:36 GMT", 200, 200},
    {"If-None-Match: \"then\"\r\nIf-Modified-Since: Sun, 06 Nov 1994 08:49:37 GMT", 200, 200},
};

TEST_F(Conditions, DecideWhetherAThingIsShown) {
  for (const Case& each : kCases) {
    EXPECT_EQ(client_.ask(ask("GET", "/things/1", each.condition)).status, each.read)
        << each.condition;
  }
}

TEST_F(Conditions, DecideWhetherAThingIsChanged) {
  for (const Case& each : kCases) {
    for (const auto& [method, path] :
         {std::pair("PUT", "/things/1"), std::pair("DELETE", "/things/1"),
          std::pair("POST", "/things/1/turn")}) {
      SCOPED_TRACE(std::string(method) + " " + each.condition);
      const int before = thing_.changes;
      EXPECT_EQ(client_.ask(ask(method, path, each.condition)).status, each.change);
      EXPECT_EQ(thing_.changes - before, each.change == 200 ? 1 : 0);
    }
  }
}

TEST_F(Conditions, OfWhatIsNotThere) {
  thing_.exists = false;
  EXPECT_EQ(client_.ask(ask("GET", "/things/1", "If-Match: *")).status, 404U);
  EXPECT_EQ(client_.ask(ask("DELETE", "/things/1", "If-Match: \"now\"")).status, 404U);
  EXPECT_EQ(client_.ask(ask("PUT", "/things/1", "If-Match: *")).status, 412U);
  EXPECT_EQ(thing_.changes, 0);
  EXPECT_EQ(client_.ask(ask("PUT", "/things/1", "If-None-Match: *")).status, 200U);
}

TEST_F(Conditions, AreLookedAtBeforeTheBodyIsSent) {
  client_.send(
      "PUT /things/1 HTTP/1.1\r\nHost: here\r\nContent-Length: 900000\r\nExpect: 100-continue\r\n"
      "If-Match: \"then\"\r\n\r\n");
  EXPECT_EQ(client_.read().status, 412U);
}

}  // namespace
}  // namespace vcp::http::testing
