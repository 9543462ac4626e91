// Helpers that create DOM elements and format numbers. All text becomes text nodes, so strings from clients are never parsed as HTML.

const SVG = "http://www.w3.org/2000/svg";

/** @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)> | null} Props */

/**
 * handlers maps an element to its event handlers, by event type. patch can move a handler to another element, so a handler
 * must find its element through event.currentTarget.
 * @type {WeakMap<EventTarget, Record<string, (event: Event) => unknown>>}
 */
const handlers = new WeakMap();

/**
 * @this {EventTarget}
 * @param {Event} event
 */
function dispatch(event) {
  handlers.get(this)?.[event.type]?.(event);
}

/**
 * @param {Element} node
 * @param {Record<string, (event: Event) => unknown>} byType
 */
function setHandlers(node, byType) {
  handlers.set(node, byType);
  for (const type of Object.keys(byType)) node.addEventListener(type, dispatch);
}

/**
 * @template {Element} E
 * @param {E} node
 * @param {Props | undefined} props
 * @param {(Child | Child[])[]} children
 */
function fill(node, props, children) {
  for (const [name, value] of Object.entries(props ?? {})) {
    if (typeof value === "function") setHandlers(node, { ...handlers.get(node), [name.slice("on".length)]: value });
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
 * patch makes the children of parent look like the given new nodes. It updates the present nodes in place, so that they keep the
 * focus and the text selection. Give the items of a list the attribute data-key, so that each keeps its node when the order changes.
 * @param {Element} parent
 * @param {(Node | string)[]} children
 */
export function patch(parent, children) {
  /** @type {Map<string, ChildNode[]>} */
  const unused = new Map();
  for (const present of parent.childNodes) {
    const identity = identityOf(present);
    const alike = unused.get(identity) ?? [];
    alike.push(present);
    unused.set(identity, alike);
  }
  const next = children.filter(Boolean).map((child) => {
    const wanted = typeof child === "string" ? new Text(child) : child;
    const present = unused.get(identityOf(wanted))?.shift();
    if (present) update(present, wanted);
    return present ?? wanted;
  });
  for (const node of [...unused.values()].flat()) node.remove();
  arrange(parent, next);
}

/**
 * identityOf returns a text that is equal for two nodes if one may be updated to look like the other. A link never gets another target.
 * @param {Node} node
 */
function identityOf(node) {
  return node instanceof Element ? `${node.nodeName} ${node.getAttribute("data-key") ?? node.getAttribute("href") ?? ""}` : node.nodeName;
}

/**
 * update gives present the attributes, event handlers and content of wanted.
 * @param {Node} present
 * @param {Node} wanted
 */
function update(present, wanted) {
  if (present.isEqualNode(wanted)) return;
  if (!(present instanceof Element && wanted instanceof Element)) {
    present.nodeValue = wanted.nodeValue;
    return;
  }
  for (const name of present.getAttributeNames()) {
    if (!wanted.hasAttribute(name)) present.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (present.getAttribute(name) !== value) present.setAttribute(name, value);
  }
  setHandlers(present, handlers.get(wanted) ?? {});
  patch(present, [...wanted.childNodes]);
}

/**
 * arrange puts nodes into parent in the given order. A node that is moved loses the focus, so the others move around the focused one.
 * @param {Element} parent has no children that are not in nodes
 * @param {Node[]} nodes
 */
function arrange(parent, nodes) {
  let place = parent.firstChild;
  for (const node of nodes) {
    if (node === place || node.contains(document.activeElement)) place = node.nextSibling;
    else parent.insertBefore(node, place);
  }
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

/**
 * nameText returns a name for a table cell. A long name wraps, and so neither widens its table nor squeezes other columns.
 * @param {string | undefined} name
 */
export const nameText = (name) => name && el("span", { class: "name" }, name);

const segmenter = new Intl.Segmenter("en");

/**
 * shorten returns text if it fits, or else "…" and the longest end of text that fits. It keeps the end, where the names of pods
 * differ, and never cuts an emoji or a letter with its accents.
 * @param {string} text
 * @param {(candidate: string) => boolean} fits
 */
export function shorten(text, fits) {
  if (fits(text)) return text;
  let end = "";
  for (const { segment } of [...segmenter.segment(text)].reverse()) {
    if (!fits(`…${segment}${end}`)) break;
    end = segment + end;
  }
  return `…${end}`;
}

const secondFormat = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const dayFormat = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });

/**
 * time formats a timestamp as a time of day, preceded by the date unless that is today.
 * @param {string | number} timestamp
 */
export function time(timestamp) {
  const at = new Date(timestamp);
  return at.toDateString() === new Date().toDateString() ? secondFormat.format(at) : `${dayFormat.format(at)}, ${secondFormat.format(at)}`;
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
