// The list of procedures. It uses virtual scrolling: only the rows in or near the viewport are in the DOM.
import { callCells, count, el, plural, rate, setText, shorten } from "./dom.js";
import { procedureAddress } from "./addresses.js";
import { isRevisit, remembered } from "./memory.js";
import { activeOf, briefNameOf, hasOneRotation, keyOf, nameOf, nextOf, rotationOf, store, watch } from "./store.js";

const shownCallees = 6;
const chipColumnWidth = 44; // characters that fit into the column of callees
const chipFrame = 5; // the width of the border and symbol around a callee's name, in characters
const longestName = 14;
const overscanRows = 4; // extra rows that are rendered above and below the viewport

const pageSize = 500; // how many undeclared procedures are fetched at a time
const maxUndeclared = 10000;

const rerankEvery = 2000; // the minimum time between two sorts, in ms, so that a row stays put long enough to be clicked

/**
 * rankings lists the ways to sort by call statistics. Each has a column title, a button label, and a function that
 * returns the value to sort by, largest first.
 * @type {Record<string, {column: string, name?: string, of: (f: CallFigures) => number}>}
 */
const rankings = {
  calls: { column: "Calls/s", name: "Busiest", of: (f) => f.calls },
  errors: { column: "Errors", name: "Most failing", of: (f) => f.errors },
  p99: { column: "p99", name: "Slowest", of: (f) => f.p99 ?? 0 },
  waiting: { column: "Waiting", of: (f) => f.waiting ?? 0 },
};

/** @type {Record<string, number | undefined>} */
const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: 10, PageUp: -10, Home: -Infinity, End: Infinity };

// choices returns the list's filters, sort order and selected row. They are restored when the user returns to the list.
const choices = () => remembered("procedures", { text: "", realm: "", problems: false, ranking: "", at: 0 });

/**
 * @param {string[]} path
 * @returns {View}
 */
export function proceduresView([text]) {
  if (text && !isRevisit()) choices().text = text;
  return procedureList("");
}

/**
 * procedureList returns a view that lists the procedures of service, or all procedures if service is empty.
 * @param {string} service
 * @param {() => Wanted} [wantedByView] returns the data that the enclosing view needs, if the list is part of a larger view
 * @returns {Required<View>}
 */
export function procedureList(service, wantedByView) {
  const chosen = choices();
  const search = el("input", { type: "search", placeholder: "Search procedures", "aria-label": "Search procedures", autocomplete: "off", spellcheck: "false", oninput: filter });
  const realm = el("select", { "aria-label": "Realm", onchange: filter });
  const problems = el("input", { type: "checkbox", onchange: refilter });
  const total = el("span", { class: "quiet", role: "status" });
  const space = el("div", { class: "space" });
  const box = el("div", { class: "rows", role: "listbox", tabindex: "0", "aria-label": "Procedures", onkeydown: onKeyDown }, space);
  const uncounted = el("p", { class: "quiet uncounted" }, "n/a: errors and latency are counted only for procedures that have a WampProcedure.");
  const empty = el("div", { class: "empty" });
  const limitNote = el("p", { class: "quiet" });
  /** @type {(ranking: string, text: string | undefined) => HTMLElement} */
  const rankButton = (ranking, text) => el("button", { type: "button", "data-ranking": ranking, onclick: () => rankBy(ranking) }, text);
  const orders = el("div", { class: "orders", role: "group", "aria-label": "Order" },
    rankButton("", "A–Z"), ["calls", "p99", "errors"].map((ranking) => rankButton(ranking, rankings[ranking].name)));
  const head = el("div", { class: "row head" },
    el("span", null, rankButton("", "Procedure")), ["Policy", "Callees in their order", ""].map((t) => el("span", null, t)),
    Object.entries(rankings).map(([ranking, { column }]) => el("span", null, rankButton(ranking, column))));
  const node = el("div", { class: "procedures" },
    el("div", { class: "tools" }, search, orders, realm, el("label", null, problems, " needs attention"), total), head, box, limitNote, uncounted, empty);
  search.value = chosen.text;
  problems.checked = chosen.problems;

  /** @type {ProcedureView[]} */
  let all = [];
  /** @type {ProcedureView[]} */
  let found = [];
  let watchTimer = 0;
  let lastUndeclared = store.cluster?.undeclared; // the number of undeclared procedures at the last update
  let limit = pageSize; // how many undeclared procedures to request
  let unread = 0; // how many undeclared procedures match the filter but were not fetched
  let rankedAt = 0; // when the list was last sorted by new call statistics
  /** @type {Map<string, ReturnType<typeof row>>} maps keyOf(procedure) to its row, for the rendered rows */
  const rows = new Map();
  const resizeObserver = new ResizeObserver(() => draw());
  resizeObserver.observe(box);
  addEventListener("scroll", draw, { passive: true });

  function collect() {
    all = [...store.procedures.values()].filter((p) => !service || p.service === service).sort((a, b) => (a.realm < b.realm ? -1 : a.realm > b.realm ? 1 : a.uri < b.uri ? -1 : a.uri > b.uri ? 1 : a.match < b.match ? -1 : 1));
    const realms = [...new Set([...all.map((p) => p.realm), ...(service ? [] : (store.cluster?.realms ?? []))])].sort();
    if (realms.join() !== [...realm.options].slice(1).map((o) => o.value).join()) {
      realm.replaceChildren(el("option", { value: "" }, "All realms"), ...realms.map((r) => el("option", { value: r }, r)));
      realm.value = realms.includes(chosen.realm) ? chosen.realm : "";
    }
    realm.hidden = realms.length < 2;
  }

  /** undeclared returns the query for undeclared procedures, or undefined if a filter for a service or problems excludes them. */
  const undeclared = () => (service || chosen.problems ? undefined : { realm: chosen.realm, text: chosen.text, limit });

  /** countAll returns how many procedures exist, including undeclared procedures that have not been fetched. */
  function countAll() {
    const others = service ? undefined : store.cluster?.undeclared;
    return others === undefined ? all.length : others + all.filter((p) => p.declared).length;
  }

  // refilter reloads the procedures from the store before it filters, because their cached problem texts may be outdated.
  function refilter() {
    collect();
    filter();
  }

  function filter() {
    if (chosen.text !== search.value || chosen.realm !== realm.value) limit = pageSize;
    if (chosen.text !== search.value || chosen.problems !== problems.checked || (store.loaded && chosen.realm !== realm.value)) chosen.at = 0;
    Object.assign(chosen, { text: search.value, problems: problems.checked });
    if (store.loaded) chosen.realm = realm.value; // until then, the remembered realm is not among the options
    const words = chosen.text.toLowerCase().split(/\s+/).filter(Boolean);
    found = all.filter((p) => (!chosen.realm || p.realm === chosen.realm) && (!chosen.problems || note(p)) && words.every((w) => `${p.uri} ${p.service ?? ""}`.toLowerCase().includes(w)));
    rank();
    if (found.length) chosen.at = Math.min(chosen.at, found.length - 1);
    uncounted.hidden = found.every((p) => p.declared);
    head.hidden = !found.length;
    const paged = !!undeclared() && store.cluster?.undeclared !== undefined;
    const read = paged && store.window?.text === chosen.text && store.window.realm === chosen.realm && store.window.limit ? store.window : undefined;
    const known = store.loaded && (!paged || !!read);
    unread = read ? Math.max(0, read.matching - found.filter((p) => !p.declared).length) : 0;
    const matching = found.length + unread;
    const existing = Math.max(countAll(), matching);
    const text = matching === existing ? plural(existing, "procedure") : `${count(matching)} of ${plural(existing, "procedure")}`;
    setText(total, known ? text : "");
    setText(limitNote, unread && limit >= maxUndeclared ? `Search to find the other ${count(unread)}.` : "");
    empty.replaceChildren(...(found.length || !known ? [] : emptyMessage(existing, service)));
    draw();
  }

  /** @param {string} ranking */
  function rankBy(ranking) {
    chosen.ranking = ranking;
    chosen.at = 0;
    filter();
  }

  // rank sorts the filtered procedures by the chosen statistic, largest first, and marks the button of that order as pressed.
  function rank() {
    for (const button of node.querySelectorAll("[data-ranking]")) button.ariaPressed = String(button.getAttribute("data-ranking") === chosen.ranking);
    if (!chosen.ranking) return;
    const { of } = rankings[chosen.ranking];
    const valued = found.map((p) => {
      const figures = store.figures.get(keyOf(p));
      return { p, value: figures ? of(figures) : 0 };
    });
    found = valued.sort((a, b) => b.value - a.value).map(({ p }) => p);
  }

  const height = () => (innerWidth < 700 ? 84 : 46);

  function draw() {
    const h = height();
    space.style.height = found.length * h + "px";
    const top = -box.getBoundingClientRect().top;
    const first = Math.max(0, Math.floor(top / h) - overscanRows), last = Math.min(found.length, Math.ceil((top + innerHeight) / h) + overscanRows);
    const readUpToLimit = store.window?.limit === limit;
    if (unread && readUpToLimit && last > found.length - pageSize / 5) limit = Math.min(limit + pageSize, maxUndeclared);
    /** @type {Set<string>} */
    const now = new Set();
    for (let i = first; i < last; i++) {
      const k = keyOf(found[i]), p = store.procedures.get(k) ?? found[i];
      now.add(k);
      let r = rows.get(k);
      if (!r) {
        r = row();
        rows.set(k, r);
        space.append(r.node);
      }
      r.node.style.transform = `translateY(${i * h}px)`;
      r.node.id = "row" + i;
      r.node.classList.toggle("end", i === found.length - 1);
      r.node.setAttribute("aria-selected", String(i === chosen.at));
      r.node.setAttribute("aria-posinset", String(i + 1));
      r.node.setAttribute("aria-setsize", String(found.length + unread));
      r.show(p);
    }
    for (const [k, r] of rows) {
      if (!now.has(k)) {
        r.node.remove();
        rows.delete(k);
      }
    }
    box.setAttribute("aria-activedescendant", found.length ? "row" + chosen.at : "");
    scheduleWatch();
  }

  // scheduleWatch tells the server which procedures are visible. It is debounced, so that scrolling causes few requests.
  function scheduleWatch() {
    clearTimeout(watchTimer);
    watchTimer = setTimeout(() => node.isConnected && watch((wantedByView ?? view.wanted)()), 120);
  }

  /** @param {KeyboardEvent} e */
  function onKeyDown(e) {
    const step = steps[e.key];
    if (e.key === "Enter" && found[chosen.at]) location.hash = procedureAddress(found[chosen.at]);
    if (!step) return;
    e.preventDefault();
    chosen.at = Math.max(0, Math.min(found.length - 1, chosen.at + step));
    const h = height(), at = box.getBoundingClientRect().top + chosen.at * h;
    const bar = (document.querySelector("header")?.offsetHeight ?? 0) + 60;
    if (at < bar) scrollBy(0, at - bar);
    else if (at + h > innerHeight) scrollBy(0, at + h - innerHeight + 8);
    draw();
  }
  search.addEventListener("keydown", (e) => {
    if (e.key === "ArrowDown" || e.key === "Enter") {
      e.preventDefault();
      box.focus();
    }
  });

  /** @type {Required<View>} */
  const view = {
    node,
    update(changed) {
      const recounted = changed.cluster && !service && store.cluster?.undeclared !== lastUndeclared;
      lastUndeclared = store.cluster?.undeclared;
      if (changed.set || recounted || (changed.procedures && chosen.problems)) {
        refilter();
      } else if (changed.procedures) {
        for (const k of changed.procedures) {
          const p = store.procedures.get(k);
          if (p) rows.get(k)?.show(p);
        }
      }
      if (changed.figures && chosen.ranking && Date.now() - rankedAt >= rerankEvery) {
        rankedAt = Date.now();
        filter();
      }
      if (changed.activity) for (const r of rows.values()) r.drawActivity();
    },
    wanted: () => ({ procedures: [...rows.values()].flatMap((r) => r.p ?? []), service, ranked: !!chosen.ranking, window: undeclared() }),
    close() {
      removeEventListener("scroll", draw);
      resizeObserver.disconnect();
      clearTimeout(watchTimer);
    },
  };
  return view;
}

/** @type {Record<string, string | undefined>} maps a callee's role to the CSS class of its label */
const chipStates = { active: " active", drained: " drained", unreachable: " failing", ejected: " failing" };

// row creates a row of the list, with methods that display a procedure in it.
function row() {
  const uri = el("span", { class: "uri" }), policy = el("span", { class: "policy" }), callees = el("span", { class: "callees" });
  const noteCell = el("span", { class: "note" });
  const figures = ["speed", "errors", "p99", "waiting"].map((kind) => el("span", { class: kind }));
  const r = {
    node: el("a", { class: "row", role: "option", tabindex: "-1" }, uri, policy, callees, noteCell, el("span", { class: "figures" }, figures)),
    /** @type {ProcedureView | null} */
    p: null,
    /** @type {HTMLElement[]} the label of each displayed callee, at the callee's index in p.callees */
    chips: [],
    next: -1,
    /** @param {ProcedureView} p */
    show(p) {
      if (r.p === p) return;
      r.p = p;
      r.node.href = procedureAddress(p);
      uri.replaceChildren(p.uri || "(all URIs)", p.match === "exact" ? "" : el("small", null, p.match));
      uri.title = `${p.uri} in realm ${p.realm}`;
      setText(policy, p.rule ? `${p.invoke}, ${p.rule}` : (p.invoke ?? ""));
      const active = activeOf(p);
      const turns = hasOneRotation(p) ? " turn" : "";
      r.chips = [];
      const shown = fittingCallees(p.callees, active);
      for (const i of shown) {
        const c = p.callees[i];
        const state = chipStates[c.role] ?? turns;
        r.chips[i] = el("span", { class: "chip" + state, "data-place": i + 1, title: `${nameOf(c)} at ${c.replica}` }, chipName(c, p.callees.length));
      }
      const more = p.callees.length - shown.length;
      callees.replaceChildren(...shown.map((i) => r.chips[i]), more > 0 ? el("span", { class: "more" }, "+" + count(more)) : "");
      r.next = -1;
      r.drawActivity();
    },
    drawActivity() {
      if (!r.p) return;
      const next = nextOf(r.p);
      if (next !== r.next) {
        r.chips[r.next]?.classList.remove("next");
        r.chips[next]?.classList.add("next");
        r.next = next;
      }
      const turns = rotationOf(r.p);
      const cells = callCells(store.figures.get(keyOf(r.p)));
      if (next >= 0 && turns) cells[0] = rate(turns.rate); // the round-robin call rate is fresher than the call statistics
      if (!r.p.declared) cells[1] = "n/a";
      for (const [i, cell] of figures.entries()) setText(cell, cells[i]);
      figures[1].classList.toggle("bad", !/^(0%|n\/a)?$/.test(cells[1]));
      setText(noteCell, r.p.scaledToZero ? "scaled to zero" : note(r.p));
      noteCell.classList.toggle("quiet", Boolean(r.p.scaledToZero));
      noteCell.classList.toggle("warning", r.p.severity === "warning" && r.p.callees.length > 0);
    },
  };
  return r;
}

/**
 * chipName returns the name on a callee's label. With several callees, it keeps only the end of a long name, where pod names differ.
 * @param {Callee} c
 * @param {number} callees
 */
function chipName(c, callees) {
  const name = briefNameOf(c);
  return callees > 1 ? shorten(name, (text) => text.length <= longestName) : name;
}

/**
 * fittingCallees returns the indexes of the callees whose labels fit into a row. The active callee is always included.
 * @param {Callee[]} callees
 * @param {number} active
 */
function fittingCallees(callees, active) {
  const shown = [];
  let used = 0;
  for (const [i, c] of callees.slice(0, shownCallees).entries()) {
    used += chipName(c, callees.length).length + chipFrame;
    if (used > chipColumnWidth && i >= 2) break;
    shown.push(i);
  }
  if (active >= shown.length) shown[shown.length - 1] = active;
  return shown;
}

/** @param {ProcedureView} p */
function note(p) {
  if (p.scaledToZero) return "";
  if (!p.callees.length) return p.note && !/^(no callee|not Redundant)/.test(p.note) ? `no callee, ${p.note}` : "no callee";
  return p.note ?? "";
}

/**
 * @param {number} all
 * @param {string} service
 */
function emptyMessage(all, service) {
  if (all) return [el("p", null, "No procedure fits.")];
  if (service) return [el("p", { class: "quiet" }, "No instance has registered a procedure.")];
  return [
    el("p", null, "No procedure has a callee yet. Start two callees in two terminals, and a caller in a third one:"),
    el("pre", null, "wamp register com.example.hello --value hello --invoke roundrobin\nwamp bench com.example.hello"),
  ];
}
