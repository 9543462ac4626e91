// The view of recent failed and slow calls. It polls the server every few seconds while it is visible.
import { ago, count, duration, el, patch, setText } from "./dom.js";
import { subjectAddress } from "./addresses.js";
import { badge } from "./problems.js";
import { fetchJSON } from "./store.js";
import { table } from "./table.js";

const pollInterval = 2000;

/** @type {Record<string, string | undefined>} */
const causes = {
  RuntimeError: "handler raised",
  TimedOut: "timed out",
  GivenUp: "caller gave up",
  Lost: "callee lost",
  NoCallee: "no callee",
  Refused: "refused",
  PermissionRemoved: "permission removed",
  Denied: "denied",
  UnknownURI: "unknown URI",
  ApplicationError: "application's error",
  Slow: "slow",
};

/** @param {CallGroup} group */
function causeOf(group) {
  if (group.cause === "TimedOut" && group.latest[0]?.timedOutWaiting) return "timed out waiting for a callee";
  return causes[group.cause] ?? group.cause;
}

/**
 * @param {string[]} path
 * @returns {View}
 */
export function callsView([kind]) {
  const slow = kind === "slow";
  const groups = groupsTable(slow ? "Slow calls" : "Failed calls");
  const remark = el("p", { class: "quiet", role: "status" });
  const choice = el("div", { class: "tools" });
  patch(choice, [el("a", { href: slow ? "#/calls" : "#/calls/slow" }, slow ? "Show failed calls →" : "Show slow calls →")]);
  const node = el("div", { class: "ended" }, groups.node, remark, choice);
  let timer = 0;
  let closed = false;

  async function read() {
    try {
      if (!document.hidden) show(await fetchJSON("calls", { slow: String(slow) }));
    } catch (thrown) {
      setText(remark, /** @type {Error} */ (thrown).message);
    }
    if (!closed) timer = setTimeout(read, pollInterval);
  }

  /** @param {EndedCalls} got */
  function show(got) {
    groups.show(got.groups, got.total);
    if (!got.routers) setText(remark, "No router has reported its calls.");
    else if (!got.total) setText(remark, `No call has ${slow ? "been slow" : "failed"} in the last hour.`);
    else setText(remark, "A row counts the calls with the same cause, URI and error, and describes the latest one. Arguments are not recorded.");
  }

  read();
  return {
    node,
    update() {},
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}

/** @param {string} title */
function groupsTable(title) {
  return table({
    title,
    class: "groups",
    folded: 25,
    key: (/** @type {CallGroup} */ group) => [group.cause, group.realm, group.uri, group.error, group.role].join("\n"),
    text: (group) => [group.uri, group.realm, group.error, causeOf(group), ...group.latest.flatMap((call) => [call.caller, call.instance, call.traceId])].join(" "),
    columns: [
      { title: "Procedure", class: "called", order: (group) => group.uri ?? "", cell: procedureCell },
      { title: "Cause", class: "cause", order: causeOf, cell: (group) => [badge(severityOf(group), causeOf(group)), el("small", null, group.error)] },
      { title: "Calls", label: "calls", singular: "call", class: "number", order: (group) => group.count, cell: (group) => count(group.count) },
      { title: "Last", label: "ago", class: "number", order: (group) => Date.parse(group.last), cell: (group) => ago(Date.parse(group.last)) },
      { title: "Caller", label: "called", class: "party", cell: ({ latest: [call] }) => call?.caller },
      { title: "Instance", label: "had it", class: "party", cell: ({ latest: [call] }) => call?.instance },
      { title: "Waited", label: "waited", class: "number", cell: ({ latest: [call] }) => call && duration(1000 * call.waitedSeconds) },
      { title: "Ran", label: "ran", class: "number", cell: ({ latest: [call] }) => (call?.ranSeconds ? duration(1000 * call.ranSeconds) : "") },
    ],
  });
}

/** @param {CallGroup} group */
function procedureCell(group) {
  const uri = group.declared ? el("a", { class: "uri", href: subjectAddress(group.declared) }, group.uri) : el("span", { class: "uri" }, group.uri);
  const trace = group.latest[0]?.traceId;
  return [uri, el("small", null, `realm ${group.realm}`, trace && ` · trace ${trace}`), group.hint && el("small", { class: "hint" }, group.hint)];
}

/**
 * severityOf returns the severity of a group of failed or slow calls. Failures that any client can cause are only warnings.
 * @param {CallGroup} group
 */
function severityOf({ failed, cause }) {
  if (!failed) return "idle";
  return cause === "Denied" || cause === "UnknownURI" ? "warning" : "error";
}
