// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <chrono>
#include <nlohmann/json.hpp>

#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct WebhookArguments : CommonArguments {
  std::string delivery;
  std::string url;
  std::string name;
  std::vector<std::string> events;
  std::vector<std::string> tags;
  bool set_tasks = false;
  std::string status;
  std::string overlap;
  std::string created_after;
  std::string created_before;
};

std::string as_attempt_count(const Json& attempts) { return std::to_string(attempts.size()); }

std::string as_last_error(const Json& attempts) {
  return attempts.is_array() && !attempts.empty() ? cell(attempts.back(), "/error") : "";
}

constexpr auto kWebhookColumns = std::to_array<Column>({
    {"ID", "/webhook_id"},
    {"OWNER", "/owner"},
    {"STATUS", "/status"},
    {"PENDING", "/pending"},
    {"FAILED", "/failed"},
    {"DROPPED", "/dropped"},
    {"URL", "/url"},
});

constexpr auto kDeliveryColumns = std::to_array<Column>({
    {"ID", "/delivery_id"},
    {"TYPE", "/type"},
    {"STATUS", "/status"},
    {"AGE", "/created_at", as_age},
    {"ATTEMPTS", "/attempts", as_attempt_count},
    {"ERROR", "/attempts", as_last_error},
});

Result<Exit> create_webhook(Session& session, const WebhookArguments& arguments) {
  Json body{{"url", arguments.url}, {"name", arguments.name}, {"set_tasks", arguments.set_tasks}};
  if (!arguments.events.empty()) body["events"] = arguments.events;
  for (const std::string& tag : arguments.tags) {
    const std::size_t equals = tag.find('=');
    if (equals == std::string::npos) return usage_error("--tag: '" + tag + "' is not K=V");
    const std::string key = tag.substr(0, equals);
    if (body["tags"].contains(key)) return usage_error("--tag: '" + key + "' is given twice");
    body["tags"][key] = tag.substr(equals + 1);
  }
  const auto webhook = session.post("/webhooks", to_text(body), "application/json");
  auto printed = print_member(webhook, "secret", arguments.json);
  if (printed || !webhook) return printed;
  // Nobody could verify the calls without the secret.
  const auto id = string_member(webhook, "webhook_id");
  const bool deleted = id && session.remove("/webhooks/" + *id);
  if (deleted) printed.error().message += "; the new webhook has been deleted";
  return printed;
}

Result<Exit> enable_webhook(Session& session, const WebhookArguments& arguments) {
  return print_member(session.post(arguments.path() + "/enable", "", ""), "status", false);
}

Result<Exit> set_webhook_url(Session& session, const WebhookArguments& arguments) {
  const Json body{{"url", arguments.url}};
  return print_member(session.post(arguments.path() + "/url", to_text(body), "application/json"),
                      "status", false);
}

Result<Exit> rotate_webhook_secret(Session& session, const WebhookArguments& arguments) {
  Json body = Json::object();
  if (const auto overlap = parse_duration(arguments.overlap)) {
    body["overlap_sec"] = std::chrono::floor<std::chrono::seconds>(*overlap).count();
  }
  return print_member(session.post(arguments.path() + "/rotate", to_text(body), "application/json"),
                      "secret", arguments.json);
}

Result<Exit> replay_deliveries(Session& session, const WebhookArguments& arguments) {
  Json body = Json::object();
  if (!arguments.created_after.empty()) body["created_after"] = arguments.created_after;
  if (!arguments.created_before.empty()) body["created_before"] = arguments.created_before;
  return print_object(session.post(arguments.path() + "/replay", to_text(body), "application/json"),
                      arguments.json);
}

Result<Exit> ping_webhook(Session& session, const WebhookArguments& arguments) {
  return print_member(session.post(arguments.path() + "/ping", "", ""), "delivery_id", false);
}

Result<Exit> list_deliveries(Session& session, const WebhookArguments& arguments) {
  const std::string query = query_of({{"status", arguments.status}});
  return print_list(session, arguments.path() + "/deliveries" + query, arguments.list,
                    kDeliveryColumns);
}

Result<Exit> retry_delivery(Session& session, const WebhookArguments& arguments) {
  const std::string target =
      arguments.path() + "/deliveries/" + client::percent_encode(arguments.delivery) + "/retry";
  return print_member(session.post(target, "", ""), "status", false);
}

void declare_new_webhook(CLI::App& verb, WebhookArguments& arguments) {
  verb.add_option("url", arguments.url, "the URL to post events to")->required();
  verb.add_option("--name", arguments.name, "a name that says what the webhook is for");
  add_repeated(verb, "--event", arguments.events,
               "send only this type of event, such as task.failed; can be repeated");
  add_repeated(verb, "--tag", arguments.tags,
               "send events only for tasks with this tag, as K=V, and without --event for their "
               "sets; can be repeated")
      ->option_text("K=V");
  verb.add_flag("--set-tasks", arguments.set_tasks, "also send an event for each task of a set");
}

}  // namespace

void add_webhooks(const Group& root) {
  const Group webhooks =
      root.add_group("webhooks", "Have a URL called when tasks, sets or learning jobs end",
                     {"WEBHOOK", "the webhook's id"});
  auto arguments = std::make_shared<WebhookArguments>();
  CLI::App* verb =
      webhooks.add({"create", "Create a webhook and print its secret; it cannot be shown again",
                    kJson, "https://example.org/hook --event task.failed"},
                   arguments, create_webhook);
  declare_new_webhook(*verb, *arguments);
  webhooks.add({"show", "Show a webhook and its last attempt", kId | kJson}, arguments,
               show_resource);
  webhooks.add({"ping", "Send a test event, and print the id of its delivery", kId}, arguments,
               ping_webhook);

  verb = webhooks.add({"deliveries", "List pending and recent deliveries", kId | kList}, arguments,
                      list_deliveries);
  verb->add_option("--status", arguments->status, "list only deliveries with this status")
      ->check(CLI::IsMember({"pending", "delivered", "failed"}));

  verb = webhooks.add({"retry", "Send a delivery again now", kId, "$DELIVERY_ID"}, arguments,
                      retry_delivery);
  verb->add_option("delivery", arguments->delivery, "the delivery's whole id")->required();
  webhooks.add({"enable", "Enable a webhook for as long as your token is valid", kId}, arguments,
               enable_webhook);

  verb = webhooks.add({"replay", "Send the pending and failed deliveries again now", kId | kJson},
                      arguments, replay_deliveries);
  verb->add_option("--created-after", arguments->created_after,
                   "only events after this time, such as 2026-03-02T09:30:00Z")
      ->option_text("TIME");
  verb->add_option("--created-before", arguments->created_before, "only events before this time")
      ->option_text("TIME");

  verb = webhooks.add({"set-url", "Change a webhook's URL, and enable it with your token", kId,
                       "https://example.org/hook"},
                      arguments, set_webhook_url);
  verb->add_option("url", arguments->url, "the URL to post events to")->required();

  verb = webhooks.add(
      {"rotate", "Give a webhook a new secret, and print it", kId | kJson, "--overlap 1h"},
      arguments, rotate_webhook_secret);
  add_duration(
      *verb, "--overlap", arguments->overlap,
      "how long the present secret goes on signing, up to 30d; by default 24h, and 0s ends it now");

  webhooks.add({"rm", "Delete a webhook with its deliveries", kId}, arguments, remove_resource);
  webhooks.add_list("List webhooks, without their secrets", arguments,
                    list_resources(kWebhookColumns));
}

}  // namespace vcp::cli
