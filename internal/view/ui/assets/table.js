// A table that sorts and filters. Cells are replaced only when they differ, so a link keeps the focus.
import { count, el, patch, setText } from "./dom.js";

const maxRows = 500;
const maxRowsWithoutFilter = 5; // a table with at most this many rows shows no filter
const collator = new Intl.Collator("en", { numeric: true });

/**
 * table returns a section with a heading, a filter and a table. Rows keep the order in which show receives them, until the user
 * sorts by a column.
 * @template Row
 * @param {object} options
 * @param {string} options.title
 * @param {string} options.class
 * @param {Column<Row>[]} options.columns
 * @param {(row: Row) => string} options.key identifies a row
 * @param {(row: Row) => string} [options.text] returns the text that the filter searches; without it there is no filter
 * @param {(row: Row) => string | undefined} [options.rowClass]
 * @param {number} [options.folded] is how many rows are shown until the user asks for more
 */
export function table({ title, class: kind, columns, key, text, rowClass, folded = maxRows }) {
  /** @type {Row[]} */
  let rows = [];
  let total = 0;
  let limit = folded;
  /** @type {Column<Row> | undefined} */
  let sortedBy;
  let reversed = false;
  /** @type {Map<string, HTMLTableRowElement>} */
  let drawn = new Map();

  const size = el("span", { class: "total" });
  const filter = el("input", { type: "search", placeholder: "Filter", "aria-label": `Filter ${title.toLowerCase()}`, autocomplete: "off", spellcheck: "false", oninput: draw });
  const heads = columns.map((column) => el("th", { class: column.class, scope: "col" },
    column.order ? el("button", { type: "button", onclick: () => sortBy(column) }, column.title) : column.title));
  const body = el("tbody");
  const frame = el("div", { class: "scroll" }, el("table", { class: `${kind} stacked` }, el("thead", null, el("tr", null, heads)), body));
  const footer = el("p", { class: "quiet footer" });
  const node = el("section", { class: `${kind}-section` }, el("div", { class: "heading" }, el("h2", null, title, " ", size), filter), frame, footer);

  /**
   * sortBy handles a click on a column's header. Repeated clicks cycle through sorted, reversed and unsorted.
   * @param {Column<Row>} column
   */
  function sortBy(column) {
    const again = sortedBy === column;
    sortedBy = again && reversed ? undefined : column;
    reversed = again && !reversed;
    draw();
  }

  function matching() {
    const words = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = rows.filter((row) => words.every((word) => text?.(row).toLowerCase().includes(word)));
    const order = sortedBy?.order;
    if (order) {
      found.sort((a, b) => (reversed ? -1 : 1) * compare(order(a), order(b)));
    }
    return found;
  }

  /** @param {Row} row */
  function drawRow(row) {
    const line = drawn.get(key(row)) ?? el("tr");
    line.className = rowClass?.(row) ?? "";
    patch(line, columns.map((column, i) => {
      const label = column.singular && column.order?.(row) === 1 ? column.singular : column.label;
      const props = { class: column.class, "data-label": label, scope: i === 0 && "row" };
      return el(i === 0 ? "th" : "td", props, column.cell(row));
    }));
    return line;
  }

  function draw() {
    const found = matching();
    const visible = found.slice(0, limit);
    drawn = new Map(visible.map((row) => [key(row), drawRow(row)]));
    const lines = [...drawn.values()];
    if (lines.length !== body.children.length || lines.some((line, i) => line !== body.children[i])) {
      body.replaceChildren(...lines);
    }
    for (const [i, column] of columns.entries()) {
      const descending = rows.length > 0 && typeof column.order?.(rows[0]) === "number";
      const direction = descending !== reversed ? "descending" : "ascending";
      heads[i].ariaSort = column === sortedBy ? direction : null;
    }
    frame.hidden = !found.length;
    frame.classList.toggle("long", rows.length > maxRowsWithoutFilter);
    filter.hidden = !text || (rows.length <= maxRowsWithoutFilter && !filter.value);
    setText(size, found.length === rows.length ? count(total) : `${count(found.length)} of ${count(total)}`);
    patch(footer, footerContent(found.length, visible.length));
  }

  /**
   * @param {number} found
   * @param {number} visible
   */
  function footerContent(found, visible) {
    if (found > visible && limit < maxRows) {
      return [el("button", { type: "button", class: "link", onclick: unfold }, `Show ${count(Math.min(found, maxRows) - visible)} more`)];
    }
    if (found > visible || total > rows.length) {
      return [`The first ${count(visible)} are shown. Search for others.`];
    }
    return rows.length > 0 && found === 0 ? ["Nothing matches the filter."] : [];
  }

  function unfold() {
    limit = maxRows;
    draw();
  }

  return {
    node,
    /**
     * @param {Row[]} next
     * @param {number} [all] is the total number of rows, if next contains only some of them
     */
    show(next, all = next.length) {
      rows = next;
      total = all;
      draw();
    },
  };
}

/**
 * @param {string | number} a
 * @param {string | number} b
 */
function compare(a, b) {
  return typeof a === "number" && typeof b === "number" ? b - a : collator.compare(String(a), String(b));
}
