// The procedures.
'use strict';
const { pool, service } = require('./app');
const { log } = require('./logs');

service.procedure('com.example.slow_query', async ([seconds]) => {
  log('querying');
  await pool.query('SELECT pg_sleep($1)', [seconds]);
  return 'done';
});
