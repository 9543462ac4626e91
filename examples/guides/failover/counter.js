// Keeps a count in the memory of the active instance, and passes it on in a file, in place of a database.
'use strict';
const { readFile, writeFile } = require('node:fs/promises');
const { Service } = require('wamp-service');

const service = new Service();
let count = 0;

async function load() {
  return Number(await readFile('count', { encoding: 'utf8', flag: 'a+' }));
}

/** @param {number} value */
async function save(value) {
  await writeFile('count', String(value));
}

service.whileActive(async function* () {
  count = await load();
  yield;
  await save(count);
});
service.procedure('com.billing.next', () => ++count);

service.run();
