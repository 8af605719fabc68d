// SPDX-License-Identifier: Apache-2.0
// Changes a part of the page under a user who is reading it: the selection, the focus, open
// details and scroll positions stay as they were.

const kFocusable = "a, button, input, select, summary, textarea, [tabindex]";
const kStateful = "details, pre, .table, .graph";

/** @type {(a: string, b: string) => number} */
function commonStart(a, b) {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return length;
}

/**
 * Changes a text from its first difference on, so that a selection before that is not touched.
 * @type {(node: Text, text: string) => void}
 */
export function rewrite(node, text) {
  if (node.data === text) return;
  const same = commonStart(node.data, text);
  node.replaceData(same, node.length - same, text.slice(same));
}

/**
 * Like setting `textContent`, for an element that holds only text.
 * @type {(element: Element, text: string) => void}
 */
export function setText(element, text) {
  if (element.firstChild instanceof Text) rewrite(element.firstChild, text);
  else element.textContent = text;
}

// --- The selection

/** @typedef {[node: Node, offset: number]} Point */

/**
 * Counts the characters of `root` before a point.
 * @type {(root: Element, point: Point) => number}
 */
function offsetOf(root, point) {
  const before = new Range();
  before.setStart(root, 0);
  before.setEnd(...point);
  return before.toString().length;
}

/**
 * Returns the point after `offset` characters. Between two texts, a start belongs to the second.
 * @type {(root: Element, offset: number, isStart: boolean) => Point}
 */
function pointAt(root, offset, isStart) {
  const texts = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  let left = offset;
  while (texts.nextNode()) {
    const { length } = /** @type {Text} */ (texts.currentNode);
    if (left < length || (left === length && !isStart)) return [texts.currentNode, left];
    left -= length;
  }
  return [root, root.childNodes.length];
}

/**
 * Returns where the characters from `start` to `end` are in a changed text. If they have changed
 * themselves, their limits keep their distance from the unchanged beginning or end.
 * @type {(before: string, after: string, start: number, end: number) => number[]}
 */
function relocate(before, after, start, end) {
  const same = commonStart(before, after);
  /** @param {number} offset */
  const moved = (offset) =>
    offset <= same ? offset : Math.max(same, offset + after.length - before.length);
  const [part, guess] = [before.slice(start, end), moved(start)];
  const [nearest] = [after.lastIndexOf(part, guess), after.indexOf(part, guess)]
    .filter((found) => found >= 0)
    .sort((a, b) => Math.abs(a - guess) - Math.abs(b - guess));
  return nearest === undefined ? [guess, moved(end)] : [nearest, nearest + part.length];
}

/** @param {Element} element */
export function hasSelection(element) {
  const selection = getSelection();
  return selection?.isCollapsed === false && selection.containsNode(element, true);
}

/** @param {Element} root */
function rememberSelection(root) {
  const selection = getSelection();
  if (!selection || selection.isCollapsed) return null;
  const range = selection.getRangeAt(0);
  /** @type {Point[]} */
  const ends = [
    [range.startContainer, range.startOffset],
    [range.endContainer, range.endOffset],
  ];
  const isInside = ends.map(([node]) => root.contains(node));
  if (!isInside.includes(true)) return null;
  const isBackward = selection.anchorNode === ends[1][0] && selection.anchorOffset === ends[1][1];
  const [before, selected] = [root.textContent, range.toString()];
  const start = isInside[0] ? offsetOf(root, ends[0]) : 0;
  const end = isInside[1] ? offsetOf(root, ends[1]) : before.length;
  return () => {
    // Setting a selection that has survived would disturb a user who is still dragging it.
    if (selection.rangeCount > 0 && selection.getRangeAt(0).toString() === selected) return;
    const [first, last] = relocate(before, root.textContent, start, end).map((offset, index) =>
      isInside[index] ? pointAt(root, offset, index === 0) : ends[index],
    );
    if (isBackward) selection.setBaseAndExtent(...last, ...first);
    else selection.setBaseAndExtent(...first, ...last);
  };
}

// --- Elements

/**
 * Returns the matching elements under names that their successors will have too.
 * @type {(root: Element, selector: string) => Map<string, HTMLElement>}
 */
function byName(root, selector) {
  const named = new Map();
  for (const each of root.querySelectorAll(selector)) {
    const label = each.matches("a, button, summary") ? each.textContent : each.className;
    let name = `${each.tagName} ${each.ariaLabel ?? each.getAttribute("href") ?? label}`;
    while (named.has(name)) name += "+";
    named.set(name, each);
  }
  return named;
}

/** @param {Element} root */
function rememberFocus(root) {
  const focused = document.activeElement;
  if (focused === root || !root.contains(focused)) return null;
  const before = [...byName(root, kFocusable)];
  const index = before.findIndex(([, each]) => each === focused);
  return () => {
    const after = byName(root, kFocusable);
    // A button that is gone has often made way for its opposite, such as Resume for Pause.
    const successor = after.get(before[index]?.[0]) ?? [...after.values()][index];
    if (document.activeElement !== focused) successor?.focus({ preventScroll: true });
  };
}

/** @param {Element} root */
function rememberPanes(root) {
  const before = [...byName(root, kStateful)].map(([name, each]) => ({
    name,
    isOpen: each.hasAttribute("open"),
    scroll: { left: each.scrollLeft, top: each.scrollTop },
  }));
  return () => {
    const after = byName(root, kStateful);
    for (const { name, isOpen, scroll } of before) {
      const pane = after.get(name);
      if (pane instanceof HTMLDetailsElement) pane.open = isOpen;
      else if (scroll.left || scroll.top) pane?.scrollTo(scroll);
    }
  };
}

/**
 * Calls `change`, which may replace anything inside `root`, and puts the user back where they were.
 * @type {(root: Element, change: () => void) => void}
 */
export function redraw(root, change) {
  const restorers = [rememberPanes(root), rememberFocus(root), rememberSelection(root)];
  change();
  for (const restore of restorers) restore?.();
}
