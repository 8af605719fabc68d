// SPDX-License-Identifier: Apache-2.0

#include <vector>

#include "evidence.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/filter.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::ReceiptLog;

namespace {

constexpr Duration kMaxPublishWait{1'000};

Async<Handled> get_receipt(ReceiptState& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const bool witnessed, query.get(kWitnessedReceipt));
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  if (task->status != model::TaskStatus::completed) {
    co_return fail(Code::conflict, "only completed tasks have a receipt; this one is " +
                                       std::string(to_string(task->status)));
  }
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  std::string key(task->id.view());
  VCP_CO_TRY_ASSIGN(auto evidence, co_await find_evidence(api, std::move(key), witnessed));
  co_return json_response(std::move(evidence));
}

constexpr Parameter kTasksWithReceipts{"tasks", TaskIdList{},
                                       "The full ids of up to 200 tasks, separated by commas."};

/// Writes a task's item if a published checkpoint covers its receipt, which is then durable.
Result<> write_receipt_item(ReceiptState& api, const model::Task& task, json::Writer& writer) {
  VCP_TRY_ASSIGN(const auto issued, api.receipts.find(task.id));
  const auto published = api.receipts.published();
  if (!issued || issued->leaf_index >= published->tree.size()) return {};
  const auto witnessed = api.witnessing.cosigned_or(issued->leaf_index + 1, published);
  VCP_TRY_ASSIGN(const std::string evidence, api.receipts.with_evidence(*issued, *witnessed));
  writer.begin_object().key("evidence").raw(evidence);
  const model::TaskSpec& spec = *task.spec;
  if (!spec.input.content && !spec.training && !spec.is_private()) {
    writer.key("input").base64(spec.input.bytes);
  }
  writer.end_object();
  return {};
}

Async<Handled> get_many_receipts(ReceiptState& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto ids, query.get(kTasksWithReceipts));
  const auto render = [&]() -> Result<std::string> {
    std::string text;
    json::Writer writer(text);
    writer.begin_object().key("receipts").begin_array();
    for (const TaskId& id : ids.value_or(std::vector<TaskId>())) {
      if (text.size() >= kPageBytes) break;
      VCP_TRY_ASSIGN(const auto task, api.views.tasks.find(id));
      if (!task || !can_see(request.principal, task->spec->owner)) continue;
      VCP_TRY(write_receipt_item(api, *task, writer));
    }
    writer.end_array().end_object();
    return text;
  };
  VCP_CO_TRY_ASSIGN(auto body, co_await api.pools.quick.run(render));
  co_return json_response(std::move(body));
}

}  // namespace

Async<Result<std::string>> find_evidence(ReceiptState& api, std::string key, bool witnessed) {
  ReceiptLog& log = api.receipts;
  VCP_CO_TRY_ASSIGN(const auto issued, log.find(key));
  if (!issued) co_return not_found("receipt");
  const auto published = co_await log.covering(issued->leaf_index, kMaxPublishWait);
  if (issued->leaf_index >= published->tree.size()) {
    co_return fail(Code::unavailable, "no checkpoint covers the receipt yet: try again soon");
  }
  const std::uint64_t leaves = witnessed ? issued->leaf_index + 1 : published->tree.size();
  co_return log.with_evidence(*issued, *api.witnessing.cosigned_or(leaves, published));
}

Schema receipt_schema() {
  return Schema::object()
      .required("receipt",
                Schema::any_object().help(
                    "Its SHA-256, in the canonical form of RFC 8785, is the entry in the log."))
      .required("leaf_index", Schema::integer().at_least(0))
      .required("tree_size", Schema::integer().at_least(1))
      .required("inclusion_proof", Schema::array(Schema::string().with("contentEncoding", "base64"))
                                       .help("Hashes from the leaf upwards, as in RFC 9162."))
      .required("checkpoint", Schema::string().help("A signed note with the head of the tree."));
}

void add_receipt_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/receipt",
                 .roles = kReaders,
                 .summary = "The receipt of a completed task, with proof that it is in the log",
                 .detail = "Waits up to a second for a checkpoint that covers the receipt, and "
                           "returns 503 if none appears. 409 if the task has not completed.",
                 .parameters = {kTaskId, kWitnessedReceipt},
                 .lenient_query = true,
                 .success = {.schema = "Receipt"},
                 .errors = {409},
                 .handler = get_receipt});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/receipts",
                 .roles = kReaders,
                 .summary = "The receipts of many tasks, with their small inputs",
                 .detail = "Leaves out tasks that you cannot see, those without a receipt in a "
                           "published checkpoint, and all after 4 MiB; ask for those one by one. "
                           "Each proof uses the checkpoint with the most cosignatures.",
                 .parameters = {kTasksWithReceipts},
                 .success = {.schema = "Receipts"},
                 .handler = get_many_receipts});

  endpoints.define("Receipt", receipt_schema());
  endpoints.define(
      "ReceiptWithInput",
      Schema::object()
          .required("evidence", Schema::named("Receipt"))
          .optional("input",
                    Schema::string()
                        .with("contentEncoding", "base64")
                        .help("The task's input, unless it is a blob, large or private.")));
  endpoints.define("Receipts", Schema::object().required(
                                   "receipts", Schema::array(Schema::named("ReceiptWithInput"))));
}

}  // namespace vcp::rest
