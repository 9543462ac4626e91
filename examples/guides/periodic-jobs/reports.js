// Stores one report for each period, whichever instance is active. The pool reads PGHOST, PGUSER and the like.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Pool } = require('pg');
const { Service } = require('wamp-service');

const PERIOD = 2; // seconds
const SCHEMA = `
CREATE TABLE IF NOT EXISTS schedule (job TEXT PRIMARY KEY, last_run BIGINT);
CREATE TABLE IF NOT EXISTS reports (due BIGINT, instance TEXT);`;
const START = "INSERT INTO schedule VALUES ('report', $1) ON CONFLICT DO NOTHING";
const LAST_RUN = "SELECT last_run FROM schedule WHERE job = 'report'";

const service = new Service();
const db = new Pool();
db.on('error', (error) => console.error(error.message)); // or a lost idle connection ends the process

// One statement records the run and stores its result.
const STORE = `
WITH claim AS (UPDATE schedule SET last_run = $1 WHERE job = 'report' AND last_run < $1 RETURNING last_run)
INSERT INTO reports SELECT last_run, $2 FROM claim`;

/** @param {number} due */
async function runReport(due) {
  const label = new Date(due * 1000).toISOString().slice(11, 19);
  console.log(service.instance, 'begins', label);
  await sleep(500); // stands for computing the report
  const { rowCount } = await db.query(STORE, [due, service.instance]);
  console.log(service.instance, rowCount ? 'stored' : 'discards', label);
}

service.job(async (lease) => {
  await db.query(SCHEMA);
  await db.query(START, [Math.floor(Date.now() / 1000 / PERIOD) * PERIOD]);
  while (!lease.finishing) {
    const { rows } = await db.query(LAST_RUN);
    const due = Number(rows[0].last_run) + PERIOD;
    if (Date.now() < due * 1000) {
      await lease.sleep(due * 1000 - Date.now());
    } else {
      await runReport(due);
    }
  }
});

service.procedure('com.reports.list', async () => {
  const { rows } = await db.query('SELECT due, instance FROM reports ORDER BY due');
  return rows.map((row) => [Number(row.due), row.instance]);
});

service.run().finally(() => db.end());
