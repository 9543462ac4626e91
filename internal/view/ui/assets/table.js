// A table that sorts and filters. Rows are updated in place, so a link keeps the focus.
import { count, el, patch, setText } from "./dom.js";
import { remembered, searchField } from "./memory.js";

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
  const shown = remembered(`Rows of ${title}`, { limit: folded });
  const sorting = remembered(`Order of ${title}`, { column: "", reversed: false });

  const size = el("span", { class: "total" });
  const filter = searchField(`Filter ${title.toLowerCase()}`, "Filter", draw);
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
    const again = sorting.column === column.title;
    sorting.column = again && sorting.reversed ? "" : column.title;
    sorting.reversed = again && !sorting.reversed;
    draw();
  }

  function matching() {
    const words = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = rows.filter((row) => words.every((word) => text?.(row).toLowerCase().includes(word)));
    const order = columns.find((column) => column.title === sorting.column)?.order;
    if (order) {
      found.sort((a, b) => (sorting.reversed ? -1 : 1) * compare(order(a), order(b)));
    }
    return found;
  }

  /** @param {Row} row */
  function drawRow(row) {
    return el("tr", { class: rowClass?.(row), "data-key": key(row), tabindex: "-1" }, columns.map((column, i) => {
      const label = column.singular && column.order?.(row) === 1 ? column.singular : column.label;
      const props = { class: column.class, "data-label": label, scope: i === 0 && "row" };
      return el(i === 0 ? "th" : "td", props, column.cell(row));
    }));
  }

  function draw() {
    const found = matching();
    // The row with the focus stays, even if newer rows push it over the limit.
    const focused = [...body.rows].find((line) => line.contains(document.activeElement))?.dataset.key;
    const visible = found.filter((row, i) => i < shown.limit || (focused !== undefined && key(row) === focused));
    patch(body, visible.map(drawRow));
    for (const [i, column] of columns.entries()) {
      const descending = rows.length > 0 && typeof column.order?.(rows[0]) === "number";
      const direction = descending !== sorting.reversed ? "descending" : "ascending";
      heads[i].ariaSort = column.title === sorting.column ? direction : null;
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
    if (found > visible && shown.limit < maxRows) {
      return [el("button", { type: "button", class: "link", onclick: unfold }, `Show ${count(Math.min(found, maxRows) - visible)} more`)];
    }
    if (found > visible || total > rows.length) {
      return [`The first ${count(visible)} are shown. Search for others.`];
    }
    return rows.length > 0 && found === 0 ? ["Nothing matches the filter."] : [];
  }

  // unfold shows the further rows. Its button disappears, so the first of them gets the focus.
  function unfold() {
    shown.limit = maxRows;
    draw();
    body.rows[folded]?.focus();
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
