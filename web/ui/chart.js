// SPDX-License-Identifier: Apache-2.0
// Small SVG charts: bars over time, and curves over rounds.

import { duration, make } from "../dom.js";

const kSvg = "http://www.w3.org/2000/svg";

/**
 * @param {string} tag
 * @param {Record<string, string>} attributes
 */
export function shape(tag, attributes) {
  const element = document.createElementNS(kSvg, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return element;
}

/**
 * Returns evenly spaced round values, of which the first and the last enclose `values`.
 * @param {number[]} values
 */
function ticksFor(values) {
  // A constant would lie on the axis and look like zero.
  const enclosed = new Set(values).size === 1 ? [0, ...values] : values;
  const [lowest, highest] = [Math.min(...enclosed), Math.max(...enclosed)];
  const span = Math.max(highest - lowest, Math.abs(highest) / 100) || 1;
  const least = Math.max(span / 3, values.every(Number.isInteger) ? 1 : 1e-300);
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  const first = Math.floor(lowest / step);
  const length = Math.max(2, Math.ceil(highest / step) - first + 1);
  return Array.from({ length }, (_, index) => (first + index) * step);
}

/**
 * Draws the caption and the axes around a drawing of 100 by 100 units.
 * @param {object} figure
 * @param {string} figure.title
 * @param {string} figure.summary
 * @param {number[]} figure.values
 * @param {(value: number) => string} figure.write Formats a value.
 * @param {string[]} figure.ends The labels of the horizontal axis.
 * @param {(y: (value: number) => number) => Element[]} figure.draw
 * @param {(x: number) => string} figure.describe Describes what is under the pointer.
 */
function figure({ title, summary, values, write, ends, draw, describe }) {
  const ticks = ticksFor(values).reverse();
  /** @param {number} value */
  const y = (value) => (100 * (ticks[0] - value)) / (ticks[0] - ticks[ticks.length - 1]);
  const range = `from ${write(Math.min(...values))} to ${write(Math.max(...values))}`;
  const drawing = shape("svg", {
    viewBox: "0 0 100 100",
    preserveAspectRatio: "none",
    role: "img",
    "aria-label": `${title}: ${summary}; values ${range}`,
  });
  const grid = ticks.map((tick) => `M0 ${y(tick)}H100`).join("");
  drawing.append(shape("path", { d: grid, class: "grid" }), ...draw(y));
  const caption = make("span", { class: "soft" }, summary);
  drawing.addEventListener("pointermove", ({ clientX }) => {
    const { left, width } = drawing.getBoundingClientRect();
    caption.textContent = describe((100 * (clientX - left)) / width) || summary;
  });
  drawing.addEventListener("pointerleave", () => caption.replaceChildren(summary));
  /** @type {(kind: string, labels: string[]) => HTMLElement} */
  const axis = (kind, labels) =>
    make(
      "div",
      { class: `axis ${kind}`, "aria-hidden": "true" },
      labels.map((label) => make("span", {}, label)),
    );
  return make(
    "figure",
    { class: "panel chart" },
    make("figcaption", {}, make("strong", {}, title), caption),
    axis("values", ticks.map(write)),
    drawing,
    axis("ends", ends),
  );
}

/**
 * Draws a bar chart over time, with the newest value on the right and the last series in front.
 * @param {object} chart
 * @param {string} chart.title
 * @param {string} chart.summary
 * @param {{name: string, kind: string, values: number[]}[]} chart.series
 * @param {(value: number) => string} chart.write
 * @param {number} chart.slots How many bars fill the width.
 * @param {number} chart.from When the first bar began, in milliseconds.
 * @param {number} chart.intervalMs
 */
export function barChart({ title, summary, series, write, slots, from, intervalMs }) {
  const width = 100 / slots;
  const unused = slots - series[0].values.length;
  return figure({
    ...{ title, summary, write },
    values: [0, ...series.flatMap((each) => each.values)],
    ends: [`${duration(slots * intervalMs)} ago`, `${duration(intervalMs)} per bar`, "now"],
    draw: (y) =>
      series.map(({ kind, values }) => {
        const bars = values.map((value, i) =>
          value > 0 ? `M${(unused + i) * width} 100V${y(value)}h${0.8 * width}V100z` : "",
        );
        return shape("path", { d: bars.join(""), class: kind });
      }),
    describe(x) {
      const index = Math.floor(x / width) - unused;
      if (!(index in series[0].values)) return "";
      const values = series.map((each) => `${write(each.values[index])} ${each.name}`);
      return `${new Date(from + index * intervalMs).toLocaleTimeString()}: ${values.join(", ")}`;
    },
  });
}

/**
 * @typedef {object} Point
 * @property {number} round
 * @property {number} value
 * @property {string} [covers] What the value covers, such as "3 sites".
 * @property {boolean} [isMarked] Whether it cannot be compared with the other points.
 */

/** @param {number} value */
export const significant = (value) =>
  String(Number.isInteger(value) ? value : Number(value.toPrecision(4)));

/**
 * Draws a value over rounds. There must be at least one point, and the points must be in order.
 * @type {(title: string, points: Point[]) => HTMLElement}
 */
export function curve(title, points) {
  const [first, last] = [points[0], points[points.length - 1]];
  /** @param {Point} point */
  const x = ({ round }) => (100 * (round - first.round)) / (last.round - first.round || 1);
  /** @param {Point} point */
  const tell = ({ round, value, covers }) =>
    `${significant(value)} in round ${round}${covers ? ` (${covers})` : ""}`;
  return figure({
    title,
    summary: tell(last),
    values: points.map(({ value }) => value),
    write: significant,
    ends: [...new Set([first, last])].map(({ round }) => `round ${round}`),
    draw(y) {
      /** @param {Point} point */
      const place = (point) => `${x(point)} ${y(point.value)}`;
      /** @param {Point[]} some */
      const dots = (some) => some.map((point) => `M${place(point)}h0`).join("");
      const marked = points.filter((point) => point.isMarked);
      return [
        shape("path", { d: `M${points.map(place).join("L")}`, class: "curve" }),
        shape("path", { d: dots(points), class: "curve dots" }),
        shape("path", { d: dots(marked), class: "curve dots marked" }),
      ];
    },
    describe: (at) =>
      tell(points.reduce((a, b) => (Math.abs(x(a) - at) < Math.abs(x(b) - at) ? a : b))),
  });
}
