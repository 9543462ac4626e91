// What needs attention: states as badges, problems as cards, and commands to copy.
import { ago, el, plural } from "./dom.js";
import { procedureAddress, serviceAddress } from "./addresses.js";

const shownProblems = 3;
const signs = { error: "✕", warning: "▲", risk: "◆", notice: "◇", good: "●", idle: "○" };
let unfolded = false; // the reader has opened the further problems
// copied is the command that was copied last, with the text of its button. A command that is drawn again must equal the
// present one, or it would lose its selection.
let copied = { line: "", button: "" };

/**
 * badge returns a state. Its sign and its shape tell the severities apart without colour.
 * @param {keyof typeof signs} severity
 * @param {string} text
 */
export function badge(severity, text) {
  return el("span", { class: `badge ${severity}` }, el("span", { "aria-hidden": "true" }, signs[severity], " "), text);
}

/**
 * cards returns a card for each subject, in the order of the subjects' first problems.
 * @param {ProblemView[]} problems
 * @param {boolean} [linked] makes titles lead to the procedure or service
 */
export function cards(problems, linked) {
  const groups = groupBySubject(problems);
  const all = groups.map((group) => card(group, linked));
  if (all.length <= shownProblems + 1) return all;
  const further = all.splice(shownProblems);
  const folded = groups.slice(shownProblems).flat();
  const { severity } = folded[0];
  const summary = el("summary", null, plural(folded.length, severity === "risk" || severity === "notice" ? `more ${severity}` : "more problem"));
  const details = el("details", { open: unfolded, ontoggle: () => { unfolded = details.open; } }, summary, further);
  return [...all, details];
}

/**
 * groupBySubject groups the problems of each service, and of each procedure outside of services. Any other problem stays alone.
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
 * card returns the card of one subject. It shows each command once.
 * @param {ProblemView[]} problems begin with the most severe one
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
    getSelection()?.selectAllChildren(code); // a page at a plain IP address has no clipboard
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
