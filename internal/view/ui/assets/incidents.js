// The lists of incidents. Each entry expands to show the incident's events.
import { ago, count, el, patch, plural, setText, time } from "./dom.js";
import { subjectAddress, subjectKey } from "./addresses.js";
import { remembered, searchField } from "./memory.js";
import { store } from "./store.js";

const recentFor = 60 * 60 * 1000; // how long a failure is listed above newer routine incidents, in ms
const maxExpandedEvents = 8; // the latest failure starts expanded if it has at most this many events, which fit on the screen
const linkedSubjects = 5;
const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });

/**
 * toggled records whether the user has expanded (true) or collapsed (false) an entry. Its keys come from identityOf.
 * @type {Map<string, boolean>}
 */
const toggled = new Map();

/**
 * identityOf returns a key for an incident. The key stays the same when events are added to the incident.
 * @param {Incident} incident
 */
const identityOf = (incident) => incident.began.slice(0, "2006-01-02T15:04:05".length) + (incident.subjects?.[0]?.service ?? "");

/** @param {Incident} incident */
export const isRecentFailure = (incident) => incident.severity === "failure" && Date.now() - Date.parse(incident.ended) < recentFor;

/**
 * incidentsOf returns the incidents that affect the given service or procedure, or all incidents if none is given.
 * @param {Subject} [subject]
 */
export function incidentsOf(subject) {
  const all = store.history?.incidents ?? [];
  return subject ? all.filter((incident) => incident.subjects?.some((other) => subjectKey(other) === subjectKey(subject))) : all;
}

/**
 * latestIncidents returns a section with the newest incidents. Recent failures come first, so routine incidents never displace them.
 * @param {number} limit
 */
export function latestIncidents(limit) {
  const list = el("div", { class: "incidents" });
  const more = el("a", { href: "#/events" });
  const node = el("section", { class: "latest" }, el("div", { class: "heading" }, el("h2", null, "Incidents"), more), list);
  return {
    node,
    /** @param {Incident[]} incidents */
    show(incidents) {
      const failures = incidents.filter(isRecentFailure);
      const chosen = [...failures, ...incidents.filter((incident) => !failures.includes(incident))].slice(0, limit);
      const isWide = innerWidth >= 1000;
      const entries = chosen.map((incident) => entry(incident, isWide && incident === failures[0] && incident.events.length <= maxExpandedEvents));
      patch(list, entries.length ? entries : [emptyMessage()]);
      setText(more, incidents.length > chosen.length ? `All ${count(store.history?.incidents.length ?? 0)} →` : "");
      node.classList.toggle("eventful", failures.length > 0);
    },
  };
}

/** @returns {View} */
export function eventsView() {
  const search = searchField("Search incidents", "Search service, instance or router", draw);
  const chosen = remembered("incidents", { onlyFailures: false });
  const onlyFailures = el("input", { type: "checkbox", checked: chosen.onlyFailures, onchange: draw });
  const total = el("span", { class: "quiet", role: "status" });
  const list = el("div", { class: "incidents" });
  const coverageNote = el("p", { class: "quiet footer" });
  const node = el("div", { class: "history" }, el("div", { class: "tools" }, search, el("label", null, onlyFailures, " only failures"), total), list, coverageNote);

  function draw() {
    chosen.onlyFailures = onlyFailures.checked;
    const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
    const all = incidentsOf();
    const found = all.filter((incident) => {
      const text = [incident.summary, ...incident.events.map((event) => event.text)].join("\n").toLowerCase();
      return (!onlyFailures.checked || incident.severity === "failure") && words.every((word) => text.includes(word));
    });
    const none = all.length ? el("p", { class: "quiet" }, "No incident matches.") : emptyMessage();
    patch(list, found.length ? found.map((incident) => entry(incident, false)) : [none]);
    setText(total, (found.length < all.length ? `${count(found.length)} of ` : "") + plural(all.length, "incident"));
    const since = store.history?.since;
    setText(coverageNote, since && all.length ? `This list goes back to ${time(since)}. It covers routers, manifests, services and declared procedures.` : "");
  }

  return {
    node,
    update(changed) {
      if (changed.history || changed.cluster) draw();
    },
  };
}

function emptyMessage() {
  const since = store.history?.since;
  return el("p", { class: "quiet" }, since ? `Nothing has happened since ${time(since)}.` : "No router has reported a history.");
}

/**
 * @param {Incident} incident
 * @param {boolean} open is true if the entry is expanded by default; the user's choice overrides it
 */
function entry(incident, open) {
  const identity = identityOf(incident);
  const began = Date.parse(incident.began);
  const summary = el("summary", { onclick: (event) => { toggled.set(identity, !event.currentTarget.parentElement.open); } },
    el("span", { class: "when" }, el("time", { datetime: incident.began }, time(incident.began)), ` · ${age(began)}`),
    el("span", { class: "what" }, incident.title),
    incident.clauses.map((clause) => el("span", { class: "clause" }, clause)));
  const lines = incident.events.map((event) => el("li", { class: event.isolated && "quiet" },
    el("time", { datetime: event.at }, clock.format(new Date(event.at))), el("span", null, event.text)));
  if (incident.omitted) {
    lines.splice(lines.length / 2, 0, el("li", { class: "quiet" }, `${plural(incident.omitted, "event")} left out`));
  }
  const links = (incident.subjects ?? []).slice(0, linkedSubjects).map((subject) =>
    el("a", { href: subjectAddress(subject) }, `${subject.service ?? subject.uri ?? "(all URIs)"} →`));
  return el("details", { class: `incident ${incident.severity}`, "data-key": identity, open: toggled.get(identity) ?? open },
    summary, el("ol", null, lines), el("p", { class: "quiet" }, callers(incident)), el("p", { class: "links" }, links));
}

/**
 * age formats the time since a timestamp. The text changes at most once a minute.
 * @param {number} at
 */
function age(at) {
  const minutes = Math.floor((Date.now() - at) / 60000);
  if (minutes < 1) return "just now";
  return minutes < 120 ? `${minutes} min ago` : `${ago(at)} ago`;
}

/** @param {Incident} incident */
function callers({ callers: { calls, failed, retried }, uncounted }) {
  const counted = calls ? `Of ${plural(calls, retried ? "attempt" : "call")} around that time, ${failed ? count(failed) : "none"} failed.` : "";
  return uncounted ? `${counted} Callers at ${uncounted.join(", ")} are not counted.` : counted;
}
