// Autobahn needs the global WebSocket of Node.js 22, so this module supplies one from the package ws on older versions. It
// ignores error events, because Autobahn does not listen for them and a refused connection would crash the process. A close
// event still follows, as in Node.js 22.
'use strict';
globalThis.WebSocket ??= class extends require('ws').WebSocket {
  constructor(...parameters) {
    super(...parameters);
    this.on('error', () => {});
  }
};
