// Renders status badges, cards that describe problems, and commands with a Copy button.
import { ago, el, plural, time } from "./dom.js";
import { procedureAddress, serviceAddress } from "./addresses.js";
import { serving } from "./store.js";

const shownProblems = 3;
const signs = { error: "✕", warning: "▲", risk: "◆", notice: "◇", good: "●", idle: "○" };
let expanded = false; // true if the user has expanded the list of further problems
// copied is the command that was copied last, with the text that its button keeps when it is drawn again.
let copied = { line: "", button: "" };

/**
 * badge returns a label that shows a state. Its symbol and shape distinguish the severities without relying on colour.
 * @param {keyof typeof signs} severity
 * @param {string} text
 */
export function badge(severity, text) {
  return el("span", { class: `badge ${severity}` }, el("span", { "aria-hidden": "true" }, signs[severity], " "), text);
}

/**
 * shownState returns the badge's arguments for a service or procedure. Its own state counts only while the cluster is known to serve,
 * except that a known problem stays visible while the rest is not known.
 * @param {{severity?: Severity, state: string, instances: number}} own
 * @returns {Parameters<typeof badge>}
 */
export function shownState({ severity, state, instances }) {
  if (serving() === "NotServed") return ["error", "not served"];
  if (severity) return [severity, state];
  return serving() === "Served" ? [instances ? "good" : "idle", state] : ["idle", "not known"];
}

/** @param {Headline} line */
export function headline({ kind, title, text, last }) {
  return el("p", { class: `verdict ${kind}` }, el("strong", null, title, last && `, last at ${time(last)}.`), " ", el("span", null, text));
}

/**
 * cards returns a card for each service or procedure with problems, and for each other problem, in the order of problems.
 * The end of a long list is collapsed.
 * @param {ProblemView[]} problems
 * @param {boolean} [linked] turns each title into a link to its procedure or service
 */
export function cards(problems, linked) {
  const groups = groupBySubject(problems);
  const all = groups.map((group) => card(group, linked));
  if (all.length <= shownProblems + 1) return all;
  const further = all.splice(shownProblems);
  const folded = groups.slice(shownProblems).flat();
  const { severity } = folded[0];
  const summary = el("summary", { onclick: (event) => { expanded = !event.currentTarget.parentElement.open; } }, plural(folded.length, severity === "risk" || severity === "notice" ? `more ${severity}` : "more problem"));
  return [...all, el("details", { open: expanded }, summary, further)];
}

/**
 * subjectOf returns the address of the service or else the procedure that has the problem, if there is one.
 * @param {ProblemView} problem
 */
const subjectOf = (problem) => (problem.service ? serviceAddress(problem.service) : problem.procedure && procedureAddress(problem.procedure));

/**
 * groupBySubject groups problems by their service, or else by their procedure. A problem with neither forms a group of its own.
 * @param {ProblemView[]} problems
 */
function groupBySubject(problems) {
  /** @type {Map<string | ProblemView, ProblemView[]>} */
  const groups = new Map();
  for (const problem of problems) {
    const key = subjectOf(problem) ?? problem;
    groups.set(key, [...(groups.get(key) ?? []), problem]);
  }
  return [...groups.values()];
}

/**
 * card renders one group of problems. A command that several of them suggest appears only once.
 * @param {ProblemView[]} problems must begin with the most severe problem
 * @param {boolean} [linked]
 */
function card(problems, linked) {
  const commands = new Map(problems.flatMap((problem) => problem.commands ?? []).map((remedy) => [remedy.line, remedy]));
  const key = subjectOf(problems[0]) ?? problems[0].title.replace(/(^| )\d+ /g, " "); // a count in a title can change
  return el("article", { class: `problem ${problems[0].severity}`, "data-key": key },
    problems.flatMap((problem, i) => describe(problem, i === 0 ? "h2" : "h3", linked)),
    [...commands.values()].map(command));
}

/**
 * describe returns the heading and the text of a problem.
 * @param {ProblemView} problem
 * @param {"h2" | "h3"} heading
 * @param {boolean} [linked]
 */
function describe(problem, heading, linked) {
  const target = problem.procedure ? procedureAddress(problem.procedure) : problem.service && serviceAddress(problem.service);
  const title = linked && target ? el("a", { href: target }, problem.title) : problem.title;
  const times = timesOf(problem);
  const when = times && el("small", null, ` ${times}`);
  return [
    el(heading, null, el("span", { class: "sign", role: "img", "aria-label": problem.severity }, signs[problem.severity]), title, when),
    el("p", null, problem.text, problem.calls ? [" ", el("a", { class: "details", href: "#/calls" }, "Failed calls →")] : []),
  ];
}

/**
 * timesOf returns how long a state has lasted, or when the first and the latest of several failures happened.
 * @param {ProblemView} problem
 */
function timesOf({ since, last }) {
  if (!last) return since && `for ${ago(Date.parse(since))}`;
  const latest = `${ago(Date.parse(last))} ago`;
  return since && since !== last ? `since ${time(since)}, last ${latest}` : latest;
}

/**
 * command returns a command line with a button that copies it.
 * @param {Command} what
 */
export function command({ purpose, line }) {
  const label = copied.line === line ? copied.button : "Copy";
  const button = el("button", { type: "button", "aria-label": `Copy the command: ${purpose}`, onclick: (event) => copy(event.currentTarget) }, label);
  return el("div", { class: "command", "data-key": purpose }, el("span", { class: "purpose" }, purpose), el("code", null, line), button);
}

/**
 * copy copies the command that precedes button.
 * @param {HTMLElement} button
 */
async function copy(button) {
  const code = /** @type {HTMLElement} */ (button.previousElementSibling);
  const line = code.textContent ?? "";
  getSelection()?.selectAllChildren(code); // allows copying by hand where the Clipboard API is missing, as over plain HTTP
  try {
    await navigator.clipboard.writeText(line);
    copied = { line, button: "Copied" };
  } catch {
    copied = { line, button: "Selected" };
  }
  button.textContent = copied.button;
}
