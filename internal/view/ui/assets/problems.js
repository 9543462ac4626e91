// Renders status badges, cards that describe problems, and commands with a Copy button.
import { ago, el, plural } from "./dom.js";
import { procedureAddress, serviceAddress } from "./addresses.js";

const shownProblems = 3;
const signs = { error: "✕", warning: "▲", risk: "◆", notice: "◇", good: "●", idle: "○" };
let expanded = false; // true if the user has expanded the list of further problems
// copied is the command that was copied last, with the text of its button. A redrawn command must equal its node in the DOM,
// or patch would replace that node and lose the text selection.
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
  const summary = el("summary", null, plural(folded.length, severity === "risk" || severity === "notice" ? `more ${severity}` : "more problem"));
  const details = el("details", { open: expanded, ontoggle: () => { expanded = details.open; } }, summary, further);
  return [...all, details];
}

/**
 * groupBySubject groups problems by their service, or else by their procedure. A problem with neither forms a group of its own.
 * @param {ProblemView[]} problems
 */
function groupBySubject(problems) {
  /** @type {Map<string | ProblemView, ProblemView[]>} */
  const groups = new Map();
  for (const problem of problems) {
    const address = problem.service ? serviceAddress(problem.service) : problem.procedure && procedureAddress(problem.procedure);
    const key = address ?? problem;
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
  return el("article", { class: `problem ${problems[0].severity}` },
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
  const since = problem.since && el("small", null, ` for ${ago(Date.parse(problem.since))}`);
  return [
    el(heading, null, el("span", { class: "sign", role: "img", "aria-label": problem.severity }, signs[problem.severity]), title, since),
    el("p", null, problem.text, problem.calls ? [" ", el("a", { class: "details", href: "#/calls" }, "Failed calls →")] : []),
  ];
}

/**
 * command returns a command line with a button that copies it.
 * @param {Command} what
 */
export function command({ purpose, line }) {
  const code = el("code", null, line);
  const button = el("button", { type: "button", "aria-label": `Copy the command: ${purpose}`, onclick: copy }, copied.line === line ? copied.button : "Copy");
  const node = el("div", { class: "command" }, el("span", { class: "purpose" }, purpose), code, button);

  async function copy() {
    getSelection()?.selectAllChildren(code); // allows copying by hand where the Clipboard API is missing, as over plain HTTP
    try {
      await navigator.clipboard.writeText(line);
      copied = { line, button: "Copied" };
    } catch {
      copied = { line, button: "Selected" };
    }
    button.textContent = copied.button;
  }
  return node;
}
