// The view of recent failed and slow calls. It polls the server every few seconds while it is visible.
import { ago, count, duration, el, nameText, patch, setText, time } from "./dom.js";
import { subjectAddress } from "./addresses.js";
import { badge } from "./problems.js";
import { fetchJSON, store } from "./store.js";
import { table } from "./table.js";

const pollInterval = 2000;

/** @type {Record<string, string | undefined>} */
const causes = {
  RuntimeError: "handler raised",
  TimedOut: "timed out",
  GivenUp: "caller gave up",
  Lost: "callee lost",
  NoCallee: "no callee",
  NoMajority: "no majority",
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
  const remark = el("p", { class: "quiet" });
  const coverage = el("p", { class: "quiet coverage", role: "status" });
  const choice = el("div", { class: "tools" });
  patch(choice, [el("a", { href: slow ? "#/calls" : "#/calls/slow" }, slow ? "Show failed calls →" : "Show slow calls →")]);
  const node = el("div", { class: "ended" }, groups.node, coverage, remark, choice);
  let timer = 0;
  let closed = false;

  async function read() {
    try {
      if (!document.hidden) show(await fetchJSON("calls", { slow: String(slow) }));
    } catch (thrown) {
      setText(coverage, /** @type {Error} */ (thrown).message);
    }
    if (!closed) timer = setTimeout(read, pollInterval);
  }

  /** @param {EndedCalls} got */
  function show(got) {
    groups.show(got.groups);
    setText(coverage, coverageOf(got, slow));
    setText(remark, got.groups.length ? "A row counts the calls with the same cause, URI and error, and describes the latest one. Arguments are not recorded." : "");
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

/**
 * coverageOf returns the sentences that say how far back a list of calls goes, and whether it lacks the calls of a router.
 * @param {EndedCalls} got
 * @param {boolean} slow
 */
function coverageOf({ groups, routers, since, wholeHour }, slow) {
  if (!routers) return "No router has reported its calls.";
  const none = `No call has ${slow ? "been slow" : "failed"}`;
  const expected = store.cluster?.replicas ?? routers;
  if (routers < expected) {
    const earlier = since ? `, and those before ${time(since)},` : "";
    return `Only ${routers} of ${expected} routers answered. The calls at the others${earlier} may be missing.`;
  }
  if (wholeHour) return groups.length ? "This list covers the last hour." : `${none} in the last hour.`;
  if (since) return groups.length ? `Calls before ${time(since)} may be missing.` : `${none} since ${time(since)}. Earlier calls may be missing.`;
  return "The routers do not report how far back this list goes.";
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
      { title: "Caller", label: "called", class: "party", cell: ({ latest: [call] }) => nameText(call?.caller) },
      { title: "Instance", label: "had it", class: "party", cell: ({ latest: [call] }) => nameText(call?.instance) },
      { title: "Waited", label: "waited", class: "number", cell: ({ latest: [call] }) => call && waited(call) },
      { title: "Ran", label: "ran", class: "number", cell: ({ latest: [call] }) => call && ran(call) },
    ],
  });
}

// If a router was lost with a call, only the total time is known, and not how much of it the call waited or ran.

/** @param {EndedCall} call */
const waited = (call) => (call.tookSeconds ? "?" : duration(1000 * call.waitedSeconds));

/** @param {EndedCall} call */
function ran({ tookSeconds, ranSeconds }) {
  if (tookSeconds) return "?";
  return ranSeconds ? duration(1000 * ranSeconds) : "";
}

/**
 * hintOf returns advice on a group of failed calls, if there is any.
 * @param {CallGroup} group
 */
function hintOf({ cause, hint, resolved, latest: [call] }) {
  if (resolved) return cause === "UnknownURI" ? "It has been registered since." : "It has been allowed since.";
  if (hint || cause !== "RuntimeError") return hint;
  return `Read the log of ${call?.instance ?? "the instance"}. If the caller's error names a reference, search for it there.`;
}

/** @param {CallGroup} group */
function procedureCell(group) {
  const uri = group.declared ? el("a", { class: "uri", href: subjectAddress(group.declared) }, group.uri) : el("span", { class: "uri" }, group.uri);
  const trace = group.latest[0]?.traceId;
  const hint = hintOf(group);
  return [uri, el("small", null, `realm ${group.realm}`, trace && ` · trace ${trace}`), hint && el("small", { class: "hint" }, hint)];
}

/**
 * severityOf returns the severity of a group of failed or slow calls. Failures that any client can cause are only warnings.
 * @param {CallGroup} group
 */
function severityOf({ failed, cause, resolved }) {
  if (!failed || resolved) return "idle";
  return cause === "Denied" || cause === "UnknownURI" ? "warning" : "error";
}
