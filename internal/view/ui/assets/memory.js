// Remembers the searches and the scroll position of each view, so that a reload and the browser's Back button restore them.
import { el } from "./dom.js";

const holdFor = 2000; // how long the page stays tall enough for a restored position while the view loads, in ms

/** @type {Map<string, ViewMemory>} maps the id of each visit since the page was loaded to its memory */
const visits = new Map();
let visitID = "";
/** @type {ViewMemory} */
let memory = { scroll: 0, values: {} };
let revisited = false;
let holdTimer = 0;
let restoring = false; // true while the view is too short for memory.scroll, because its data has not arrived

/**
 * enter selects the memory of the browser's current history entry. Call it before the view is created.
 * @param {string} [sharedID] makes all history entries with this id share one memory
 */
export function enter(sharedID) {
  save();
  revisited = !!history.state?.visit;
  visitID = sharedID ?? history.state?.visit ?? String(Math.random());
  history.replaceState({ visit: visitID }, "");
  memory = visits.get(visitID) ?? load() ?? { scroll: 0, values: {} };
  visits.set(visitID, memory);
}

/** isRevisit reports whether the view was reached by a reload, Back or Forward, and not by a link. */
export const isRevisit = () => revisited;

/**
 * remembered returns the current view's object with this name, or initial if there is none. Changes to the object are remembered.
 * @template {object} T
 * @param {string} name
 * @param {T} initial
 * @returns {T}
 */
export function remembered(name, initial) {
  memory.values[name] ??= initial;
  return /** @type {T} */ (memory.values[name]);
}

/**
 * searchField returns a search field whose text is remembered.
 * @param {string} label must be unique in the view
 * @param {string} placeholder
 * @param {() => void} onInput
 */
export function searchField(label, placeholder, onInput) {
  const typed = remembered(label, { text: "" });
  const field = el("input", { type: "search", placeholder, "aria-label": label, autocomplete: "off", spellcheck: "false", value: typed.text });
  field.addEventListener("input", () => {
    typed.text = field.value;
    onInput();
  });
  return field;
}

/**
 * restoreScroll scrolls to the view's remembered position. A view can shrink and grow while its data arrives, so the page's height
 * is held at first. If the view is still too short after that, it is scrolled whenever it grows, until the user takes over.
 */
export function restoreScroll() {
  stopRestoring();
  if (memory.scroll) {
    Object.assign(document.body.style, { minHeight: `${memory.scroll + innerHeight}px`, overflowAnchor: "none" });
    holdTimer = setTimeout(() => {
      memory.scroll = scrollY;
      stopRestoring();
      tryScroll();
    }, holdFor);
  }
  tryScroll();
}

function tryScroll() {
  scrollTo(0, memory.scroll);
  restoring = scrollY < memory.scroll - 1;
}

function stopRestoring() {
  restoring = false;
  clearTimeout(holdTimer);
  Object.assign(document.body.style, { minHeight: "", overflowAnchor: "" });
}

function save() {
  if (!visitID) return;
  if (!restoring) memory.scroll = scrollY;
  try {
    sessionStorage.setItem(`visit ${visitID}`, JSON.stringify(memory));
  } catch {
    // The browser blocks the storage, so the memory lasts only until a reload.
  }
}

/** @returns {ViewMemory | null} */
function load() {
  try {
    return JSON.parse(sessionStorage.getItem(`visit ${visitID}`) ?? "null");
  } catch {
    return null; // the browser blocks the storage
  }
}

history.scrollRestoration = "manual"; // the browser would restore the position before the view has its data
addEventListener("pagehide", save);
new ResizeObserver(() => restoring && tryScroll()).observe(document.body);
for (const type of ["wheel", "pointerdown", "keydown"]) {
  addEventListener(type, stopRestoring, { passive: true, capture: true });
}
