// SPDX-License-Identifier: Apache-2.0
// The timeline of a task: each attempt with its node, times, outcome, judgement and log.

import { get, messageOf, path } from "../api.js";
import {
  bytes,
  duration,
  gasCount,
  make,
  makeButton,
  note,
  plural,
  saveBlob,
  section,
  show,
  state,
  textBlock,
  unseen,
  words,
} from "../dom.js";
import { outcomeMark } from "../trust/check_report.js";
import { itemLink } from "../ui/links.js";
import { redraw, setText } from "../ui/redraw.js";
import { wholeLog } from "./result.js";
import { renderLog } from "./terminal.js";

/** A gang can have a thousand attempts. The user has to ask for those before the last ones. */
const kShownAtFirst = 50;
const kPurposes = { run: "", copy: "a copy", audit: "an audit" };
const kCoordinatorRuns = {
  audit: "The coordinator ran it too, as an audit.",
  check: "The coordinator ran it too, to check the result.",
};
const kCheckColours = { right: "good", wrong: "bad", not_compared: "soft" };
const kShortenings = {
  limit: "It was shortened to the limit for logs of attempts without a result.",
  quota: "It was shortened, because its owner’s storage was full.",
};

/** @typedef {Api.TimelineAttempt} Attempt */
/** @typedef {{from: number, to: number}} Span Milliseconds since 1970. */

/** @param {string} outcome */
const isSuccess = (outcome) => outcome === "ok" || outcome === "paused";

/** @type {(judgement: string, outcome: string) => HTMLElement} */
export const judgementOf = (judgement, outcome) =>
  judgement === "accepted" && !isSuccess(outcome)
    ? state("failed", "counted as a failure")
    : state(judgement);

const kCountedEnds = ["ok", "exit_code", "out_of_gas"];

/**
 * Returns whether a run's gas was counted. Most traps lose the count, and report the whole limit.
 * @type {(gas: number, outcome: string, limit: number) => boolean}
 */
export const isCounted = (gas, outcome, limit) =>
  BigInt(gas) < BigInt(limit) || kCountedEnds.includes(outcome);

/** @param {Attempt} attempt */
function colourOf({ outcome, judgement }) {
  if (!outcome) return "calm";
  if (outcome === "cancelled" || outcome === "handed_back") return "soft";
  return isSuccess(outcome) && judgement !== "disputed" ? "good" : "bad";
}

/** @param {Attempt} attempt */
function endOf({ outcome, exit_code: code }) {
  if (outcome === "exit_code" && code != null) return `exit code ${code}`;
  return outcome === "ok" ? "finished" : words(outcome ?? "running");
}

/**
 * Renders the time of day, after the date unless that is today's.
 * @param {string} time
 */
function clock(time) {
  const date = new Date(time);
  const isToday = date.toDateString() === new Date().toDateString();
  const text = isToday ? date.toLocaleTimeString() : date.toLocaleString();
  return make("time", { datetime: time, title: time }, text);
}

/** @type {(from: string, to: string) => string} */
const between = (from, to) => duration(Math.max(0, Date.parse(to) - Date.parse(from)));

/** @param {Attempt} attempt */
function timesOf({ started_at: from, ended_at: to, outcome }) {
  if (from && to) return [clock(from), " to ", clock(to), `, ${between(from, to)}`];
  if (from) return [outcome ? "began " : "since ", clock(from)];
  return to ? ["ended ", clock(to)] : "times not recorded";
}

/** @type {(what: Content, when: Content) => HTMLElement} */
const headline = (what, when) =>
  make("div", { class: "headline" }, make("span", {}, what), make("span", { class: "soft" }, when));

/** @type {(attempt: Attempt, gasLimit: number) => Content} */
function describe(attempt, gasLimit) {
  const { number, node_id: node, rank, judgement, outcome, gas_used: gas } = attempt;
  const roles = [rank != null && `rank ${rank}`, kPurposes[attempt.purpose]].filter(Boolean);
  const verdict = judgement === "open" ? state("pending", "not judged yet") : null;
  return [
    headline(
      [
        make("strong", {}, `Attempt ${number}`),
        " on ",
        itemLink("nodes", node),
        roles.map((role) => `, ${role}`),
      ],
      timesOf(attempt),
    ),
    make(
      "p",
      { class: "findings" },
      make("span", { class: "outcome" }, endOf(attempt)),
      judgement && [" ", verdict ?? judgementOf(judgement, outcome ?? "")],
      gas != null &&
        isCounted(gas, outcome ?? "", gasLimit) && [
          " ",
          make("span", { class: "soft" }, `${gasCount(gas)} gas`),
        ],
    ),
    attempt.detail && make("p", { class: "detail" }, attempt.detail),
  ];
}

/**
 * Creates the folded log of an attempt. It is read when it is opened, and again when it has grown.
 * @param {string} id
 */
function makeLog(id) {
  const [summary, remarks, screen] = [make("summary"), note(), renderLog("")];
  const block = textBlock("Log", screen);
  const save = () => saveBlob(new Blob([text]), `log-${number}.txt`);
  const element = make(
    "details",
    { toggle: read },
    summary,
    block,
    remarks,
    makeButton("Save this log", save),
  );
  let [number, version, shownVersion, text] = [0, "", "", ""];
  async function read() {
    if (!element.open || shownVersion === version) return;
    const wanted = version;
    shownVersion = wanted;
    try {
      /** @type {Api.TaskTimeline} */
      const { attempts } = await get(path("tasks", id, "timeline"), { attempt: number });
      const attempt = attempts.find((each) => each.number === number);
      if (wanted !== version || !attempt) return;
      text = wholeLog(attempt);
      redraw(screen, () => renderLog(text, screen));
      const isPartial = attempt.log_partial && "Its end may be missing.";
      const why = attempt.log_shortened_by && kShortenings[attempt.log_shortened_by];
      setText(remarks, [isPartial, why].filter(Boolean).join(" "));
    } catch (error) {
      shownVersion = "";
      setText(remarks, `The log could not be read: ${messageOf(error)}`);
    }
  }
  return {
    element,
    /** @param {Attempt} attempt */
    update({ number: now, log_bytes: size, log_shortened_by: shortened, outcome }) {
      [number, version] = [now, `${now} ${size} ${outcome}`];
      element.hidden = size === 0 && !shortened;
      block.ariaLabel = `Log of attempt ${number}`;
      show(summary, [number, size], () => [
        "Log",
        unseen(` of attempt ${number}`),
        `, ${bytes(size)}`,
      ]);
      read();
    },
  };
}

/**
 * Creates the entry of an attempt. Its parts change separately, so that an open log stays as it is.
 * @param {string} id
 */
function makeEntry(id) {
  const [about, bar, log] = [make("div"), make("span"), makeLog(id)];
  const track = make("div", { class: "track", "aria-hidden": "true" }, bar);
  const element = make("li", {}, about, track, log.element);
  return {
    element,
    /** @type {(attempt: Attempt, span: Span, gasLimit: number) => void} */
    update(attempt, { from, to }, gasLimit) {
      const { started_at: start, ended_at: end } = attempt;
      /** @param {number} time */
      const share = (time) => Math.max(0, Math.min(100, (100 * (time - from)) / (to - from || 1)));
      element.dataset.colour = colourOf(attempt);
      show(about, attempt, () => describe(attempt, gasLimit));
      track.hidden = !start || (!end && Boolean(attempt.outcome));
      const left = share(Date.parse(start ?? ""));
      // A bar has a least width, for which the last pixels must stay free.
      if (start) bar.style.marginLeft = `min(${left}%, 100% - 4px)`;
      if (start) bar.style.width = `${share(end ? Date.parse(end) : to) - left}%`;
      log.update(attempt);
    },
  };
}

/** @param {Api.TaskTimeline} timeline */
function spanOf({ created_at: created, ended_at: ended, attempts }) {
  const times = [created, ended, ...attempts.flatMap((each) => [each.started_at, each.ended_at])];
  const known = times.flatMap((time) => (time ? [Date.parse(time)] : []));
  return { from: Date.parse(created), to: Math.max(...known, ended ? 0 : Date.now()) };
}

/** @param {Api.TaskTimeline} timeline */
const opening = ({ created_at: created, anonymous, attempts_omitted: omitted }) => [
  headline(make("strong", {}, "Submitted"), clock(created)),
  anonymous && note("This training is anonymous, so its attempts and nodes are not shown."),
  !anonymous &&
    omitted > 0 &&
    note(`${plural(omitted, "attempt")} ${omitted === 1 ? "is" : "are"} not on record.`),
];

/** @param {Api.TaskTimeline} timeline */
const closing = ({ status, created_at: created, ended_at: ended, coordinator_run: run }) =>
  ended && [
    headline(make("strong", { class: "status" }, status), [
      clock(ended),
      `, ${between(created, ended)} in all`,
    ]),
    run && note(kCoordinatorRuns[run]),
  ];

/** @param {NonNullable<Api.TaskTimeline["later_check"]>} check */
const laterCheck = ({ at, outcome, detail }) => [
  headline(make("strong", {}, "Checked by the coordinator"), clock(at)),
  make("p", { class: "findings" }, outcomeMark(outcome)),
  detail && make("p", { class: "detail" }, detail),
];

/** @param {string} id */
export function timelineSection(id) {
  const [first, last, checked] = [make("li"), make("li"), make("li")];
  const list = make("ol", { class: "timeline" }, first, last);
  const element = section("Timeline", make("div", { class: "panel" }, list));
  element.hidden = true;
  /** @type {Map<number, ReturnType<typeof makeEntry>>} */
  const entries = new Map();
  /** @type {Api.TaskTimeline | null} */
  let known = null;
  let isFinal = false;
  let showsAll = false;

  /** @type {(timeline: Api.TaskTimeline, gasLimit: number) => void} */
  function draw(timeline, gasLimit) {
    const { attempts, status, ended_at: ended, later_check: check } = timeline;
    const shown = attempts.filter(
      (each, index) =>
        showsAll || entries.has(each.epoch) || index >= attempts.length - kShownAtFirst,
    );
    const showAll = () => {
      showsAll = true;
      draw(known ?? timeline, gasLimit);
    };
    const folded = attempts.length - shown.length;
    const ends = { ...timeline, attempts: null };
    show(first, [ends, folded], () => [
      opening(timeline),
      folded > 0 && make("p", {}, makeButton(`Show ${plural(folded, "earlier attempt")}`, showAll)),
    ]);
    const epochs = new Set(shown.map((each) => each.epoch));
    for (const [epoch, entry] of entries) {
      if (!epochs.has(epoch) && entries.delete(epoch)) entry.element.remove();
    }
    const span = spanOf(timeline);
    const isGang = attempts.some((each) => each.rank);
    let previous = first;
    for (const attempt of shown) {
      const entry = entries.get(attempt.epoch) ?? makeEntry(id);
      entries.set(attempt.epoch, entry);
      entry.update(isGang ? attempt : { ...attempt, rank: null }, span, gasLimit);
      if (previous.nextSibling !== entry.element) previous.after(entry.element);
      previous = entry.element;
    }
    show(last, ends, () => closing(timeline));
    last.hidden = !ended;
    last.dataset.colour = status === "completed" ? "good" : status === "failed" ? "bad" : "soft";
    if (check) {
      show(checked, check, laterCheck);
      checked.dataset.colour = kCheckColours[check.outcome];
      if (!checked.parentNode) list.append(checked);
    }
    element.hidden = false;
  }

  return {
    element,
    /** Makes the next refresh read the timeline, even if the task and its attempts have ended. */
    expire() {
      isFinal = false;
    },
    /** @param {number} gasLimit */
    async refresh(gasLimit) {
      if (isFinal) return;
      /** @type {Api.TaskTimeline} */
      const timeline = await get(path("tasks", id, "timeline"), { logs: "false" });
      known = timeline;
      isFinal = Boolean(timeline.ended_at) && timeline.attempts.every((each) => each.outcome);
      draw(timeline, gasLimit);
    },
  };
}
