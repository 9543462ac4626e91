'use strict';
const { readFile } = require('node:fs/promises');
const { Service } = require('wamp-service');

async function headers() {
  const token = await readFile('gateway-token', 'utf8');
  return { Authorization: `Bearer ${token.trim()}` };
}

const service = new Service({ headers });

service.run();
