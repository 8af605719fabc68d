// SPDX-License-Identifier: Apache-2.0
// Draws a pipeline as a graph, with each stage below those that it waits for.

import { make, makeButton, note, section, show, state, unseen } from "../dom.js";
import { hasEnded, idOf, nameOf, outcomeOf, workLink } from "../tasks/table.js";
import { doubtMarks, isInDoubt, warning } from "../trust/doubt.js";
import { shape } from "../ui/chart.js";
import { retryPipeline } from "./retry.js";
import { findPipeline, updateStages } from "./stages.js";

const kSearchIntervalMs = 10_000;
// Sizes in rem.
const kWidth = 9.5;
const kHeight = 4.75;
const kColumn = 10.25;
const kRow = 6.75;

/** @typedef {import("./stages.js").Pipeline} Pipeline */
/** @typedef {import("./stages.js").Stage & {x: number, row: number}} Box `x` is its centre. */

/** @param {Pipeline} pipeline */
function layOut({ stages }) {
  /** @type {Map<string, Box>} */
  const boxes = new Map();
  /** @type {Box[][]} */
  const rows = [];
  /** @type {Map<string, number>} */
  const depths = new Map();
  // A retry is newer than the stages that waited for its first try, so ids do not give the order.
  /** @type {(id: string) => number} */
  const depthOf = (id) => {
    if (!depths.has(id)) {
      depths.set(id, 0);
      depths.set(id, 1 + Math.max(-1, ...(stages.get(id)?.after ?? []).map(depthOf)));
    }
    return depths.get(id) ?? 0;
  };
  const ordered = [...stages].sort(([a], [b]) => depthOf(a) - depthOf(b) || (a < b ? -1 : 1));
  for (const [id, stage] of ordered) {
    const row = depthOf(id);
    const box = { ...stage, row, x: 0 };
    boxes.set(id, box);
    rows[row] = [...(rows[row] ?? []), box];
  }
  const width = kColumn * Math.max(2, ...rows.map((row) => row.length));
  for (const row of rows) {
    for (const [index, box] of row.entries())
      box.x = width / 2 + kColumn * (index - (row.length - 1) / 2);
  }
  return { boxes, width, height: kRow * (rows.length - 1) + kHeight };
}

/** @type {(from: Box, to: Box) => Element} */
function arrow(from, to) {
  const [top, bottom] = [from.row * kRow + kHeight, to.row * kRow];
  const middle = (top + bottom) / 2;
  // An arrow that skips a row goes along the edge, where no stage can hide it.
  const way =
    to.row - from.row > 1
      ? `v.4H.1V${bottom - 0.7}H${to.x}`
      : `C${from.x} ${middle} ${to.x} ${top} ${to.x} ${bottom - 0.4}`;
  return shape("path", { d: `M${from.x} ${top}${way}V${bottom}m-.25 -.35l.25 .35l.25 -.35` });
}

/** @type {(pipeline: Pipeline, current: string) => HTMLElement} */
function graph(pipeline, current) {
  const { boxes, width, height } = layOut(pipeline);
  const arrows = shape("svg", { viewBox: `0 0 ${width} ${height}`, "aria-hidden": "true" });
  const retried = new Set(pipeline.retries.values());
  const cards = [...boxes].map(([id, box]) => {
    const earlier = box.after.flatMap((each) => boxes.get(each) ?? []);
    arrows.append(...earlier.map((from) => arrow(from, box)));
    const card = make(
      "li",
      { "aria-current": id === current && "step", class: isInDoubt(box.work) && "doubted" },
      [
        workLink(box.work),
        [state(box.work.status), retried.has(id) && make("small", { class: "soft" }, " retry")],
        outcomeOf(box.work),
      ].map((line) => make("div", {}, line)),
      earlier.length > 0 && unseen(`after ${earlier.map(({ work }) => nameOf(work)).join(", ")}`),
    );
    Object.assign(card.style, {
      left: `${box.x - kWidth / 2}rem`,
      top: `${box.row * kRow}rem`,
      width: `${kWidth}rem`,
      height: `${kHeight}rem`,
    });
    return card;
  });
  const drawing = make("div", {}, arrows, make("ol", {}, cards));
  Object.assign(drawing.style, { width: `${width}rem`, height: `${height}rem` });
  return make("div", { class: "panel graph" }, drawing);
}

/**
 * Creates the section for the pipeline of a task or set. It is empty if there are no other stages.
 * @param {Session} session
 */
export function pipelineSection(session) {
  const element = make("div");
  /** @type {Pipeline | null} */
  let known = null;
  let searchedAt = 0;
  let knownDoubt = "";
  /** @param {Work} work */
  async function refresh(work) {
    const mayHaveGrown = !hasEnded(work) || (known?.stages.size ?? 0) > 1;
    // A caught node or a repair also changes stages that have completed.
    const doubt = String([work.suspect, work.suspect_inputs]);
    if (doubt !== knownDoubt) searchedAt = 0;
    knownDoubt = doubt;
    if (!known || (mayHaveGrown && Date.now() - searchedAt > kSearchIntervalMs)) {
      known = await findPipeline(work);
      searchedAt = Date.now();
    } else if (known.stages.size > 1) {
      await updateStages(known);
    }
    const pipeline = known;
    const versions = [...pipeline.stages].map(([id, stage]) => [
      id,
      { ...stage.work, result: null },
    ]);
    const mayRetry = session.maySubmit && hasEnded(work) && work.status !== "completed";
    const retry = async () => {
      await retryPipeline(work);
      searchedAt = 0;
    };
    show(
      element,
      [versions, mayRetry],
      () =>
        pipeline.stages.size > 1 &&
        section(
          "Pipeline",
          graph(pipeline, pipeline.retries.get(idOf(work)) ?? idOf(work)),
          [...layOut(pipeline).boxes.values()].map(
            ({ work: each }) => isInDoubt(each) && warning(workLink(each), ":", doubtMarks(each)),
          ),
          pipeline.isPartial &&
            note("There may be more stages. Open the last one to see those before it."),
          mayRetry && make("p", {}, makeButton("Run the pipeline again from here", retry)),
        ),
    );
  }
  return { element, refresh };
}
