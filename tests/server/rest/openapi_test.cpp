// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "api/all_endpoints.hpp"
#include "nodes/routes/results.hpp"
#include "rest/openapi/document.hpp"
#include "tasks/routes/submission.hpp"
#include "vcp/base/json.hpp"

namespace vcp::rest {
namespace {

using json::Kind;
using json::Value;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::UnorderedElementsAre;

// --- Set-up

const Endpoints& whole_api() {
  static const Endpoints endpoints = all_endpoints({});
  return endpoints;
}

/// A parsed document with what it was parsed from.
class ParsedJson {
 public:
  explicit ParsedJson(std::string text) : text_(std::move(text)), root_(document_.parse(text_)) {}

  [[nodiscard]] bool is_json() const { return root_.has_value(); }
  [[nodiscard]] Value root() const { return *root_; }

  /// The value at the end of a way through members; nothing if there is none.
  [[nodiscard]] std::optional<Value> at(std::initializer_list<std::string_view> members) const {
    std::optional<Value> value = root();
    for (const std::string_view member : members) {
      if (value) value = value->find(member);
    }
    return value;
  }

 private:
  std::string text_;
  json::Document document_;
  Result<Value> root_;
};

std::set<std::string> names_of(const std::optional<Value>& object) {
  std::set<std::string> names;
  if (!object) return names;
  for (const json::Item& item : *object) names.emplace(item.name);
  return names;
}

std::vector<std::string> texts_of(const std::optional<Value>& array, std::string_view member) {
  std::vector<std::string> texts;
  if (!array) return texts;
  for (const json::Item& item : *array) {
    const auto text = item.value.find(member);
    if (text) texts.push_back(text->as_string().value_or(""));
  }
  return texts;
}

void collect_references(Value value, std::vector<std::string>& references) {
  for (const json::Item& item : value) {
    if (item.name == "$ref" && item.value.is(Kind::string)) {
      references.push_back(*item.value.as_string());
    } else if (item.value.is(Kind::object) || item.value.is(Kind::array)) {
      collect_references(item.value, references);
    }
  }
}

/// Whether "#/components/schemas/Task" and the like lead somewhere.
bool resolves(Value root, std::string_view reference) {
  if (!reference.starts_with("#/")) return false;
  reference.remove_prefix(2);
  std::optional<Value> value = root;
  while (value && !reference.empty()) {
    const std::string_view token = reference.substr(0, reference.find('/'));
    value = value->find(token);
    reference.remove_prefix(std::min(reference.size(), token.size() + 1));
  }
  return value.has_value();
}

std::set<std::string_view> schema_names() {
  std::set<std::string_view> names;
  for (const auto& [name, schema] : whole_api().schemas()) names.insert(name);
  return names;
}

std::string_view name_of(Method method) {
  switch (method) {
    case Method::get:
      return "get";
    case Method::post:
      return "post";
    case Method::put:
      return "put";
    default:
      return "delete";
  }
}

Handled do_nothing(State&, http::Request&) { return {}; }

/// Returns an endpoint to try one property of.
Endpoint plain_endpoint() {
  return {.method = Method::get,
          .path = "/things",
          .roles = {Role::admin},
          .summary = "Things",
          .handler = do_nothing};
}

ParsedJson render_one(const Endpoint& endpoint) {
  Endpoints endpoints({});
  endpoints.add(endpoint);
  return ParsedJson(render_openapi(endpoints));
}

ParsedJson schema_named(std::string_view name) {
  const auto all = whole_api().schemas();
  return ParsedJson(
      std::ranges::find(all, name, &Endpoints::NamedSchema::first)->second.json().dump());
}

/// `{"a":null,"b":null}` for the members of an object schema.
std::string all_null(std::string_view name) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object();
  for (const std::string& member : names_of(schema_named(name).at({"properties"}))) {
    writer.member(member, nullptr);
  }
  writer.end_object();
  return body;
}

/// Where a parser says something that begins with these words.
template <class T>
std::set<std::string> complaints(const Result<T>& parsed, std::string_view words) {
  std::set<std::string> pointers;
  if (parsed) return pointers;
  for (const FieldError& error : parsed.error().fields) {
    if (error.detail.starts_with(words)) pointers.insert(error.pointer);
  }
  return pointers;
}

template <class T>
std::set<std::string> unknown_members(const Result<T>& parsed) {
  return complaints(parsed, "unknown member");
}

template <class T>
std::set<std::string> missing_members(const Result<T>& parsed) {
  return complaints(parsed, "missing");
}

Result<Submission> parse_submission_text(const std::string& text) {
  json::Document document;
  const auto body = document.parse(text);
  return parse_submission(*body);
}

// --- Schemas

TEST(Schemas, EachIsAnObjectOfJson) {
  for (const auto& [name, schema] : whole_api().schemas()) {
    const ParsedJson parsed{schema.json().dump()};
    ASSERT_TRUE(parsed.is_json()) << name;
    EXPECT_TRUE(parsed.root().is(Kind::object)) << name;
  }
}

TEST(Schemas, WholeBoundsAreIntegers) {
  EXPECT_EQ(Schema::integer().at_least(1e15).at_most(0x1p53).json().dump(),
            R"({"type":"integer","minimum":1000000000000000,"maximum":9007199254740992})");
  EXPECT_EQ(Schema::number().at_most(0.5).json().dump(), R"({"type":"number","maximum":0.5})");
}

TEST(Schemas, NamesAreUnique) { EXPECT_EQ(schema_names().size(), whole_api().schemas().size()); }

TEST(Schemas, RequiredMembersAreDescribed) {
  for (const auto& [name, schema] : whole_api().schemas()) {
    const ParsedJson parsed{schema.json().dump()};
    const auto required = parsed.at({"required"});
    if (!required || !parsed.at({"properties"})) continue;
    for (const json::Item& item : *required) {
      EXPECT_TRUE(parsed.at({"properties", *item.value.as_string()}))
          << name << " " << item.value.source();
    }
  }
}

TEST(Schemas, SubmissionParserKnowsEveryMember) {
  EXPECT_THAT(unknown_members(parse_submission_text(all_null("TaskSubmission"))), IsEmpty());
}

TEST(Schemas, SubmissionParserKnowsEveryRequirement) {
  const auto parsed = parse_submission_text("{\"requirements\":" + all_null("Requirements") + "}");
  EXPECT_THAT(unknown_members(parsed), IsEmpty());
}

TEST(Schemas, SubmissionParserKnowsEveryLimit) {
  const auto parsed = parse_submission_text("{\"limits\":" + all_null("TaskLimits") + "}");
  EXPECT_THAT(unknown_members(parsed), IsEmpty());
}

TEST(Schemas, SubmissionRequiresWhatItsParserMisses) {
  const ParsedJson schema = schema_named("TaskSubmission");
  EXPECT_FALSE(schema.at({"required"}));
  EXPECT_THAT(missing_members(parse_submission_text("{}")), UnorderedElementsAre("/module_id"));
}

TEST(Schemas, RequirementsRequireWhatTheirParserMisses) {
  const ParsedJson schema = schema_named("Requirements");
  EXPECT_FALSE(schema.at({"required"}));
  EXPECT_TRUE(parse_submission_text(R"({"wasm_module":"","requirements":{}})"));
}

TEST(Schemas, ReportParserKnowsEveryMember) {
  const std::string text = all_null("TaskResultReport");
  json::Document document;
  const auto body = document.parse(text);
  EXPECT_THAT(unknown_members(parse_report(*body, {})), IsEmpty());
}

// --- The endpoints

TEST(AllEndpoints, HasNoMethodAndPatternTwice) {
  std::set<std::pair<Method, std::string_view>> seen;
  for (const Endpoint& endpoint : whole_api().all()) {
    EXPECT_TRUE(seen.emplace(endpoint.method, endpoint.path).second) << endpoint.path;
  }
}

TEST(AllEndpoints, SaysOfEveryEndpointWhatItIs) {
  for (const Endpoint& endpoint : whole_api().all())
    EXPECT_NE(endpoint.summary, "") << endpoint.path;
}

TEST(AllEndpoints, NamesSchemasThatExist) {
  const auto names = schema_names();
  for (const Endpoint& endpoint : whole_api().all()) {
    for (const std::string_view name : {endpoint.body.schema, endpoint.success.schema}) {
      EXPECT_TRUE(name.empty() || names.contains(name)) << endpoint.path << " " << name;
    }
  }
}

TEST(AllEndpoints, EveryJsonBodyHasASchema) {
  for (const Endpoint& endpoint : whole_api().all()) {
    const bool takes_json = std::ranges::find(endpoint.body.media_types, "application/json") !=
                            endpoint.body.media_types.end();
    EXPECT_TRUE(!takes_json || !endpoint.body.schema.empty()) << endpoint.path;
  }
}

// --- The document of the whole API

TEST(OpenApi, HasEveryRouteAsAnOperation) {
  const ParsedJson document(render_openapi(whole_api()));
  ASSERT_TRUE(document.is_json());
  std::size_t operations = 0;
  const Value paths = document.at({"paths"}).value();
  for (const json::Item& path : paths) operations += path.value.size();
  const auto endpoints = whole_api().all();
  EXPECT_EQ(operations, endpoints.size());
  for (const Endpoint& endpoint : endpoints) {
    std::string path(endpoint.path);
    if (const std::size_t rest = path.find("...}"); rest != path.npos) path.erase(rest, 3);
    EXPECT_TRUE(document.at({"paths", path, name_of(endpoint.method)})) << endpoint.path;
  }
}

TEST(OpenApi, EveryReferenceResolves) {
  const ParsedJson document(render_openapi(whole_api()));
  std::vector<std::string> references;
  collect_references(document.root(), references);
  EXPECT_THAT(references, Not(IsEmpty()));
  for (const std::string& reference : references) {
    EXPECT_TRUE(resolves(document.root(), reference)) << reference;
  }
}

TEST(OpenApi, OperationIdsAreUnique) {
  const ParsedJson document(render_openapi(whole_api()));
  std::set<std::string> ids;
  const Value paths = document.at({"paths"}).value();
  for (const json::Item& path : paths) {
    for (const json::Item& operation : path.value) {
      const std::string id = *operation.value.find("operationId")->as_string();
      EXPECT_TRUE(ids.insert(id).second) << id;
    }
  }
}

TEST(OpenApi, EveryTagIsDescribed) {
  const ParsedJson document(render_openapi(whole_api()));
  const auto described = texts_of(document.at({"tags"}), "name");
  const Value paths = document.at({"paths"}).value();
  for (const json::Item& path : paths) {
    for (const json::Item& operation : path.value) {
      const Value tags = operation.value.find("tags").value();
      ASSERT_EQ(tags.size(), 1) << path.name;
      EXPECT_THAT(described, Contains(*(*tags.begin()).value.as_string())) << path.name;
    }
  }
}

TEST(OpenApi, EveryParameterIsDescribed) {
  const ParsedJson document(render_openapi(whole_api()));
  const Value paths = document.at({"paths"}).value();
  for (const json::Item& path : paths) {
    for (const json::Item& operation : path.value) {
      const Value parameters = operation.value.find("parameters").value();
      for (const json::Item& parameter : parameters) {
        EXPECT_NE(parameter.value.find("description")->as_string(), "")
            << path.name << " " << parameter.value.source();
      }
    }
  }
}

// --- What generators need

/// Returns the pointers of the objects in the document of which `is_wanted` holds.
std::vector<std::string> objects_where(bool (*is_wanted)(const nlohmann::json&)) {
  const auto document = nlohmann::json::parse(render_openapi(whole_api()));
  std::vector<std::string> found;
  std::vector<nlohmann::json::json_pointer> open(1);
  while (!open.empty()) {
    const auto pointer = open.back();
    open.pop_back();
    const nlohmann::json& value = document.at(pointer);
    if (value.is_object() && is_wanted(value)) found.push_back(pointer.to_string());
    for (const auto& item : value.items()) {
      if (item.value().is_structured()) open.push_back(pointer / item.key());
    }
  }
  return found;
}

TEST(OpenApi, NoSchemaHasADefaultThatAClientWouldSend) {
  EXPECT_THAT(objects_where([](const nlohmann::json& object) {
                return object.contains("type") && object.contains("default");
              }),
              IsEmpty());
}

TEST(OpenApi, NoObjectSeemsToBeAlwaysEmpty) {
  EXPECT_THAT(objects_where([](const nlohmann::json& object) {
                return object.contains("type") && object.at("type") == "object" &&
                       !object.contains("properties") && !object.contains("additionalProperties");
              }),
              IsEmpty());
}

// --- The operation of one endpoint

TEST(Operation, StatesTheDefaultOfAParameterInItsDescription) {
  Endpoint endpoint = plain_endpoint();
  endpoint.path = "/things/{size}";
  endpoint.parameters = {Parameter{"size", param::Integer{.fallback = 7}, "The size."}};
  const ParsedJson document = render_one(endpoint);
  EXPECT_THAT(texts_of(document.at({"paths", endpoint.path, "get", "parameters"}), "description"),
              UnorderedElementsAre("The size. Default: 7."));
}

TEST(Operation, OfAPublicRouteNeedsNoToken) {
  Endpoint endpoint = plain_endpoint();
  endpoint.roles = {Role::none, Role::admin};
  const ParsedJson document = render_one(endpoint);
  EXPECT_EQ(document.at({"paths", "/things", "get", "security"})->size(), 0);
  EXPECT_FALSE(document.at({"paths", "/things", "get", "responses", "401"}));
}

TEST(Operation, ListsEachRoleThatMayCallIt) {
  Endpoint endpoint = plain_endpoint();
  endpoint.roles = {Role::admin, Role::node};
  const ParsedJson document = render_one(endpoint);
  EXPECT_EQ(document.at({"paths", "/things", "get", "security"})->source(),
            R"([{"bearer":["admin"]},{"bearer":["node"]}])");
}

TEST(Operation, ThatCreatesTakesAnIdempotencyKey) {
  const Endpoint endpoint{.method = Method::post,
                          .path = "/things",
                          .roles = kAdmin,
                          .summary = "Create a thing",
                          .success = {.status = 201},
                          .handler = do_nothing};
  const ParsedJson document = render_one(endpoint);
  EXPECT_THAT(texts_of(document.at({"paths", "/things", "post", "parameters"}), "name"),
              Contains("Idempotency-Key"));
}

TEST(Operation, ThatOnlyReadsTakesNoIdempotencyKey) {
  const ParsedJson document = render_one(plain_endpoint());
  EXPECT_EQ(document.at({"paths", "/things", "get", "parameters"})->size(), 0);
}

TEST(Operation, WithAnETagMayAnswerThatNothingHasChanged) {
  Endpoint endpoint = plain_endpoint();
  endpoint.success.etag = true;
  const ParsedJson document = render_one(endpoint);
  EXPECT_THAT(texts_of(document.at({"paths", "/things", "get", "parameters"}), "name"),
              Contains("If-None-Match"));
  EXPECT_TRUE(document.at({"paths", "/things", "get", "responses", "304"}));
}

TEST(Operation, ThatStreamsContentServesRanges) {
  Endpoint endpoint = plain_endpoint();
  endpoint.success = {.media_type = kBytes, .ranges = true};
  const ParsedJson document = render_one(endpoint);
  const auto responses = names_of(document.at({"paths", "/things", "get", "responses"}));
  EXPECT_THAT(responses, testing::IsSupersetOf({"200", "206", "304", "416"}));
  EXPECT_TRUE(document.at(
      {"paths", "/things", "get", "responses", "200", "content", "application/octet-stream"}));
}

TEST(Operation, WithPathParameterMayFindNothing) {
  Endpoint endpoint = plain_endpoint();
  endpoint.path = "/api/v1/tasks/{id}/output";
  endpoint.parameters = {Parameter{"id", param::String{}, "The id."}};
  const ParsedJson document = render_one(endpoint);
  const auto operation = document.at({"paths", endpoint.path, "get"});
  EXPECT_EQ(operation->find("operationId")->as_string(), "get_tasks_id_output");
  EXPECT_THAT(texts_of(operation->find("parameters"), "in"), UnorderedElementsAre("path"));
  EXPECT_TRUE(operation->find("responses")->find("404"));
}

TEST(Operation, ThatIgnoresItsBodyDocumentsNone) {
  Endpoint endpoint = plain_endpoint();
  endpoint.method = Method::post;
  endpoint.body = Body::ignored();
  const ParsedJson document = render_one(endpoint);
  EXPECT_FALSE(document.at({"paths", "/things", "post", "requestBody"}));
}

TEST(Operation, OfLinesDescribesOneLine) {
  Endpoint endpoint = plain_endpoint();
  endpoint.method = Method::post;
  endpoint.body = Body::json_lines("TaskSubmission", 1024);
  const ParsedJson document = render_one(endpoint);
  const auto schema = document.at(
      {"paths", "/things", "post", "requestBody", "content", "application/x-ndjson", "schema"});
  EXPECT_THAT(std::string(schema->source()), HasSubstr("One such object per line."));
  EXPECT_THAT(std::string(schema->source()), HasSubstr("#/components/schemas/TaskSubmission"));
}

TEST(Operation, MayReturnTheErrorsThatItDeclares) {
  Endpoint endpoint = plain_endpoint();
  endpoint.errors = {409};
  EXPECT_TRUE(render_one(endpoint).at({"paths", "/things", "get", "responses", "409"}));
}

TEST(Operation, GainsNoStatusFromItsWording) {
  Endpoint endpoint = plain_endpoint();
  endpoint.summary = "One of 409 things";
  EXPECT_FALSE(render_one(endpoint).at({"paths", "/things", "get", "responses", "409"}));
}

}  // namespace
}  // namespace vcp::rest
