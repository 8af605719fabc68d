// SPDX-License-Identifier: Apache-2.0
// Bars over time, as small SVG charts.

import { make } from "./dom.js";

const kSvg = "http://www.w3.org/2000/svg";

/**
 * @param {string} tag
 * @param {Record<string, string>} attributes
 */
function shape(tag, attributes) {
  const element = document.createElementNS(kSvg, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return element;
}

/**
 * Draws all bars of a series as one path, `slots` wide and aligned to the right.
 * @param {number[]} values
 * @param {number} highest
 * @param {number} slots
 * @param {string} kind
 */
function bars(values, highest, slots, kind) {
  const left = slots - values.length;
  const path = values
    .map((value, i) =>
      value > 0 ? `M${left + i + 0.1} 100V${100 - (96 * value) / highest}h.8V100z` : "",
    )
    .join("");
  return shape("path", { d: path, class: kind });
}

/**
 * Draws a bar chart over time. The first series is drawn in front.
 * @param {object} chart
 * @param {string} chart.title
 * @param {{name: string, kind: string, values: number[]}[]} chart.series
 * @param {number} chart.slots
 * @param {(value: number) => string} chart.write Formats a value.
 * @param {number[]} chart.begins When each slot began, in milliseconds.
 * @param {string} chart.total
 */
export function chart({ title, series, slots, write, begins, total }) {
  const highest = Math.max(...series.flatMap((each) => each.values), 0);
  const drawing = shape("svg", {
    viewBox: `0 0 ${slots} 100`,
    preserveAspectRatio: "none",
    role: "img",
  });
  const summary = `${title}: ${total}, at most ${write(highest)} in 30 s`;
  drawing.setAttribute("aria-label", summary);
  for (const each of [...series].reverse()) {
    drawing.append(bars(each.values, highest || 1, slots, each.kind));
  }
  const value = make("span", { class: "soft" }, total);
  /** @param {PointerEvent} event */
  const point = (event) => {
    const place = drawing.getBoundingClientRect();
    const slot = Math.floor(((event.clientX - place.left) / place.width) * slots);
    const index = slot - (slots - begins.length);
    if (index < 0 || index >= begins.length) return;
    const time = new Date(begins[index]).toLocaleTimeString([], {
      hour: "2-digit",
      minute: "2-digit",
      second: "2-digit",
    });
    const values = series.map((each) => `${each.name} ${write(each.values[index])}`);
    value.textContent = `${time}: ${values.join(", ")}`;
  };
  drawing.addEventListener("pointermove", point);
  drawing.addEventListener("pointerleave", () => {
    value.textContent = total;
  });
  return make(
    "figure",
    { class: "panel chart" },
    make("figcaption", {}, make("strong", {}, title), value),
    drawing,
    make(
      "div",
      { class: "axis", "aria-hidden": "true" },
      make("span", {}, "1 h ago"),
      make("span", {}, "now"),
    ),
  );
}

/** @typedef {{x: number, y: number}} Point */

/**
 * Draws a value over rounds. There must be at least one point, and the points must be in order.
 * @param {{title: string, points: Point[]}} curve
 */
export function curve({ title, points }) {
  /** @param {number} value */
  const write = (value) => (Number.isInteger(value) ? String(value) : value.toPrecision(3));
  const values = points.map(({ y }) => y);
  const [lowest, highest] = [Math.min(...values), Math.max(...values)];
  const [first, last] = [points[0], points[points.length - 1]];
  /** @param {Point} point */
  const across = ({ x }) => (last.x === first.x ? 50 : (100 * (x - first.x)) / (last.x - first.x));
  /** @param {Point} point */
  const up = ({ y }) => (highest === lowest ? 50 : 96 - (92 * (y - lowest)) / (highest - lowest));
  const drawing = shape("svg", {
    viewBox: "0 0 100 100",
    preserveAspectRatio: "none",
    role: "img",
  });
  const range = `from ${write(lowest)} to ${write(highest)}`;
  drawing.setAttribute("aria-label", `${title}: ${write(last.y)} in round ${last.x}, ${range}`);
  const line = points
    .map((point) => `${across(point).toFixed(2)},${up(point).toFixed(2)}`)
    .join(" ");
  drawing.append(shape("polyline", { points: line, "vector-effect": "non-scaling-stroke" }));
  return make(
    "figure",
    { class: "panel chart" },
    make(
      "figcaption",
      {},
      make("strong", {}, title),
      make("span", { class: "soft" }, `${write(last.y)}, ${range}`),
    ),
    drawing,
    make(
      "div",
      { class: "axis", "aria-hidden": "true" },
      make("span", {}, `round ${first.x}`),
      make("span", {}, `round ${last.x}`),
    ),
  );
}
