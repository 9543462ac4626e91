// The start view: the cluster's overall health, the latest incidents, the services (least healthy first), and the routers.
import { callCells, count, el, nameText, patch, plural, throttled } from "./dom.js";
import { subjectAddress, subjectKey } from "./addresses.js";
import { charts, followSeries, measures } from "./charts.js";
import { incidentsOf, latestIncidents } from "./incidents.js";
import { badge, cards, headline, shownState } from "./problems.js";
import { routersTable } from "./routers.js";
import { briefNameOf, serving, sharesCalls, stale, store } from "./store.js";
import { table } from "./table.js";

const rank = { error: 0, warning: 1, risk: 2, notice: 3, none: 4 };

/**
 * Row is a row of the services table: a WampService, or a WampProcedure that belongs to no service.
 * @typedef {object} Row
 * @property {Subject} subject
 * @property {string} key
 * @property {string} name
 * @property {string} about
 * @property {Severity | undefined} severity
 * @property {string} state
 * @property {string} active
 * @property {number} instances
 */

/** @returns {View} */
export function overview() {
  /** @type {Map<string, CallFigures>} */
  let figures = new Map(); // maps each row's subjectKey to its call statistics
  let hasFigures = false;
  let drawnServing = serving();
  /** @type {Row[]} */
  let rows = [];

  /** @param {Row} row */
  const figuresOf = (row) => (hasFigures ? (figures.get(row.key) ?? { calls: 0, errors: 0 }) : undefined);
  /** @param {Row} row */
  const errorShare = (row) => (figuresOf(row)?.errors ?? 0) / (figuresOf(row)?.calls || 1);

  const services = table({
    title: "Services",
    class: "services",
    folded: 8,
    key: (/** @type {Row} */ row) => row.key,
    text: (row) => [row.name, row.about, shownState(row)[1], row.active].join(" "),
    rowClass: (row) => row.severity,
    columns: [
      { title: "Service", order: (row) => row.name, cell: (row) => [el("a", { href: subjectAddress(row.subject) }, row.name), el("small", null, row.about)] },
      { title: "State", order: (row) => -rank[row.severity ?? "none"], cell: (row) => badge(...shownState(row)) },
      { title: "Active", class: "active", order: (row) => row.active, cell: (row) => nameText(row.active) },
      { title: "Instances", label: "connected", class: "number connected", order: (row) => row.instances, cell: (row) => count(row.instances) },
      { title: "Calls/s", label: "calls/s", class: "number", order: (row) => figuresOf(row)?.calls ?? 0, cell: (row) => callCells(figuresOf(row))[0] },
      { title: "Errors", label: "errors", class: "number", order: errorShare, cell: (row) => errors(figuresOf(row)) },
      { title: "p99", label: "p99", class: "number", order: (row) => figuresOf(row)?.p99 ?? 0, cell: (row) => callCells(figuresOf(row))[2] },
    ],
  });
  const verdict = el("div", { class: "verdict-place", role: "status" });
  const problems = el("section", { class: "problems attention", "aria-label": "What needs attention" });
  const notices = el("section", { class: "problems notices", "aria-label": "Notices" });
  const risks = el("section", { class: "problems risks", "aria-label": "Risks" });
  const undeclared = el("p", { class: "quiet footer" });
  const incidents = latestIncidents(4);
  const routers = routersTable();
  const graphs = charts([measures.calls, measures.errors], routers.showSeries);
  services.node.append(undeclared);
  const node = el("div", { class: "overview" }, verdict,
    el("div", { class: "columns" }, el("div", null, problems, services.node, notices, risks, graphs.node), el("div", null, incidents.node)),
    routers.node);

  const stopSeries = followSeries({}, (series) => {
    hasFigures = !stale();
    const seconds = series.recentSeconds;
    figures = new Map(series.recent.map((recent) => [subjectKey(recent), { calls: recent.calls / seconds, errors: (recent.errors ?? 0) / seconds, p99: recent.p99 ?? 0 }]));
    services.show(rows);
    graphs.show(series, incidentsOf());
  });

  // Throttle the drawing, because thousands of procedures may change in a burst of messages.
  const drawServices = throttled(() => {
    rows = collectRows();
    services.show(rows);
    services.node.hidden = !store.services && !rows.length;
    patch(undeclared, otherProcedures(rows.length));
  });
  const drawRouters = throttled(routers.show, 1000);

  return {
    node,
    update(changed) {
      const figuresExpired = hasFigures && stale();
      if (figuresExpired) hasFigures = false;
      if (changed.services || changed.procedures || figuresExpired) drawServices();
      if (serving() !== drawnServing) services.show(rows); // at once, so that no row contradicts the headline
      drawnServing = serving();
      if (changed.cluster || changed.history) incidents.show(incidentsOf());
      if (changed.cluster) {
        const known = store.live ? store.cluster : null;
        patch(verdict, known ? [headline(known.headline)] : []);
        patch(problems, cards(known?.problems ?? [], true));
        patch(notices, cards(known?.notices ?? [], true));
        patch(undeclared, otherProcedures(rows.length));
        patch(risks, cards(known?.risks ?? [], true));
      }
      if (changed.cluster || changed.activity) drawRouters();
    },
    close: stopSeries,
  };
}

/** @param {CallFigures | undefined} figures */
export function errors(figures) {
  const text = callCells(figures)[1];
  return figures?.errors ? el("span", { class: "error" }, text) : text;
}

/** collectRows returns a row for each service and each declared procedure without a service, the least healthy first. */
function collectRows() {
  /** @type {Row[]} */
  const rows = (store.services ?? []).map((service) => ({
    subject: { service: service.service },
    key: service.service,
    name: service.service,
    about: `${service.realm} · ${service.invoke} · ${plural(service.procedures, "procedure")}`,
    severity: service.severity,
    state: service.state,
    active: activeText(service.invoke, service.instances, service.holder),
    instances: service.instances,
  }));
  /** @type {Row[]} */
  const single = [];
  for (const [key, procedure] of store.procedures) {
    if (!procedure.declared || procedure.service) continue;
    const { realm, match, uri, invoke = "", callees } = procedure;
    const active = procedure.awaitsLease ? undefined : callees.find((callee) => callee.stamp === procedure.active);
    const absence = procedure.scaledToZero ? "scaled to zero" : "no callee";
    single.push({
      subject: { realm, match, uri },
      key,
      name: uri || "(all URIs)",
      about: `${realm} · ${invoke} · WampProcedure`,
      severity: procedure.severity,
      state: procedure.note ?? (callees.length ? "healthy" : absence),
      active: activeText(invoke, callees.length, active && briefNameOf(active)),
      instances: callees.length,
    });
  }
  single.sort((a, b) => (a.key < b.key ? -1 : 1));
  return rows.concat(single).sort((a, b) => rank[a.severity ?? "none"] - rank[b.severity ?? "none"]);
}

/**
 * @param {string} invoke
 * @param {number} instances
 * @param {string | undefined} holder
 */
function activeText(invoke, instances, holder) {
  if (!instances) return "";
  return sharesCalls(invoke) ? "all" : (holder ?? "none");
}

/**
 * otherProcedures returns the footer of the services table, which counts the undeclared procedures.
 * @param {number} listed is the number of rows in that table
 */
function otherProcedures(listed) {
  if (!store.loaded || !store.services) return [];
  const others = store.cluster?.undeclared ?? [...store.procedures.values()].filter((procedure) => !procedure.declared).length;
  const link = el("a", { href: "#/procedures" }, plural(others, "procedure"));
  const advice = listed ? "" : "No WampService is declared. Declare one to see its health, latency and history here. ";
  return others ? [advice, link, others === 1 ? " is not declared." : " are not declared."] : [advice];
}
