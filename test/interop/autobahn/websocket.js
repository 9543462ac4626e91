// Autobahn uses the global WebSocket of Node.js 22, so older versions get that of ws. Autobahn does not listen for errors, and
// with ws a refused connection would end the process. The event close follows, as in Node.js 22.
'use strict';
globalThis.WebSocket ??= class extends require('ws').WebSocket {
  constructor(...parameters) {
    super(...parameters);
    this.on('error', () => {});
  }
};
