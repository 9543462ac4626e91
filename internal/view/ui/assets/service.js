// The view of one WampService: its instances, lease, traffic split, call charts, procedures and incidents.
import { ago, callCells, count, el, patch, plural } from "./dom.js";
import { charts, followSeries, measures } from "./charts.js";
import { incidentsOf, latestIncidents } from "./incidents.js";
import { errors } from "./overview.js";
import { badge, cards, command, shownState } from "./problems.js";
import { procedureList } from "./procedures.js";
import { briefNameOf, keyOf, sharesCalls, store } from "./store.js";
import { table } from "./table.js";

const maxEntries = 100; // the traffic table sums the statistics of at most this many entries of spec.procedures

/** @type {Record<string, Parameters<typeof badge>[0]>} */
const roleSeverities = { active: "good", serving: "good", standby: "idle", drained: "idle", waiting: "warning", away: "warning", incomplete: "warning", unreachable: "error", ejected: "error" };

/**
 * Share is a row of the traffic table: an entry of spec.traffic, or the instances that match no entry.
 * @typedef {object} Share
 * @property {string} instances is the entry's field instances, or empty in the row of the remaining instances
 * @property {number} percent is the declared share
 * @property {number} members
 * @property {CallFigures | undefined} figures
 * @property {number} measured is the fraction of all calls that these instances received
 */

/**
 * @param {string[]} path
 * @returns {View}
 */
export function serviceView([id]) {
  const find = () => store.services?.find((service) => service.service === id);
  const title = el("div", { class: "title" });
  const facts = el("dl", { class: "facts" });
  const problems = el("section", { class: "problems", "aria-label": "What needs attention" });
  const instances = instancesTable();
  const traffic = trafficTable();
  const missing = el("section", { class: "missing" });
  const commands = el("section", { class: "commands" });
  const incidents = latestIncidents(4);
  const graphs = charts([measures.calls, measures.errors, measures.latency]);
  const procedures = procedureList(id, wanted);
  const body = el("div", null, facts,
    el("div", { class: "columns" }, el("div", null, problems, instances.node, traffic.node, missing, graphs.node), el("div", null, incidents.node, commands)),
    el("section", null, el("div", { class: "heading" }, el("h2", null, "Procedures")), procedures.node));
  const node = el("div", { class: "service" }, el("p", { class: "back" }, el("a", { href: "#/" }, "← Services")), title, body);
  /** @type {(() => void) | undefined} */
  let stopSeries;

  /** @returns {Wanted} */
  function wanted() {
    const detail = find()?.detail;
    const entries = detail?.traffic ? detail.entries.slice(0, maxEntries) : [];
    const list = procedures.wanted();
    const counted = new Set(entries.map(keyOf));
    return {
      ...list,
      procedures: [...entries.map((entry) => ({ ...entry, declared: id, callees: [] })), ...list.procedures.filter((procedure) => !counted.has(keyOf(procedure)))],
      callees: entries.length > 0,
    };
  }

  function draw() {
    const service = find();
    body.hidden = !service;
    const name = el("h2", null, id);
    if (!service) {
      patch(title, [name, el("p", { class: "quiet" }, store.services ? "The routers serve no WampService with this name." : "No router has listed the services.")]);
      return;
    }
    stopSeries ??= followSeries({ realm: service.realm, service: id }, (series) => graphs.show(series, incidentsOf({ service: id })));
    patch(title, [name, badge(...shownState(service))]);
    patch(facts, factsOf(service));
    const concerning = [...(store.cluster?.problems ?? []), ...(store.cluster?.notices ?? []), ...(store.cluster?.risks ?? [])]
      .filter((problem) => problem.service === id);
    patch(problems, cards(concerning));
    const detail = service.detail;
    instances.node.hidden = !detail?.instances.length;
    instances.show(detail?.instances ?? [], service.instances);
    patch(missing, detail?.missingCount ? missingProcedures(detail) : []);
    patch(commands, detail?.commands ? [el("div", { class: "heading" }, el("h2", null, "Commands")), ...detail.commands.map(command)] : []);
    drawTraffic();
  }

  function drawTraffic() {
    const detail = find()?.detail;
    traffic.node.hidden = !detail?.traffic;
    if (detail?.traffic) traffic.show(sharesOf(detail));
  }

  return {
    node,
    wanted,
    update(changed) {
      if (changed.services || changed.cluster) draw();
      if (changed.history || changed.cluster) incidents.show(incidentsOf({ service: id }));
      if (changed.figures) drawTraffic();
      procedures.update(changed);
    },
    close() {
      stopSeries?.();
      procedures.close();
    },
  };
}

/** @param {ServiceView} service */
function factsOf(service) {
  const { holder, lease, term, invoke, detail } = service;
  // An instance has no term until it is activated, so a lease without a term is that of its predecessor.
  const lessee = term ? holder : "the previous instance";
  const leaseText = { Held: `held by ${lessee}`, Recalled: `recalled from ${lessee}`, none: "not taken" }[lease ?? "none"];
  const shared = sharesCalls(invoke);
  return [
    ["Calls go to", service.instances ? (shared ? plural(service.instances, "instance") : (holder ?? "no instance")) : "no instance"],
    ["Lease", leaseText],
    ["Term", term ? String(term) : "none"],
    ["Policy", invoke + (detail?.exclusive ? ", exclusive" : "")],
    ["Realm", service.realm],
  ].map(([name, value]) => el("div", null, el("dt", null, name), el("dd", null, value)));
}

function instancesTable() {
  return table({
    title: "Instances",
    class: "instances",
    folded: 10,
    key: (/** @type {InstanceView} */ instance) => String(instance.session),
    text: (instance) => [briefNameOf(instance), instance.role, instance.replica, instance.authid, instance.address].join(" "),
    rowClass: (instance) => instance.role,
    columns: [
      { title: "Instance", order: briefNameOf, cell: (instance) => [briefNameOf(instance), el("small", null, principalOf(instance))] },
      { title: "Role", order: (instance) => instance.role, cell: (instance) => badge(roleSeverities[instance.role] ?? "idle", instance.role) },
      { title: "Router", class: "where", order: (instance) => instance.replica, cell: (instance) => instance.replica },
      {
        title: "Procedures",
        label: "procedures",
        singular: "procedure",
        class: "number",
        order: (instance) => instance.procedures ?? 0,
        cell: ({ procedures = 0, lacks = 0 }) => [count(procedures), lacks > 0 && el("span", { class: "warning" }, ` (lacks ${count(lacks)})`)],
      },
      { title: "Age", label: "old", class: "number", order: (instance) => -instance.stamp, cell: (instance) => ago(instance.stamp / 1000) },
    ],
  });
}

/** @param {InstanceView} instance */
function principalOf({ authid = "", address }) {
  return [authid.startsWith("anonymous-") ? "anonymous" : authid, address].filter(Boolean).join(" · ");
}

function trafficTable() {
  return table({
    title: "Traffic",
    class: "traffic",
    key: (/** @type {Share} */ share) => share.instances,
    columns: [
      { title: "Entry", order: (share) => share.instances, cell: (share) => [share.instances || "others", el("small", null, plural(share.members, "instance"))] },
      { title: "Declared", class: "number", order: (share) => share.percent, cell: (share) => (share.percent || !share.instances ? `${share.percent}%` : "drained") },
      { title: "Measured", label: "measured", class: "number", order: (share) => share.measured, cell: (share) => (share.figures ? `${Math.round(100 * share.measured)}%` : "") },
      { title: "Calls/s", label: "calls/s", class: "number", order: (share) => share.figures?.calls ?? 0, cell: (share) => callCells(share.figures)[0] },
      { title: "Errors", label: "errors", class: "number", order: (share) => share.figures?.errors ?? 0, cell: (share) => errors(share.figures) },
      { title: "p99", label: "p99", class: "number", order: (share) => share.figures?.p99 ?? 0, cell: (share) => callCells(share.figures)[2] },
    ],
  });
}

/**
 * sharesOf returns the rows of the traffic table. It sums the call statistics of the service's procedures per entry of spec.traffic.
 * @param {ServiceDetail} detail
 * @returns {Share[]}
 */
function sharesOf({ traffic = [], entries, instances }) {
  /** @type {Map<string, CallFigures>} */
  const sums = new Map();
  let total = 0;
  for (const figures of entries.flatMap((entry) => store.figures.get(keyOf(entry))?.traffic ?? [])) {
    const sum = sums.get(figures.instances) ?? { calls: 0, errors: 0 };
    sum.calls += figures.calls;
    sum.errors += figures.errors;
    if (figures.p99 !== undefined) sum.p99 = Math.max(sum.p99 ?? 0, figures.p99);
    sums.set(figures.instances, sum);
    total += figures.calls;
  }
  const rest = { instances: "", percent: traffic.reduce((left, entry) => left - entry.percent, 100) };
  return [...traffic, rest].map((entry) => ({
    ...entry,
    members: instances.filter((instance) => (instance.traffic ?? "") === entry.instances).length,
    figures: sums.get(entry.instances),
    measured: (sums.get(entry.instances)?.calls ?? 0) / (total || 1),
  }));
}

/** @param {ServiceDetail} detail */
function missingProcedures({ missing = [], missingCount }) {
  const more = missingCount - missing.length;
  return [
    el("div", { class: "heading" }, el("h2", null, "Missing procedures ", el("span", { class: "total" }, count(missingCount)))),
    el("ul", null, missing.map((uri) => el("li", { class: "uri" }, uri)), more > 0 && el("li", { class: "quiet" }, `and ${count(more)} more`)),
  ];
}
