// Helpers that create DOM elements and format numbers. All text becomes text nodes, so strings from clients are never parsed as HTML.

const SVG = "http://www.w3.org/2000/svg";

/** @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)> | null} Props */

/**
 * @template {Element} E
 * @param {E} node
 * @param {Props | undefined} props
 * @param {(Child | Child[])[]} children
 */
function fill(node, props, children) {
  for (const [name, value] of Object.entries(props ?? {})) {
    if (typeof value === "function") node.addEventListener(name.slice("on".length), value);
    else if (value === true) node.setAttribute(name, "");
    else if (value !== false && value != null) node.setAttribute(name, String(value));
  }
  node.append(...children.flat().filter((c) => c != null && c !== false).filter((c) => c !== ""));
  return node;
}

/** @type {<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, props?: Props, ...children: (Child | Child[])[]) => HTMLElementTagNameMap[Tag]} */
export const el = (tag, props, ...children) => fill(document.createElement(tag), props, children);
/** @type {<Tag extends keyof SVGElementTagNameMap>(tag: Tag, props?: Props, ...children: (Child | Child[])[]) => SVGElementTagNameMap[Tag]} */
export const svg = (tag, props, ...children) => fill(document.createElementNS(SVG, tag), props, children);

/**
 * setText sets the text of node only if it differs, which avoids needless rendering.
 * @param {Node} node
 * @param {string | number} value
 */
export function setText(node, value) {
  const text = String(value);
  if (node.textContent !== text) node.textContent = text;
}

/**
 * patch sets the children of parent. Unchanged children stay in the DOM, so that they keep their focus and text selection.
 * @param {Element} parent
 * @param {(Node | string)[]} children
 */
export function patch(parent, children) {
  const next = children.filter(Boolean).map((child) => (typeof child === "string" ? new Text(child) : child));
  for (const [i, child] of next.entries()) {
    const present = parent.childNodes[i];
    if (!present) parent.append(child);
    else if (!present.isEqualNode(child)) present.replaceWith(child);
  }
  while (parent.childNodes.length > next.length) parent.lastChild?.remove();
}

/**
 * throttled returns a function that calls draw at once, and then at most once in a period.
 * @param {() => void} draw
 * @param {number} [period] is in milliseconds
 */
export function throttled(draw, period = 200) {
  let pausing = false;
  let wanted = false;
  return function request() {
    wanted = pausing;
    if (pausing) return;
    pausing = true;
    draw();
    setTimeout(() => {
      pausing = false;
      if (wanted) request();
    }, period);
  };
}

/**
 * byId returns an element of index.html.
 * @param {string} id
 */
export function byId(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no element ${id}`);
  return found;
}

const numbers = new Intl.NumberFormat("en");
/** @type {(n: number) => string} */
export const count = (n) => numbers.format(n);
/** @type {(n: number, one: string) => string} */
export const plural = (n, one) => `${count(n)} ${one}${n === 1 ? "" : "s"}`;

/**
 * rate formats a rate per second: 0, 0.4, 12, 1,040.
 * @param {number} r
 */
export const rate = (r) => (r > 0 && r < 9.95 ? r.toFixed(1).replace(/\.0$/, "") : count(Math.round(r)));

/**
 * duration formats a time in milliseconds: <0.1 ms, 2.5 ms, 120 ms, 1.2 s.
 * @param {number} ms
 */
export function duration(ms) {
  if (ms < 0.1) return "<0.1 ms";
  if (ms >= 1000) return rate(ms / 1000) + " s";
  return (ms < 10 ? ms.toFixed(1) : count(Math.round(ms))) + " ms";
}

/**
 * callCells returns the texts of four table cells: calls per second, error percentage, p99 latency, and waiting calls.
 * The text of an unknown value is empty.
 * @param {CallFigures | undefined} f
 */
export function callCells(f) {
  if (!f) return ["", "", "", ""];
  const share = (100 * f.errors) / f.calls;
  return [
    f.known === false ? "" : rate(f.calls),
    f.calls > 0 ? (share > 0 && share < 0.1 ? "<0.1" : share.toFixed(share < 9.95 ? 1 : 0).replace(/\.0$/, "")) + "%" : "",
    f.p99 == null ? "" : duration(f.p99),
    f.waiting ? count(f.waiting) : "",
  ];
}

const clockFormat = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3 });
/** @param {number} at */
export const clock = (at) => clockFormat.format(at);

/**
 * ago formats the time that has passed since a timestamp: 12s, 5m, 3h, 8d.
 * @param {number} at is in milliseconds since 1970
 */
export function ago(at) {
  const s = Math.max(0, Math.round((Date.now() - at) / 1000));
  if (s < 120) return s + "s";
  if (s < 7200) return Math.floor(s / 60) + "m";
  if (s < 172800) return Math.floor(s / 3600) + "h";
  return Math.floor(s / 86400) + "d";
}

export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
