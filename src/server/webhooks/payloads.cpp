// SPDX-License-Identifier: Apache-2.0
#include "payloads.hpp"

#include <utility>

#include "vcp/base/json.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::server {

namespace {

template <class WriteData>
WebhookEvent make_webhook_event(std::string type, Time at, WriteData write_data) {
  std::string payload;
  json::Writer writer(payload);
  const auto add = [&writer](json::Name name, const auto& value) {
    protocol::write_value(writer.key(name), value, Text::any);
  };
  writer.begin_object();
  add("type", type);
  add("timestamp", at);
  writer.key("data").begin_object();
  write_data(add);
  writer.end_object().end_object();
  return {.type = std::move(type), .payload = std::move(payload)};
}

}  // namespace

WebhookEvent webhook_event(std::string type, Time at, const model::Task& task) {
  return make_webhook_event(std::move(type), at, [&task](const auto& add) {
    const model::TaskSpec& spec = *task.spec;
    add("task_id", task.id);
    add("name", *spec.name);
    add("status", task.status);
    add("reason", task.status == model::TaskStatus::failed ? task.reason : std::nullopt);
    add("tags", *spec.tags);
    add("set_id", spec.set ? &spec.set->set : nullptr);
    add("set_index", spec.set ? &spec.set->index : nullptr);
  });
}

WebhookEvent webhook_event(std::string type, Time at, const model::Set& set) {
  return make_webhook_event(std::move(type), at, [&set](const auto& add) {
    add("set_id", set.id);
    add("name", set.spec.name);
    add("status", set.status());
    add("tasks", set.spec.tasks);
    add("completed", set.completed);
    add("failed", set.failed);
    add("cancelled", set.cancelled);
  });
}

WebhookEvent webhook_event(std::string type, Time at, const FlJob& job) {
  return make_webhook_event(std::move(type), at, [&job](const auto& add) {
    add("job_id", job.id);
    add("name", job.terms.name);
    add("state", job.state);
    add("reason", job.reason.empty() ? nullptr : &job.reason);
    add("rounds_done", job.rounds_done());
  });
}

WebhookEvent ping_event(Time at, const WebhookId& webhook) {
  return make_webhook_event("webhook.ping", at,
                            [&webhook](const auto& add) { add("webhook_id", webhook); });
}

}  // namespace vcp::server
