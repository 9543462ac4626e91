// Describes the changes of callees and routers in sentences, such as a callee joining or taking over.
import { clock, el } from "./dom.js";
import { procedureAddress } from "./addresses.js";
import { briefNameOf, nameOf } from "./store.js";

/** @param {Key} p */
const link = (p) => el("a", { href: procedureAddress(p), class: "uri" }, p.uri || "(all)");

const signs = { lost: "✕", back: "✓", joined: "+", left: "−", takeover: "⇄" };

/**
 * causes maps the cause of a take-over to the text that the page shows.
 * @type {Record<string, string | undefined>}
 */
const causes = {
  Registered: "it registered",
  CalleeLeft: "the callee left",
  RouterLost: "the router was lost",
  Unreachable: "the callee went silent",
  Ejected: "the callee failed its calls",
  Recovered: "it recovered",
  Drain: "the router was stopping",
  NotReturned: "the callee did not return",
  Switchover: "switchover",
  Failback: "failback",
  InstanceDrained: "the callee was drained",
  JobFailed: "the job kept failing",
  LoadFailed: "the callee could not load its state",
};

/**
 * sentence returns a sentence that describes e, as DOM nodes and strings.
 * @param {JournalEvent} e
 * @param {boolean} [withProcedure] adds a link to the procedure, for use outside of that procedure's view
 * @returns {(Node | string)[]}
 */
export function sentence(e, withProcedure) {
  const where = withProcedure && e.procedure ? [" ", link(e.procedure)] : [];
  const strong = (/** @type {string} */ text) => el("strong", null, text);
  const distinct = e.from && e.callee && briefNameOf(e.from) !== briefNameOf(e.callee);
  const name = (/** @type {Callee | undefined} */ callee) => (callee ? (distinct ? briefNameOf : nameOf)(callee) : "");
  switch (e.kind) {
    case "lost":
      return [strong(e.replica), " is lost"];
    case "back":
      return [strong(e.replica), " is back"];
    case "joined":
      return [strong(name(e.callee)), " joined", ...where, ` at ${e.replica}`];
    case "left":
      return [strong(name(e.callee)), " left", ...where, ` at ${e.replica}`];
    case "takeover":
      return [
        strong(name(e.callee)), " took over", ...where, " from ", strong(name(e.from)),
        e.cause ? ` (${causes[e.cause] ?? e.cause})` : "",
      ];
  }
  return [e.kind];
}

/**
 * list renders events as an HTML list. The caller passes the newest first.
 * @param {JournalEvent[]} events
 */
export function list(events) {
  if (!events.length) return el("p", { class: "quiet" }, "None was recorded.");
  return el("ol", { class: "events" }, events.map((e) =>
    el("li", { class: e.kind, "data-key": `${e.at} ${e.id}` }, el("time", null, clock(e.at)), el("span", { class: "sign", "aria-hidden": "true" }, signs[e.kind]), el("span", null, sentence(e)))));
}
