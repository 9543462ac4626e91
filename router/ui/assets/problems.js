// What needs attention, as cards.
import { ago, el, plural } from "./dom.js";
import { address } from "./events.js";

const shownProblems = 8;
let unfolded = false; // the reader has opened the further problems

export const serviceAddress = (service) => `#/procedures/${encodeURIComponent(service)}`;

// cards returns a card for each problem. With linked, titles lead to the procedure or service.
export function cards(problems, linked) {
  const all = problems.map((p) => {
    const target = p.procedure ? address(p.procedure) : p.service && serviceAddress(p.service);
    const title = linked && target ? el("a", { href: target }, p.title) : p.title;
    const since = p.since ? el("small", null, ` for ${ago(new Date(p.since))}`) : "";
    return el("article", { class: "problem" }, el("h2", null, title, since), el("p", null, p.text));
  });
  if (all.length <= shownProblems) return all;
  const further = all.splice(shownProblems);
  const summary = el("summary", null, plural(further.length, "more problem"));
  return [...all, el("details", { open: unfolded, ontoggle: (e) => (unfolded = e.target.open) }, summary, further)];
}
