// The view of one procedure: its callees, which of them currently gets the calls, and its recent changes.
import { ago, callCells, el, patch, plural, rate, setText } from "./dom.js";
import { serviceAddress } from "./addresses.js";
import { charts, followSeries, measures } from "./charts.js";
import { incidentsOf, latestIncidents } from "./incidents.js";
import { list, sentence } from "./events.js";
import { briefNameOf, fetchJSON, hasOneRotation, isSameEvent, keyOf, nameOf, nextOf, rotationOf, store } from "./store.js";
import { cards } from "./problems.js";
import { ring } from "./ring.js";

const ringSize = 16; // with more callees, their circular diagram is hidden and only the table is shown
const tableSize = 200;
const shownEvents = 50;
const departedVisibleFor = 5000; // how long a callee stays visible after it has left, in ms

const figureLabels = ["calls/s", "errors", "p99", "waiting"];

/** @type {Record<string, string | undefined>} */
const stateLabels = { active: "▶ active", away: "reconnecting" };

/** @type {Record<string, string | undefined>} */
const rules = {
  single: "One callee in the whole cluster gets every call. Another one is refused while it is registered.",
  first: "Every call goes to the active callee, by default the first to register. The others stand by: when it is gone, the next one takes over.",
  last: "Every call goes to the active callee, by default the last to register. When it is gone, the one before it takes over.",
  roundrobin: "Each call goes to the next callee in the circle. All routers share this one rotation.",
  random: "Each call goes to any one of the callees.",
  traffic: "The field traffic divides the calls between groups of callees. Each group has a rotation of its own.",
  Key: "Calls with the same key go to the same callee.",
  LocalFirst: "Calls go to a callee at the caller's own router if there is one.",
  LeastBusy: "Each call goes to the callee with the fewest open calls.",
  Replica: "Each call goes to the next callee. Every router has a rotation of its own.",
};

/**
 * @param {string[]} path
 * @returns {View}
 */
export function procedureView([realm, match, uri]) {
  const key = keyOf({ realm, match, uri });
  // The server cannot select by an empty URI. The prefix and wildcard procedures with that URI sort first in their realm,
  // so request the first two.
  const selection = uri ? { uri } : { realm, limit: 2 };
  const about = el("p", { class: "about" }), explained = el("p", { class: "rule" }), banner = el("p", { class: "banner", hidden: true });
  const rows = el("tbody"), events = el("div"), more = el("p", { class: "quiet" });
  const problems = el("section", { class: "problems", "aria-label": "What needs attention" });
  const circle = ring();
  const speed = el("strong"), count = el("span");
  const figureHeads = ["Calls/s", "Errors", "p99", "Waiting"].map((t) => el("th", { class: "number" }, t));
  const figures = el("p", { class: "figures" }, speed, count);
  const table = el("div", { class: "scroll" }, el("table", { class: "callees stacked" },
    el("thead", null, el("tr", null, el("th", { class: "number" }, "Place"), el("th", null, "Callee"), el("th", null, "State"), ...figureHeads, el("th", null, "Router"))), rows), more);
  const entryRows = el("tbody");
  const entryHeads = [el("th", null, "Entry of traffic"), ...["Share", "Calls/s", "Errors", "p99"].map((t) => el("th", { class: "number" }, t))];
  const traffic = el("div", { class: "scroll traffic", hidden: true }, el("table", { class: "stacked" }, el("thead", null, el("tr", null, entryHeads)), entryRows));
  const graphs = charts([measures.calls, measures.errors, measures.latency]);
  const incidents = latestIncidents(4);
  /** @type {(() => void) | undefined} */
  let stopSeries;
  const node = el("div", { class: "procedure" },
    el("p", { class: "back" }, el("a", { href: "#/procedures" }, "← Procedures")),
    el("h2", { class: "uri" }, uri || "(all URIs)"), about, problems,
    el("div", { class: "split" }, el("div", { class: "stage" }, circle.node, figures), el("div", null, explained, banner, traffic, table)),
    graphs.node, incidents.node, el("section", null, el("div", { class: "heading" }, el("h2", null, "Changes of callees")), events));

  /** @type {ProcedureView} */
  let p = { realm, match, uri, callees: [] };
  /** @type {Map<number, Principal>} maps each callee's session id to its authid and role */
  const principals = new Map();
  /** @type {JournalEvent[]} */
  let pastEvents = [];
  /** @type {CalleeView[]} */
  let gone = [];
  /** @type {HTMLElement[]} the State cell of each callee, in the order of p.callees */
  let stateCells = [];
  /** @type {Map<number, HTMLElement[]>} maps each callee's session id to the cells with its call statistics */
  const figureCells = new Map();
  /** @type {Map<HTMLElement, number>} maps the element with each callee's age to the time at which the callee registered, in ms */
  const ages = new Map();
  /** @type {string | undefined} */
  let fetchedSessions;
  let bannerTimer = 0;

  const visible = () => [...p.callees, ...gone].sort((a, b) => a.stamp - b.stamp);

  /**
   * concerns reports whether a problem affects this procedure, or its service as a whole.
   * @param {ProblemView} problem
   */
  const concerns = (problem) => (problem.procedure ? keyOf(problem.procedure) === key : !!p.service && problem.service === p.service);

  const hasTrafficSplit = () => p.invoke === "roundrobin" && p.callees.length > 0 && !p.rule && !hasOneRotation(p);

  function show() {
    p = store.procedures.get(key) ?? { realm, match, uri, callees: [] };
    const known = p.callees.length || p.declared;
    patch(about, [p.invoke ?? "", match === "exact" ? "" : match + " match", `realm ${realm}`, p.service ? el("a", { href: serviceAddress(p.service) }, `service ${p.service}`) : p.declared ? `declared by ${p.declared}` : known ? "not declared" : ""].filter(Boolean)
      .flatMap((t, i) => [i ? " · " : "", i ? t : el("strong", null, t)]));
    incidents.node.hidden = !p.declared;
    if (p.declared && !p.service) stopSeries ??= followSeries({ realm, match, uri }, (series) => graphs.show(series, incidentsOf(p)));
    const read = store.loaded && (known || store.cluster?.undeclared === undefined || store.window?.uri === uri);
    const text = !read ? "" : !known ? "No callee has registered this procedure, and it is not declared." : (rules[p.rule ?? ""] ?? (hasTrafficSplit() ? rules.traffic : rules[p.invoke ?? ""]) ?? "");
    setText(explained, !p.callees.length && known ? text + " No callee has registered it yet." : text);
    draw();
    fetchDetails();
  }

  function draw() {
    const all = visible();
    const fitsRing = all.length > 0 && all.length <= ringSize;
    circle.node.toggleAttribute("hidden", !fitsRing);
    /** @param {CalleeView} c */
    const state = (c) => (gone.includes(c) ? "gone" : c.role === "serving" ? "turn" : c.role);
    if (fitsRing) circle.show(all.map((c) => ({ ...c, name: briefNameOf({ ...principals.get(c.session), ...c }), place: p.callees.indexOf(c) + 1, state: state(c) })), p.rule || hasTrafficSplit() ? "random" : p.invoke);
    stateCells = [];
    figureCells.clear();
    ages.clear();
    for (const head of figureHeads) head.hidden = !p.declared;
    const head = all.slice(0, tableSize);
    rows.replaceChildren(...head.map((c) => {
      const s = state(c), cell = el("td", { class: "calls" }, stateLabel(s));
      if (s !== "gone") stateCells[p.callees.indexOf(c)] = cell;
      const known = { ...principals.get(c.session), ...c }, mine = p.declared ? figureLabels.map((label) => el("td", { class: "number", "data-label": label })) : [];
      if (s !== "gone") figureCells.set(c.session, mine);
      const facts = [c.instance && nameOf({ ...known, instance: "" }), known.authrole, `session ${c.session}`].filter(Boolean);
      const age = el("span", { class: "age" });
      ages.set(age, c.stamp / 1000);
      const name = el("td", { class: "who" }, el("strong", null, nameOf(known)), el("small", null, facts.join(" · "), " · for ", age));
      return el("tr", { class: s }, el("td", { class: "number" }, s === "gone" ? "✕" : String(p.callees.indexOf(c) + 1)), name, cell, ...mine, el("td", { class: "where" }, c.replica));
    }));
    table.hidden = !all.length;
    setText(more, all.length > tableSize ? `and ${plural(all.length - tableSize, "more callee")}` : p.declared ? "" : "Errors and latency are counted only for procedures that have a WampProcedure.");
    next = -2;
    drawActivity();
    drawAges();
  }

  function drawAges() {
    for (const [age, since] of ages) setText(age, ago(since));
  }

  /** @param {string} state */
  function stateLabel(state) {
    if (state !== "turn") return stateLabels[state] ?? state;
    return p.invoke === "roundrobin" && !p.rule ? "in turn" : "any";
  }

  // drawActivity updates the call statistics, and marks the callee of the next call in the circular diagram and the table.
  // next is the index of the marked callee: -1 for none, and -2 after a redraw.
  let next = -2;
  function drawActivity() {
    const now = nextOf(p);
    const rotation = now >= 0 ? rotationOf(p) : undefined;
    const all = store.figures.get(key), [callsNow, errors, p99] = callCells(all);
    const rateText = rotation ? rate(rotation.rate) : callsNow;
    figures.hidden = !rateText && !all;
    setText(speed, rateText);
    setText(count, [rateText ? " calls/s" : "", errors ? errors + " errors" : "", p99 ? "p99 " + p99 : "", all && !all.loadUnknown ? `${all.running} running, ${all.waiting} waiting` : "", rotation ? `rotation owned by ${rotation.owner}` : ""].filter(Boolean).join(" · "));
    for (const c of all?.callees ?? []) {
      const texts = callCells(c);
      for (const [i, cell] of (figureCells.get(c.session) ?? []).entries()) setText(cell, texts[i]);
    }
    showTraffic(all?.traffic ?? []);
    if (now === next) return;
    if (stateCells[next]) {
      setText(stateCells[next], "in turn");
      stateCells[next].parentElement?.classList.remove("next");
    }
    if (stateCells[now]) {
      setText(stateCells[now], "→ next");
      stateCells[now].parentElement?.classList.add("next");
    }
    if (rotation) circle.point(p.callees[now].session, rotation.rate);
    next = now;
  }

  /**
   * showTraffic lists the calls of each entry of spec.traffic, so that a canary can be compared with the others.
   * @param {EntryFigures[]} entries
   */
  function showTraffic(entries) {
    traffic.hidden = !entries.length;
    const total = entries.reduce((sum, e) => sum + e.calls, 0);
    const sorted = entries.toSorted((a, b) => Number(!a.instances) - Number(!b.instances) || a.instances.localeCompare(b.instances));
    entryRows.replaceChildren(...sorted.map((e) => {
      const share = total ? Math.round((100 * e.calls) / total) + "%" : "";
      const cells = callCells(e).slice(0, 3).map((text, i) => el("td", { class: "number", "data-label": figureLabels[i] }, text));
      return el("tr", null, el("th", { scope: "row" }, e.instances || "others"), el("td", { class: "number" }, share), cells);
    }));
  }

  // fetchDetails fetches the callees' principals and the procedure's earlier events, if the callees have changed since the last fetch.
  async function fetchDetails() {
    const now = p.callees.map((c) => c.session).join();
    if (!store.loaded || now === fetchedSessions) return;
    fetchedSessions = now;
    try {
      /** @type {ProcedureDetails} */
      const got = await fetchJSON("procedure", { realm, match, uri });
      for (const [i, c] of (got.callees.callees ?? []).entries()) principals.set(c.session, got.callees.sessions?.[i] ?? {});
      listEvents(got.events);
      draw();
    } catch {
      fetchedSessions = undefined; // retry at the next change
    }
  }

  /**
   * listEvents adds events to the list of changes, the newest on top.
   * @param {JournalEvent[]} added may include events that are listed already
   */
  function listEvents(added) {
    const unlisted = added.filter((e) => !pastEvents.some((known) => isSameEvent(known, e)));
    pastEvents = [...pastEvents, ...unlisted].sort((a, b) => b.at - a.at || b.id - a.id).slice(0, shownEvents);
    const extent = pastEvents.length === shownEvents ? `The latest ${shownEvents} changes are shown. ` : "";
    const coverage = el("p", { class: "quiet footer" }, extent, "Changes are recorded only while this page is open and live.");
    patch(events, [list(pastEvents), coverage]);
  }

  /** @param {JournalEvent[]} all */
  function addEvents(all) {
    const mine = all.filter((e) => e.procedure && keyOf(e.procedure) === key);
    if (!mine.length) return;
    for (const e of mine) {
      if (e.kind === "takeover" && Date.now() - e.at < departedVisibleFor) {
        banner.replaceChildren("⇄ ", ...sentence(e));
        banner.hidden = false;
        clearTimeout(bannerTimer);
        bannerTimer = setTimeout(() => (banner.hidden = true), 2 * departedVisibleFor);
      }
    }
    listEvents(mine);
  }

  return {
    node,
    update(changed) {
      if (changed.procedures?.has(key) || changed.set && !store.procedures.has(key) || changed.cluster && !p.invoke) {
        const after = store.procedures.get(key)?.callees ?? [];
        const left = p.callees.filter((c) => !after.some((a) => a.stamp === c.stamp));
        gone = gone.concat(left);
        show();
        if (left.length) {
          setTimeout(() => {
            gone = gone.filter((c) => !left.includes(c));
            draw();
          }, departedVisibleFor);
        }
      }
      if (changed.cluster || changed.procedures?.has(key)) {
        patch(problems, cards([...(store.cluster?.problems ?? []), ...(store.cluster?.notices ?? [])].filter(concerns)));
      }
      if (changed.history || changed.cluster || changed.procedures?.has(key)) incidents.show(incidentsOf(p));
      if (changed.events) addEvents(changed.events);
      if (changed.activity) drawActivity();
      if (changed.cluster) drawAges();
    },
    wanted: () => ({ procedures: [p], callees: true, window: p.declared ? undefined : selection }),
    close() {
      stopSeries?.();
      clearTimeout(bannerTimer);
    },
  };
}
