// SPDX-License-Identifier: Apache-2.0
// Webhook views: the list, and a webhook's deliveries.

import { get, path, post, remove } from "../api.js";
import {
  ago,
  count,
  duration,
  facts,
  make,
  makeButton,
  note,
  pairsOf,
  plural,
  section,
  show,
  state,
  textBlock,
} from "../dom.js";
import { ask, copyable, dangerButton } from "../ui/dialogs.js";
import { checkbox, input, parsePairs, textArea } from "../ui/forms.js";
import { goTo, itemLink } from "../ui/links.js";
import { actionColumn, filterForm, ownerColumn, pagedList } from "../ui/lists.js";

const kEvents = [
  "task.completed",
  "task.failed",
  "task.cancelled",
  "set.completed",
  "set.failed",
  "set.cancelled",
  "fl_job.completed",
  "fl_job.paused",
];

function createWebhook() {
  ask({
    title: "Add a webhook",
    fields: [
      input(
        "URL",
        "url",
        { type: "url", required: true },
        "The operator must allow its host, in the setting webhook_hosts.",
      ),
      input("Name", "name"),
      make(
        "fieldset",
        {},
        make("legend", {}, "Only these events (by default, all)"),
        kEvents.map((type) => checkbox(type, type)),
      ),
      textArea("Only tasks with these tags", "tags", { placeholder: "key=value" }),
      checkbox("Also report each task of a set", "set_tasks"),
      note("It works for as long as the token with which you signed in or ran “vcp open”."),
    ],
    verb: "Add",
    async act(values) {
      const events = kEvents.filter((type) => values[type]);
      /** @type {{secret: string}} */
      const { secret } = await post("webhooks", {
        url: values.url,
        name: values.name,
        tags: parsePairs(values.tags, "Tags"),
        set_tasks: "set_tasks" in values,
        ...(events.length > 0 && { events }),
      });
      return [
        make("p", {}, "The receiver checks signatures with this secret. It cannot be shown again."),
        copyable("Secret", secret),
      ];
    },
  });
}

/** @param {Api.Webhook} hook */
const stateOf = (hook) =>
  state(hook.status === "enabled" && hook.last_attempt?.error ? "failing" : hook.status);

/** @param {Api.DeliveryAttempt} [attempt] */
const outcomeOf = (attempt) =>
  attempt &&
  (attempt.error ?? `status ${attempt.response_status} after ${duration(attempt.duration_ms)}`);

/** @type {(place: Place) => View} */
export function openWebhooks(place) {
  /** @type {Column<Api.Webhook>[]} */
  const columns = [
    {
      name: "Webhook",
      kind: "wraps",
      cell: (hook) => itemLink("webhooks", hook.webhook_id, hook.name || hook.url),
    },
    { name: "State", cell: stateOf },
    { name: "Delivered", aside: true, cell: (hook) => count(hook.delivered) },
    { name: "Pending", cell: (hook) => count(hook.pending) },
    { name: "Failed or dropped", cell: (hook) => count(hook.failed + hook.dropped) },
    ...ownerColumn(place.session),
  ];
  const none =
    "There are no webhooks. A webhook calls your service when a task, a set or a learning job ends.";
  return {
    title: "Webhooks",
    actions: makeButton("Add a webhook", createWebhook, "main"),
    ...pagedList(place, {
      label: "Webhooks",
      target: "webhooks",
      columns,
      key: (hook) => hook.webhook_id,
      none,
    }),
  };
}

/** @param {Api.Webhook} hook */
const describe = (hook) => [
  facts([
    ["State", stateOf(hook)],
    ["Why", hook.reason],
    ["URL", hook.url],
    ["Delivered", count(hook.delivered)],
    ["Pending", count(hook.pending)],
    ["Failed", count(hook.failed)],
    ["Events", hook.events.length === kEvents.length ? "all" : hook.events.join(", ")],
    ["Tags", pairsOf(hook.tags).join(", ")],
    ["Tasks of sets", hook.set_tasks ? "reported" : "not reported"],
    ["Owner", hook.owner],
    ["Created", ago(hook.created_at)],
  ]),
  hook.dropped > 0 &&
    make(
      "p",
      { class: "warning" },
      `The queue was full and dropped ${plural(hook.dropped, "event")}.`,
    ),
];

/** @type {(delivery: Api.Delivery, target: string) => void} */
function inspect({ type, delivery_id: id, attempts, payload }, target) {
  ask({
    title: `Delivery of ${type}`,
    fields: [
      textBlock("Payload", JSON.stringify(payload, null, 2)),
      make(
        "ol",
        { "aria-label": "Attempts" },
        attempts.map((each) => make("li", {}, ago(each.at), `: ${outcomeOf(each)}`)),
      ),
    ],
    verb: "Send it again",
    act: () => post(`${target}/${path("deliveries", id, "retry")}`),
  });
}

/** @type {(status: string, target: string) => Content} */
function changes(status, target) {
  return [
    status === "enabled"
      ? makeButton("Send a test event", () => post(`${target}/ping`))
      : makeButton("Enable", () => post(`${target}/enable`), "main"),
    dangerButton("Delete", {
      title: "Delete this webhook",
      text: "Its pending deliveries will not be sent.",
      verb: "Delete the webhook",
      act: () => remove(target).then(() => goTo("webhooks")),
    }),
  ];
}

/** @type {(place: Place) => View} */
export function openWebhook(place) {
  const target = path("webhooks", place.id);
  const about = make("div", { class: "panel" });
  const actions = make("div", { class: "actions" });
  /** @type {Column<Api.Delivery>[]} */
  const columns = [
    { name: "Event", kind: "wraps", cell: (each) => each.type },
    { name: "State", cell: (each) => state(each.status) },
    { name: "Attempts", aside: true, cell: (each) => each.attempts.length },
    { name: "Last attempt", aside: true, cell: (each) => outcomeOf(each.attempts.at(-1)) },
    {
      name: "Next attempt",
      aside: true,
      cell: (each) => each.next_attempt_at && ago(each.next_attempt_at),
    },
    { name: "Created", aside: true, cell: (each) => ago(each.created_at) },
    actionColumn((each) => makeButton("Inspect", () => inspect(each, target))),
  ];
  const list = pagedList(place, {
    label: "Deliveries",
    target: `${target}/deliveries`,
    columns,
    key: (each) => each.delivery_id,
    none: "Nothing has been sent yet.",
  });
  const filters = filterForm(place, {
    status: { label: "State", options: ["pending", "delivered", "failed"] },
  });
  return {
    title: "Webhook",
    actions,
    content: [about, section("Deliveries", filters, list.content)],
    follows: ["tick"], // No event announces a delivery.
    async refresh() {
      /** @type {Api.Webhook} */
      const hook = await get(target);
      place.rename(hook.name || "Webhook");
      show(about, hook, describe);
      show(actions, hook.status, (status) => changes(status, target));
      await list.refresh();
    },
  };
}
