// The cluster: what needs attention, the replicas with their links, and the latest events.
import { ago, el, plural, rate, setText, svg } from "./dom.js";
import { list } from "./events.js";
import { cards, serviceAddress } from "./problems.js";
import { store } from "./store.js";

const drawable = 12; // more replicas are only in the table
const minute = 60;
const labels = { calls: "calls/s", errors: "errors/s", sessions: "sessions", callees: "callees" };
const signs = { ready: "●", draining: "◐", minority: "!", starting: "○", connecting: "○" };

export function clusterView() {
  const problems = el("section", { class: "problems", "aria-label": "What needs attention" });
  const map = el("div", { class: "map" });
  const rows = el("tbody");
  const events = el("div");
  const serviceRows = el("tbody");
  const serviceHeads = [["Service"], ["Active instance"], ["Policy"], ["Instances", "number"], ["Procedures", "number"]].map(([text, kind]) => el("th", { class: kind }, text));
  const services = el("section", { hidden: true }, el("h2", null, "Services"),
    el("div", { class: "scroll" }, el("table", { class: "services stacked" }, el("thead", null, el("tr", null, serviceHeads)), serviceRows)));
  let listed = ""; // what the table of services shows
  const node = el("div", { class: "cluster" },
    problems,
    el("div", { class: "split" },
      map,
      el("div", { class: "scroll" },
        el("table", { class: "replicas stacked" },
          el("thead", null, el("tr", null,
            el("th", null, "Router"), el("th", null, "State"), el("th", { class: "number" }, "Calls/s"), el("th", { class: "number" }, "Errors/s"),
            el("th", { class: "number" }, "Sessions"), el("th", { class: "number" }, "Callees"),
            el("th", { class: "wide" }, "Last minute"))),
          rows))),
    services,
    el("section", null, el("h2", null, "Events"), events));
  const cells = new Map(); // by replica
  let sampled = 0;
  let attended = ""; // what the section of problems shows

  function row(name) {
    const c = { name: el("th", { scope: "row" }), state: el("td"), line: svg("polyline") };
    for (const key of ["sessions", "callees", "calls", "errors"]) c[key] = el("td", { class: "number", "data-label": labels[key] });
    c.row = el("tr", null, c.name, c.state, c.calls, c.errors, c.sessions, c.callees,
      el("td", { class: "wide" }, svg("svg", { class: "spark", viewBox: "0 0 118 24", "aria-hidden": "true" }, c.line)));
    cells.set(name, c);
    return c;
  }

  function draw(c) {
    const now = JSON.stringify([store.live, c.problems, c.routers.map((r) => r.state), c.problems.map((p) => p.since && ago(new Date(p.since)))]);
    if (now !== attended) problems.replaceChildren(...attention(c)); // else a link would lose the focus
    attended = now;
    if (c.routers.map((r) => r.name).join() !== [...cells.keys()].join()) {
      cells.clear();
      rows.replaceChildren(...c.routers.map((r) => row(r.name).row));
    }
    for (const r of c.routers) {
      const to = cells.get(r.name);
      to.name.replaceChildren(r.name, r.place ? el("small", null, r.place) : "");
      to.state.replaceChildren(el("span", { class: "state " + tone(r), title: r.why }, `${signs[r.state] ?? "✕"} ${r.state}`));
      setText(to.sessions, r.heard ? r.sessions : "–");
      setText(to.callees, r.callees);
    }
    const all = c.services ?? [];
    if (JSON.stringify(all) !== listed) serviceRows.replaceChildren(...all.map(serviceRow));
    listed = JSON.stringify(all);
    services.hidden = !all.length;
    map.hidden = c.routers.length > drawable || !c.routers.length;
    if (!map.hidden) map.replaceChildren(drawing(c.routers));
  }

  function counters() {
    const now = Date.now();
    const next = now - sampled >= 950;
    if (next) sampled = now;
    for (const [name, c] of cells) {
      const r = store.replicas[name];
      setText(c.calls, r ? rate(r.calls) : "–");
      setText(c.errors, r ? rate(r.errors) : "–");
      c.errors.classList.toggle("bad", !!r?.errors);
      if (next) {
        const past = store.history.get(name) ?? [];
        past.push(r?.calls ?? 0);
        if (past.length > minute) past.shift();
        store.history.set(name, past);
      }
    }
    if (next) sparks();
  }

  function sparks() {
    const top = Math.max(1, ...[...store.history.values()].flat());
    for (const [name, c] of cells) {
      const past = store.history.get(name) ?? [];
      const at = (v, i) => `${(minute - past.length + i) * 2},${(22 - (20 * v) / top).toFixed(1)}`;
      c.line.setAttribute("points", past.map(at).join(" "));
    }
  }

  return {
    node,
    update(changed) {
      if (changed.cluster && store.cluster) draw(store.cluster);
      if (changed.activity || changed.cluster) counters();
      if (changed.events) events.replaceChildren(list(store.events.slice(-30).reverse(), true));
    },
  };
}

function serviceRow(s) {
  const shared = s.invoke === "roundrobin" || s.invoke === "random";
  return el("tr", null,
    el("th", { scope: "row" }, el("a", { href: serviceAddress(s.service) }, s.service)),
    el("td", null, s.active ? "▶ " + s.active : shared ? "all" : "none"),
    el("td", null, s.invoke),
    el("td", { class: "number", "data-label": "instances" }, String(s.instances)),
    el("td", { class: "number", "data-label": "procedures" }, String(s.procedures)));
}

const tone = (r) => (r.state === "ready" ? "good" : ["draining", "starting", "connecting"].includes(r.state) ? "wait" : "bad");

function attention(c) {
  if (!store.live) return [];
  if (!c.problems.length) {
    const ready = c.routers.filter((r) => r.state === "ready").length;
    if (!ready || ready < c.replicas) return [el("p", { class: "quiet" }, `${ready} of ${plural(c.replicas, "router")} ready.`)];
    return [el("p", { class: "fine" }, `✓ ${plural(ready, "router")} ${ready === 1 ? "serves" : "act as one dealer"}. Nothing needs attention.`)];
  }
  return cards(c.problems, true);
}

// drawing shows the replicas in a circle, and a line for each link.
function drawing(routers) {
  const size = 340, middle = size / 2, radius = routers.length === 1 ? 0 : 112;
  const place = new Map(routers.map((r, i) => {
    const angle = (i / routers.length) * 2 * Math.PI - Math.PI / 2;
    return [r.name, [middle + radius * Math.cos(angle), middle + radius * Math.sin(angle)]];
  }));
  const lines = [], texts = [];
  let broken = 0;
  for (const [i, a] of routers.entries()) {
    for (const b of routers.slice(i + 1)) {
      const [there, back] = [a.links?.find((l) => l.to === b.name), b.links?.find((l) => l.to === a.name)];
      if (!there && !back) continue;
      const up = (there?.up ?? true) && (back?.up ?? true) && a.heard && b.heard;
      const via = there?.via || back?.via;
      const [x1, y1] = place.get(a.name), [x2, y2] = place.get(b.name);
      lines.push(svg("line", { x1, y1, x2, y2, class: up ? (via ? "via" : "up") : "down" }));
      if (!up) {
        broken++;
        texts.push(svg("text", { x: (x1 + x2) / 2, y: (y1 + y2) / 2 + 5, class: "broken" }, "✕"));
      }
    }
  }
  const nodes = routers.map((r) => {
    const [x, y] = place.get(r.name);
    return svg("g", { class: "node " + tone(r), transform: `translate(${x} ${y})` },
      svg("circle", { r: 38 }),
      svg("text", { y: -2, class: "title" }, r.name.length > 10 ? "…" + r.name.slice(-9) : r.name),
      svg("text", { y: 14 }, r.state));
  });
  const told = `${plural(routers.length, "router")}, ${broken ? plural(broken, "link") + " broken" : "all links stand"}`;
  const low = Math.max(...[...place.values()].map(([, y]) => y)) + 42, high = middle - radius - 42;
  return svg("svg", { viewBox: `0 ${high} ${size} ${low - high}`, role: "img", "aria-label": told }, lines, texts, nodes);
}
