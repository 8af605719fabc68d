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

/** @param {string} [value] */
const urlField = (value = "") =>
  input(
    "URL",
    "url",
    { type: "url", required: true, value },
    "The operator must allow its host, in the setting webhook_hosts.",
  );

const tokenNote = () =>
  note("It works for as long as the token with which you signed in or ran “vcp open”.");

/** @param {{secret: string}} response */
const newSecret = ({ secret }) => [
  make("p", {}, "The receiver checks signatures with this secret. It cannot be shown again."),
  copyable("Secret", secret),
];

function createWebhook() {
  ask({
    title: "Add a webhook",
    fields: [
      urlField(),
      input("Name", "name"),
      make(
        "fieldset",
        {},
        make("legend", {}, "Only these events (by default, all)"),
        kEvents.map((type) => checkbox(type, type)),
      ),
      textArea("Only tasks with these tags", "tags", { placeholder: "key=value" }),
      checkbox("Also report each task of a set", "set_tasks"),
      tokenNote(),
    ],
    verb: "Add",
    async act(values) {
      const events = kEvents.filter((type) => values[type]);
      const created = await post("webhooks", {
        url: values.url,
        name: values.name,
        tags: parsePairs(values.tags, "Tags"),
        set_tasks: "set_tasks" in values,
        ...(events.length > 0 && { events }),
      });
      return newSecret(created);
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
    ["Receiver's pause ends", hook.paused_until && ago(hook.paused_until)],
    ["Old secret expires", hook.previous_secret_expires_at && ago(hook.previous_secret_expires_at)],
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
      `It has dropped ${plural(hook.dropped, "event")}, which cannot be replayed.`,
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

/** @param {string} target */
function replay(target) {
  ask({
    title: "Replay what was missed",
    text: "All pending and failed deliveries are sent again now, with the same ids.",
    verb: "Send them again",
    async act() {
      /** @type {{replayed: number, remaining: number}} */
      const { replayed, remaining } = await post(`${target}/replay`, {});
      return [
        make("p", {}, `Sending ${plural(replayed, "event")} again.`),
        remaining > 0 && note(`The queue had no room for ${count(remaining)} more. Replay later.`),
      ];
    },
  });
}

/** @type {(url: string, target: string) => void} */
function changeUrl(url, target) {
  ask({
    title: "Change the URL",
    text: "Pending deliveries go to the new URL too.",
    fields: [urlField(url), tokenNote()],
    verb: "Save",
    act: (values) => post(`${target}/url`, { url: values.url }),
  });
}

/** @param {string} target */
function rotateSecret(target) {
  ask({
    title: "Rotate the secret",
    text: "For 24 hours, calls are signed with both the new secret and the present one.",
    fields: checkbox("The present secret has leaked: stop using it now", "leaked"),
    verb: "Make a new secret",
    act: async (values) =>
      newSecret(await post(`${target}/rotate`, "leaked" in values ? { overlap_sec: 0 } : {})),
  });
}

/** @type {(hook: Pick<Api.Webhook, "status" | "url">, target: string) => Content} */
function changes({ status, url }, target) {
  return [
    status === "enabled"
      ? [
          makeButton("Send a test event", () => post(`${target}/ping`)),
          makeButton("Replay", () => replay(target)),
        ]
      : makeButton("Enable", () => post(`${target}/enable`), "main"),
    makeButton("Change URL", () => changeUrl(url, target)),
    makeButton("Rotate secret", () => rotateSecret(target)),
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
      show(actions, { status: hook.status, url: hook.url }, (shown) => changes(shown, target));
      await list.refresh();
    },
  };
}
