// The page's entry point. It shows the view that the URL fragment selects, and handles the header and the keyboard shortcuts.
import { byId, el, patch, plural, setText, time } from "./dom.js";
import { connect, serving, stale, store, watch } from "./store.js";
import { callsView } from "./calls.js";
import { sentence } from "./events.js";
import { eventsView } from "./incidents.js";
import { enter, restoreScroll } from "./memory.js";
import { overview } from "./overview.js";
import { headline } from "./problems.js";
import { serviceView } from "./service.js";
import { proceduresView } from "./procedures.js";
import { procedureView } from "./procedure.js";
import { realmView } from "./realm.js";

const main = byId("main");
const name = byId("name");
const state = byId("state");
const outage = byId("outage");
const announce = byId("announce");
/**
 * views maps the first segment of the URL fragment to a view's title, its constructor, the navigation tab to highlight, and
 * the number of further segments that the view needs.
 * @type {Record<string, {title: string, make: (path: string[]) => View, tab: string, segments?: number}>}
 */
const views = {
  services: { title: "Services", make: overview, tab: "services" },
  service: { title: "Service", make: serviceView, tab: "services", segments: 1 },
  events: { title: "Incidents", make: eventsView, tab: "events" },
  procedures: { title: "Procedures", make: proceduresView, tab: "procedures" },
  procedure: { title: "Procedure", make: procedureView, tab: "procedures", segments: 3 },
  calls: { title: "Calls", make: callsView, tab: "calls" },
  realm: { title: "Sessions & topics", make: realmView, tab: "realm" },
  unknown: { title: "No such view", make: unknownView, tab: "" },
};

const tabs = [...byId("nav").querySelectorAll("a")]; // the keys 1, 2 and so on open them in this order

/** @type {View | undefined} */
let view;
let kind = "services"; // the current view's key in views
/** @type {string | undefined} */
let currentHash; // the URL fragment of the current view

/** @returns {View} */
function unknownView() {
  const node = el("p", { role: "status" }, "This address names no view. ", el("a", { href: "#/" }, "Show the services →"));
  return { node, update() {} };
}

/**
 * decodeSegment decodes a segment of the URL fragment. A segment that is not validly encoded, such as "100%", is taken literally.
 * @param {string} segment
 */
function decodeSegment(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function openView() {
  if (location.hash === currentHash) return;
  currentHash = location.hash;
  const [path] = location.hash.replace(/^#\/?/, "").split("?");
  const [first, ...segments] = (path || "services").split("/").map(decodeSegment);
  kind = Object.hasOwn(views, first) && segments.length >= (views[first].segments ?? 0) ? first : "unknown";
  view?.close?.();
  enter(kind === "procedures" ? kind : undefined); // the link "← Procedures" also returns to the list as the user left it
  view = views[kind].make(segments);
  main.replaceChildren(view.node);
  view.update({ cluster: true, services: true, history: true, set: true, procedures: new Set(store.procedures.keys()), activity: true, events: store.events });
  for (const a of tabs) {
    if (a.getAttribute("data-view") === views[kind].tab) a.setAttribute("aria-current", "page");
    else a.removeAttribute("aria-current");
  }
  updateTitle();
  updateOutage();
  watch(view.wanted?.());
  restoreScroll();
}

function updateTitle() {
  const shown = store.cluster?.name ?? "wamp";
  setText(name, shown);
  document.title = `${views[kind].title} – ${shown}`;
}

// updateOutage marks the rows as old unless the cluster is known to serve. Views without a headline of their own then get it too.
function updateOutage() {
  const line = store.live && serving() !== "Served" && store.cluster?.headline.kind !== "idle" ? store.cluster?.headline : undefined;
  main.classList.toggle("unsure", !!line);
  outage.hidden = !line || kind === "services";
  patch(outage, line && !outage.hidden ? [headline(line)] : []);
}

function updateStatusPill() {
  const c = store.cluster;
  let tone = "wait", text = "connecting…";
  if (!store.live && c) text = "not live: reconnecting…";
  else if (store.live && c && c.headline.kind !== "idle") {
    const ready = c.routers.filter((r) => r.state === "ready").length;
    const good = c.serving === "Served" && ready >= c.replicas && !c.problems.length;
    tone = good ? "good" : !ready || c.problems.some((p) => p.severity === "error") ? "bad" : "warning";
    text = `${good ? "✓" : "!"} ${ready} of ${plural(c.replicas, "router")} ready`;
    if (c.problems.length) text += `, ${plural(c.problems.length, "problem")}`;
  }
  main.classList.toggle("stale", stale());
  const reason = store.live ? "no router answers" : `the server of this page has not answered since ${time(store.heardAt)}`;
  setText(byId("stale"), stale() ? `Not live: ${reason}. This is the last known state.` : "");
  byId("stale").hidden = !stale();
  state.className = "pill " + tone;
  setText(state, text);
}

connect((changed) => {
  if (changed.cluster || changed.live) {
    updateStatusPill();
    updateOutage();
    updateTitle();
  }
  for (const e of changed.events ?? []) {
    if (e.kind === "takeover" && Date.now() - e.at < 2000) announce.replaceChildren(...sentence(e, true));
  }
  view?.update(changed);
  if (view?.wanted && (changed.set || changed.procedures || changed.services)) watch(view.wanted());
});

// The header is sticky, so the browser must scroll a focused element to below it.
const header = /** @type {HTMLElement} */ (document.querySelector("header"));
new ResizeObserver(() => { document.documentElement.style.scrollPaddingTop = `${header.offsetHeight + 8}px`; }).observe(header);

addEventListener("hashchange", openView);
document.querySelector(".skip")?.addEventListener("click", (e) => {
  e.preventDefault(); // following the link would change the URL fragment, and thus the view
  main.focus();
});
addEventListener("keydown", (e) => {
  if (e.ctrlKey || e.metaKey || e.altKey || e.target instanceof HTMLInputElement || e.target instanceof HTMLSelectElement) return;
  const tab = tabs[Number(e.key) - 1];
  if (tab) location.hash = tab.hash;
  else if (e.key === "/") {
    if (kind === "services" || kind === "procedure") {
      location.hash = "#/procedures";
      openView();
    }
    const search = document.querySelector("input[type=search]:not([hidden])");
    if (search instanceof HTMLElement) search.focus();
  } else if (e.key === "Escape" && kind === "procedure") location.hash = "#/procedures";
  else if (e.key === "Escape" && kind === "service") location.hash = "#/";
  else return;
  e.preventDefault();
});
openView();
updateStatusPill();
