// Logs who has called what, and adds the trace id to each line.
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');
const { service } = require('./app');

const traceId = new AsyncLocalStorage();

/** @param {string} text */
function log(text) {
  console.error(`trace=${traceId.getStore() ?? '-'} ${text}`);
}

service.use((call, next) => traceId.run(/[0-9a-f]{32}/.exec(call.details._traceparent)?.[0], () => {
  log(`${call.kind} ${JSON.stringify(call.uri)} by ${JSON.stringify(call.authid)}`);
  return next();
}));

module.exports = { log };
