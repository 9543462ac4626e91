// Answers the liveness probe, for as long as the event loop runs.
'use strict';
const { createServer } = require('node:http');

function serveHealth() {
  const server = createServer((_request, response) => response.end());
  server.listen(8000, process.env.HEALTH_HOST);
  server.unref(); // it does not keep the process alive
}

module.exports = { serveHealth };
