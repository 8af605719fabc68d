// SPDX-License-Identifier: Apache-2.0
#include "openai.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "api/modules.hpp"
#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "inputs.hpp"
#include "item_set.hpp"
#include "sets/items.hpp"
#include "sets/job_repair.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vectors.hpp"

namespace vcp::cli {

namespace {

/// One line of the file, and what has been computed for it.
struct ApiRequest {
  std::size_t line = 0;
  std::optional<std::string> custom_id = {};
  std::string model = {};
  bool is_chat = false;
  bool wants_base64 = false;
  std::vector<ModelItem> items = {};

  std::string error = {};
  std::string task_id = {};
  std::vector<std::string> results = {};  ///< for each item, an embedding or a choice, as JSON
  std::uint64_t prompt_tokens = 0;
  std::uint64_t completion_tokens = 0;
};

/// Returns the members of a body that the program must follow or refuse, as an item's options.
Result<std::string> options_of_body(const json::Value& body, bool is_chat) {
  std::string options;
  for (const auto& [name, value] : body) {
    if (name == "bytes") return fail(Code::invalid, "unsupported request: unknown field `bytes`");
    const bool is_ours = name == "model" || name == "user" ||
                         (!is_chat && (name == "input" || name == "encoding_format"));
    if (is_ours || value.is(json::Kind::null)) continue;
    options.append(",").append(json::quote(name)).append(":").append(value.source());
  }
  return options;
}

Result<> read_embedding_request(const json::Value& body, ModelItem item, ApiRequest& request) {
  const std::string format = text_at(body, "encoding_format");
  request.wants_base64 = format == "base64";
  if (!format.empty() && format != "float" && !request.wants_base64) {
    return fail(Code::invalid, "encoding_format must be float or base64");
  }
  std::vector<json::Value> inputs;
  if (const auto input = body.find("input"); input && input->is(json::Kind::array)) {
    for (const json::Item& each : *input) inputs.push_back(each.value);
  } else if (input) {
    inputs.push_back(*input);
  }
  const auto is_text = [](const json::Value& input) { return input.is(json::Kind::string); };
  if (inputs.empty() || !std::ranges::all_of(inputs, is_text)) {
    return fail(Code::invalid, "input must be a string or a list of strings");
  }
  for (const json::Value& input : inputs) {
    item.text = input.as_string().value_or("");
    request.items.push_back(item);
  }
  return {};
}

/// Returns a seed that depends only on the user's and on a request's id, so that equal requests can
/// draw different answers.
std::uint64_t seed_of_request(std::uint64_t seed, const std::string& custom_id) {
  constexpr std::size_t kSeedDigits = 12;
  const std::string hash = sha256(std::to_string(seed) + ":" + custom_id).hex();
  return std::stoull(hash.substr(0, kSeedDigits), nullptr, 16);
}

Result<> read_api_request(const json::Value& line, const ModelRequest& common,
                          ApiRequest& request) {
  if (const auto id = line.find("custom_id")) request.custom_id = id->as_string();
  if (!request.custom_id) return fail(Code::invalid, "custom_id must be a string");
  const std::string url = text_at(line, "url");
  request.is_chat = url == "/v1/chat/completions";
  if (!request.is_chat && url != "/v1/embeddings") {
    return fail(Code::invalid, "url must be /v1/embeddings or /v1/chat/completions");
  }
  if (line.find("method") && text_at(line, "method") != "POST") {
    return fail(Code::invalid, "method must be POST");
  }
  const auto body = line.find("body");
  if (!body || !body->is(json::Kind::object)) return fail(Code::invalid, "body must be an object");
  request.model = common.model.empty() ? text_at(*body, "model") : common.model;
  if (request.model.empty()) return fail(Code::invalid, "the body names no model");
  ModelItem item{.name = std::to_string(request.line)};
  VCP_TRY_ASSIGN(item.options, options_of_body(*body, request.is_chat));
  if (!request.is_chat) return read_embedding_request(*body, std::move(item), request);
  if (text_at(*body, "messages").empty()) return fail(Code::invalid, "the body has no messages");
  if (text_at(*body, "seed").empty()) {
    const std::uint64_t seed = seed_of_request(common.task.seed.value_or(0), *request.custom_id);
    item.options += R"(,"seed":)" + std::to_string(seed);
  }
  request.items.push_back(std::move(item));
  return {};
}

Result<> write_embedding(json::Writer& writer, const ApiRequest& request, std::string_view output) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value result, document.parse(output));
  const json::Value vector = result.find("vector").value_or(result);
  VCP_TRY_ASSIGN(const std::string packed, packed_vector(vector));
  writer.member("object", "embedding").key("embedding");
  if (request.wants_base64) {
    writer.base64(packed);
  } else {
    std::string numbers(vector.source());
    std::erase_if(numbers, is_white_space);  // A line break would split the response.
    writer.raw(numbers);
  }
  if (text_at(result, "truncated") == "true") writer.member("truncated", true);
  return {};
}

Result<> add_result(ApiRequest& request, const SetItem& item) {
  request.task_id = item.task.task_id;
  if (!is_completed(item.task)) return fail(Code::invalid, item.error);
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value details, document.parse(item.header));
  request.prompt_tokens += integer_at(details, "prompt_tokens");
  request.completion_tokens += integer_at(details, "completion_tokens");
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("index", request.results.size());
  if (request.is_chat) {
    std::string_view answer = item.output;
    if (answer.ends_with('\n')) answer.remove_suffix(1);
    writer.key("message").begin_object().member("role", "assistant").member("content", answer);
    writer.end_object().key("logprobs").null();
    writer.member("finish_reason", text_at(details, "finish_reason"));
  } else {
    VCP_TRY(write_embedding(writer, request, item.output));
  }
  writer.end_object();
  request.results.push_back(std::move(text));
  return {};
}

/// The requests that have the same model and endpoint, and so run as one set.
struct ApiGroup {
  std::vector<ApiRequest*> requests;
  std::vector<ApiRequest*> owners;  ///< the request of each item
  Result<std::string> set;
};

constexpr const char* kWayBackToRequests =
    "to keep its work, let it end, and repeat this command with --reuse";

/// Runs a group to its end, and returns its set.
Result<std::string> run_api_group(Session& session, ModelRequest common, ApiGroup& group,
                                  std::optional<std::uint32_t> per_task) {
  const std::vector<ApiRequest*>& requests = group.requests;
  const char* const advice =
      common.model.empty() ? "; --model replaces the model of all requests" : "";
  common.model = requests.front()->model;
  common.task.argv = {requests.front()->is_chat ? "generate" : "embed"};
  const Result<PreparedModel> model = prepare_model(session, common, /*can_plan=*/true);
  if (!model) return fail(model.error().code, model.error().message + advice);
  for (const std::string& warning : model->plan.warnings) print_warning(warning);
  ModelItems items{.kind = "line"};
  for (ApiRequest* const request : requests) {
    group.owners.insert(group.owners.end(), request->items.size(), request);
    std::ranges::move(request->items, std::back_inserter(items.list));
  }
  ItemSet runner(session, *model, items);
  VCP_TRY_ASSIGN(std::string set, runner.submit_batches(per_task));
  VCP_TRY(runner.wait_for_batches(set, kWayBackToRequests));
  for (std::size_t i = 0; i < group.owners.size(); ++i) {
    if (group.owners[i]->error.empty()) group.owners[i]->error = items.list[i].error;
  }
  return set;
}

/// Gives each request of a group its results, or an error.
void read_api_group(Session& session, JobWatch& job, const ApiGroup& group) {
  const VisitItem add = [&group](const SetItem& item) -> Result<> {
    if (item.task.set_index >= group.owners.size()) return {};
    ApiRequest& request = *group.owners[item.task.set_index];
    if (!request.error.empty()) return {};
    if (const Result<> added = add_result(request, item); !added) {
      request.error = added.error().message;
    }
    return {};
  };
  const Result<std::uint64_t> ran = group.set ? for_each_item(session, job, *group.set, "", add)
                                              : std::unexpected(group.set.error());
  if (!ran) print_warning(ran.error().message);
  for (ApiRequest* const request : group.requests) {
    if (!request->error.empty() || request->results.size() == request->items.size()) continue;
    request->error = ran ? "its task is gone" : ran.error().message;
  }
}

Result<> run_api_requests(Session& session, const ModelRequest& common,
                          std::vector<ApiRequest>& all, std::optional<std::uint32_t> per_task,
                          bool repairs) {
  std::map<std::pair<std::string, bool>, ApiGroup> groups;
  for (ApiRequest& request : all) {
    if (request.error.empty())
      groups[{request.model, request.is_chat}].requests.push_back(&request);
  }
  JobWatch job(session);
  std::vector<std::string> sets;
  for (auto& [key, group] : groups) {
    group.set = run_api_group(session, common, group, per_task);
    if (group.set) sets.push_back(*group.set);
    if (!repairs) read_api_group(session, job, group);
  }
  // A node that worked on the first group can be caught in the last.
  if (repairs) {
    VCP_TRY(repair_job(session, sets, kWayBackToRequests));
    for (const auto& [key, group] : groups) read_api_group(session, job, group);
  }
  return job.finish(repairs);
}

void write_response_body(json::Writer& writer, const ApiRequest& request) {
  if (request.is_chat) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    writer.member("id", "chatcmpl-" + std::to_string(request.line));
    writer.member("created", std::chrono::duration_cast<std::chrono::seconds>(now).count());
  }
  writer.key("object").string(request.is_chat ? "chat.completion" : "list");
  writer.member("model", request.model);
  writer.key(std::string_view(request.is_chat ? "choices" : "data")).begin_array();
  for (const std::string& result : request.results) writer.raw(result);
  writer.end_array().key("usage").begin_object().member("prompt_tokens", request.prompt_tokens);
  if (request.is_chat) writer.member("completion_tokens", request.completion_tokens);
  writer.member("total_tokens", request.prompt_tokens + request.completion_tokens).end_object();
}

std::string response_line(const ApiRequest& request) {
  const auto write_error = [&request](json::Writer& writer) {
    writer.key("error").begin_object().member("code", "invalid_request");
    writer.member("message", "line " + std::to_string(request.line) + ": " + request.error);
    writer.end_object();
  };
  const bool has_failed = !request.error.empty();
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("id", "batch_req_" + std::to_string(request.line));
  writer.member("custom_id", request.custom_id).key("response").begin_object();
  writer.member("status_code", has_failed ? 400 : 200).member("request_id", request.task_id);
  writer.key("body").begin_object();
  if (has_failed) {
    write_error(writer);
    write_error(writer.end_object().end_object());
  } else {
    write_response_body(writer, request);
    writer.end_object().end_object().key("error").null();
  }
  writer.end_object();
  return text + '\n';
}

Result<std::vector<ApiRequest>> read_api_requests(const ItemSource& source,
                                                  const ModelRequest& common) {
  std::vector<ApiRequest> requests;
  std::set<std::optional<std::string>> ids;
  VCP_TRY(
      for_each_json_line(source, false, [&](std::size_t number, const Result<json::Value>& line) {
        ApiRequest& request = requests.emplace_back(ApiRequest{.line = number});
        const Result<> read =
            line ? read_api_request(*line, common, request) : std::unexpected(line.error());
        if (!read) {
          request.error = read.error().message;
        } else if (!ids.insert(request.custom_id).second) {
          request.error = "an earlier line has the same custom_id";
        }
      }));
  return requests;
}

}  // namespace

Result<Exit> run_request_file(Session& session, ModelRequest common, const ItemSource& requests,
                              const std::string& output, std::optional<std::uint32_t> per_task,
                              bool repairs) {
  common.task.seed = common.task.seed.value_or(0);
  VCP_TRY_ASSIGN(std::vector<ApiRequest> all, read_api_requests(requests, common));
  VCP_TRY_ASSIGN(const bool can_plan, find_inference_program(session, common.task));
  if (!can_plan) {
    return fail(Code::invalid, "this needs the inference program of release 0.4.0 or later" +
                                   publishing_advice("infer"));
  }
  VCP_TRY(run_api_requests(session, common, all, per_task, repairs));
  OutputFile file(output);
  std::size_t failed = 0;
  for (const ApiRequest& request : all) {
    if (!request.error.empty()) ++failed;
    VCP_TRY(file.write(response_line(request)));
  }
  VCP_TRY(file.finish());
  if (failed == 0) return Exit::success;
  std::cerr << "vcp: " << failed << " of " << all.size()
            << " requests failed; their lines say why\n";
  return Exit::failure;
}

}  // namespace vcp::cli
