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
 * cards returns a card for each problem.
 * @param {ProblemView[]} problems
 * @param {boolean} [linked] makes titles lead to the procedure or service
 */
export function cards(problems, linked) {
  const all = problems.map((problem) => card(problem, linked));
  if (all.length <= shownProblems + 1) return all;
  const further = all.splice(shownProblems);
  const { severity } = problems[shownProblems];
  const summary = el("summary", null, plural(further.length, severity === "risk" || severity === "notice" ? `more ${severity}` : "more problem"));
  const details = el("details", { open: unfolded, ontoggle: () => { unfolded = details.open; } }, summary, further);
  return [...all, details];
}

/**
 * @param {ProblemView} problem
 * @param {boolean} [linked]
 */
function card(problem, linked) {
  const target = problem.procedure ? procedureAddress(problem.procedure) : problem.service && serviceAddress(problem.service);
  const title = linked && target ? el("a", { href: target }, problem.title) : problem.title;
  const since = problem.since && el("small", null, ` for ${ago(Date.parse(problem.since))}`);
  return el("article", { class: `problem ${problem.severity}` },
    el("h2", null, el("span", { class: "sign", role: "img", "aria-label": problem.severity }, signs[problem.severity]), title, since),
    el("p", null, problem.text, problem.calls ? [" ", el("a", { class: "details", href: "#/calls" }, "Failed calls →")] : []),
    (problem.commands ?? []).map(command));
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
