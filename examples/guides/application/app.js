// What all modules share. The pool reads PGHOST, PGUSER and the like.
'use strict';
const { Pool } = require('pg');
const { Service } = require('wamp-service');

const service = new Service();
const pool = new Pool();
pool.on('error', (error) => console.error(error.message)); // or a lost idle connection ends the process

module.exports = { pool, service };
