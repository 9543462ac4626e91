// The frame of the page: which view is shown, and what every view has around it.
import { plural, setText } from "./dom.js";
import { connect, stale, store, watch } from "./store.js";
import { sentence } from "./events.js";
import { clusterView } from "./cluster.js";
import { proceduresView } from "./procedures.js";
import { procedureView } from "./procedure.js";
import { realmView } from "./realm.js";

const main = document.getElementById("main");
const name = document.getElementById("name");
const state = document.getElementById("state");
const announce = document.getElementById("announce");
const titles = { cluster: "Cluster", procedures: "Procedures", procedure: "Procedure", realm: "Sessions & topics" };

let view = null;
let opened = null; // its hash

// A view has a node, update(changed), and perhaps shown() and close().
function open() {
  if (location.hash === opened) return;
  opened = location.hash;
  const [path] = location.hash.replace(/^#\/?/, "").split("?");
  const parts = path.split("/").map(decodeURIComponent);
  const kind = parts[0] || "cluster";
  const make = { cluster: clusterView, procedures: proceduresView, procedure: procedureView, realm: realmView }[kind] ?? clusterView;
  view?.close?.();
  view = make(parts.slice(1));
  view.kind = kind;
  main.replaceChildren(view.node);
  view.update({ cluster: true, set: true, procedures: new Set(store.procedures.keys()), activity: true, events: store.events });
  for (const a of document.querySelectorAll("#nav a")) {
    const here = a.dataset.view === kind || (kind === "procedure" && a.dataset.view === "procedures");
    if (here) a.setAttribute("aria-current", "page");
    else a.removeAttribute("aria-current");
  }
  title();
  watch(view.shown?.() ?? [], kind === "procedure");
  scrollTo(0, 0);
}

function title() {
  const shown = store.cluster?.name ?? "wamp";
  setText(name, shown);
  document.title = `${titles[view?.kind] ?? "wamp"} – ${shown}`;
}

function summary() {
  const c = store.cluster;
  let kind = "wait", text = "connecting…";
  if (!store.live && c) text = "not live: reconnecting…";
  else if (store.live && c) {
    const ready = c.routers.filter((r) => r.state === "ready").length;
    const good = ready >= c.replicas && !c.problems.length;
    kind = good ? "good" : "bad";
    text = `${good ? "✓" : "!"} ${ready} of ${plural(c.replicas, "router")} ready`;
    if (c.problems.length) text += `, ${plural(c.problems.length, "problem")}`;
  }
  main.classList.toggle("stale", stale());
  document.getElementById("stale").hidden = !stale();
  state.className = "pill " + kind;
  setText(state, text);
}

connect((changed) => {
  if (changed.cluster || changed.live) {
    summary();
    title();
  }
  for (const e of changed.events ?? []) {
    if (e.kind === "takeover" && Date.now() - e.at < 2000) announce.replaceChildren(...sentence(e, true));
  }
  view?.update(changed);
  if (view?.shown && (changed.set || changed.procedures)) watch(view.shown(), view.kind === "procedure");
});

addEventListener("hashchange", open);
addEventListener("keydown", (e) => {
  if (e.ctrlKey || e.metaKey || e.altKey || /^(INPUT|SELECT)$/.test(e.target.tagName)) return;
  const to = { 1: "#/", 2: "#/procedures", 3: "#/realm" }[e.key];
  if (to) location.hash = to;
  else if (e.key === "/") {
    if (view.kind === "cluster" || view.kind === "procedure") {
      location.hash = "#/procedures";
      open();
    }
    document.querySelector("input[type=search]")?.focus();
  } else if (e.key === "Escape" && view.kind === "procedure") location.hash = "#/procedures";
  else return;
  e.preventDefault();
});
open();
summary();
