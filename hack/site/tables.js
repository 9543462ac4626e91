// Marks the tables that are too wide for the screen, so that site.css can stack their cells on a phone.
'use strict';

// The minimum width in pixels of a cell with prose. Sentences are hard to read in a narrower column.
const NARROWEST_PROSE = 130;
const SHORTEST_PROSE = 60; // a cell with at least this many characters is considered prose

/** @param {HTMLTableElement} table */
function fits(table) {
  const cells = [...table.querySelectorAll('td')];
  const cramped = cells.some((cell) => cell.textContent.length >= SHORTEST_PROSE && cell.offsetWidth < NARROWEST_PROSE);
  return !cramped && table.scrollWidth <= (table.closest('article')?.clientWidth ?? Infinity);
}

/** @param {HTMLTableElement} table */
function stack(table) {
  const labels = [...table.rows[0].cells].map((header) => header.textContent.replace(/[^?]$/, '$&:'));
  for (const cell of table.querySelectorAll('td')) {
    cell.dataset.column = `${labels[cell.cellIndex]} `;
  }
  table.dataset.stacked = '';
}

let measuredWidth = 0;

function stackWideTables() {
  if (innerWidth === measuredWidth) return; // scrolling on a phone resizes only the height
  measuredWidth = innerWidth;
  const tables = [...document.querySelectorAll('table')];
  for (const table of tables) delete table.dataset.stacked;
  tables.filter((table) => !fits(table)).forEach(stack);
}

addEventListener('DOMContentLoaded', stackWideTables);
addEventListener('resize', stackWideTables);
