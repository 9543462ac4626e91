// Opens the database before the first call, and closes it after the last.
'use strict';
require('./handlers');
const { pool, service } = require('./app');
const { serveHealth } = require('./health');

async function main() {
  serveHealth();
  try {
    await pool.query('SELECT 1'); // fails if the database does not answer
    await service.run();
  } finally {
    await pool.end();
  }
}

main();
