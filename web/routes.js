// SPDX-License-Identifier: Apache-2.0
// The views and their addresses. A view's code is loaded when it is first opened.

/**
 * @typedef {object} Route
 * @property {string} label
 * @property {string} [group] The heading of the menu's group that begins here.
 * @property {"isAdmin" | "maySubmit"} [needs]
 * @property {() => Promise<(place: Place) => View>} list The view at `#/name`.
 * @property {Route["list"]} [item] The view at `#/name/id`.
 */

/** @type {Record<string, Route>} */
export const kRoutes = {
  "": { label: "Overview", list: async () => (await import("./mesh/overview.js")).openOverview },
  submit: {
    label: "Run a program",
    group: "Work",
    needs: "maySubmit",
    list: async () => (await import("./submit/submit.js")).openSubmit,
  },
  tasks: {
    label: "Tasks",
    list: async () => (await import("./tasks/list.js")).openTasks,
    item: async () => (await import("./tasks/task.js")).openTask,
  },
  sets: {
    label: "Sets",
    list: async () => (await import("./sets/list.js")).openSets,
    item: async () => (await import("./sets/set.js")).openSet,
  },
  dead: {
    label: "Dead letters",
    list: async () => (await import("./tasks/list.js")).openDeadLetters,
  },
  suspect: {
    label: "Suspect results",
    list: async () => (await import("./tasks/list.js")).openSuspectResults,
  },
  learning: {
    label: "Learning",
    list: async () => (await import("./learning/jobs.js")).openJobs,
    item: async () => (await import("./learning/job.js")).openJob,
  },
  programs: {
    label: "Programs",
    list: async () => (await import("./programs/modules.js")).openModules,
    item: async () => (await import("./programs/modules.js")).openModule,
  },
  circuits: {
    label: "Circuits",
    list: async () => (await import("./programs/circuits.js")).openCircuits,
    item: async () => (await import("./programs/circuits.js")).openCircuit,
  },
  nodes: {
    label: "Nodes",
    group: "Mesh",
    list: async () => (await import("./nodes/nodes.js")).openNodes,
    item: async () => (await import("./nodes/nodes.js")).openNode,
  },
  invitations: {
    label: "Invitations",
    needs: "isAdmin",
    list: async () => (await import("./nodes/invitations.js")).openInvitations,
  },
  coordinator: {
    label: "Coordinator",
    list: async () => (await import("./mesh/coordinator.js")).openCoordinator,
  },
  owners: {
    label: "Owners",
    group: "Access",
    list: async () => (await import("./access/owners.js")).openOwners,
  },
  tokens: {
    label: "Tokens",
    needs: "maySubmit",
    list: async () => (await import("./access/tokens.js")).openTokens,
  },
  webhooks: {
    label: "Webhooks",
    needs: "maySubmit",
    list: async () => (await import("./access/webhooks.js")).openWebhooks,
    item: async () => (await import("./access/webhooks.js")).openWebhook,
  },
};

/** @type {(session: Session, route: Route) => boolean} */
export const mayOpen = (session, route) => !route.needs || session[route.needs];

/** Returns the parts of the address `#/name/id?query`, or null if it names no view. */
export function parseAddress() {
  const [way, ...query] = location.hash.replace(/^#\/?/, "").split("?");
  try {
    const [name, id = ""] = way.split("/").map(decodeURIComponent);
    if (!Object.hasOwn(kRoutes, name) || id === "." || id === "..") return null;
    return { name, id, query: new URLSearchParams(query.join("?")) };
  } catch {
    return null; // The address has an invalid escape.
  }
}
