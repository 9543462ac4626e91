// Tunnels through an HTTP proxy, with the CONNECT of node:http. https-proxy-agent would print the password in its debug log.
'use strict';
const { request } = require('node:http');
const { isIP, isIPv6 } = require('node:net');
const { connect } = require('node:tls');

/** @import { Duplex } from 'node:stream' */
/** @import { ConnectionOptions } from 'node:tls' */
/** @typedef {{host: string, headers: Record<string, string>}} ForwardProxy host includes the port */

/**
 * Returns the proxy that a setting names, or undefined if that is empty.
 * @param {string} name the setting, for the error
 * @param {string | undefined} value
 * @returns {ForwardProxy | undefined}
 */
function readProxy(name, value) {
  if (!value) return undefined;
  // Bun replaces ws with its own WebSocket, which must not silently bypass the proxy.
  if (process.versions.bun) throw new TypeError(`${name} is not available in Bun`);
  const proxy = parse(value);
  if (!proxy) throw new TypeError(`${name} is not a URL such as http://host:3128, with any user and password percent-encoded`);
  return proxy;
}

/**
 * @param {string} value
 * @returns {ForwardProxy | undefined}
 */
function parse(value) {
  try {
    const url = new URL(value);
    if (url.protocol !== 'http:' || url.pathname !== '/' || url.search || url.hash) return undefined;
    const credentials = Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString('base64');
    return {
      host: `${url.hostname}:${url.port || 80}`,
      headers: url.username || url.password ? { 'Proxy-Authorization': `Basic ${credentials}` } : {},
    };
  } catch {
    return undefined; // the error is dropped, because it contains the password
  }
}

/** One connection through a proxy. */
class Tunnel {
  #proxy;
  #tls;
  /** The CONNECT that has no answer yet. @type {import('node:http').ClientRequest | undefined} */
  #pending;
  /** The header Retry-After with which the proxy has refused the tunnel. @type {string | undefined} */
  retryAfter;

  /**
   * @param {ForwardProxy} proxy
   * @param {ConnectionOptions | undefined} tls the TLS options for the connection to the router, inside the tunnel
   */
  constructor(proxy, tls) {
    this.#proxy = proxy;
    this.#tls = tls;
  }

  /**
   * Serves as the option createConnection of ws.
   * @param {{host: string, port: number | string, autoSelectFamilyAttemptTimeout?: number}} router
   * @param {(error: Error | null, socket?: Duplex) => void} done
   */
  open({ host, port, autoSelectFamilyAttemptTimeout }, done) {
    const proxy = this.#proxy;
    const path = isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
    /** @type {(reason: unknown, cause?: Error) => void} */
    const fail = (reason, cause) => done(new Error(`proxy ${proxy.host}: ${reason}`, { cause }));
    const options = { method: 'CONNECT', path, headers: { ...proxy.headers, Host: path }, agent: false, autoSelectFamilyAttemptTimeout };
    this.#pending = request(`http://${proxy.host}`, options);
    this.#pending.on('error', (/** @type {NodeJS.ErrnoException} */ error) => fail(error.message || error.code, error));
    this.#pending.on('connect', ({ statusCode = 0, statusMessage, headers }, socket) => {
      this.#pending = undefined;
      if (statusCode < 200 || statusCode > 299) {
        socket.destroy();
        this.retryAfter = headers['retry-after'];
        fail(`${statusCode} ${statusMessage}`);
        return;
      }
      try {
        done(null, this.#secure(socket, host));
      } catch (/** @type {any} */ error) { // a certificate and its key may not match while they are rotated
        socket.destroy();
        done(error);
      }
    });
    this.#pending.end();
  }

  /** Aborts a pending CONNECT. The ws library closes an established tunnel. */
  cancel() {
    this.#pending?.destroy();
  }

  /**
   * @param {Duplex} socket
   * @param {string} host
   */
  #secure(socket, host) {
    if (!this.#tls) return socket;
    const servername = this.#tls.servername ?? (isIP(host) ? '' : host); // SNI allows no IP address
    return connect({ ...this.#tls, socket, host, servername });
  }
}

exports.Tunnel = Tunnel;
exports.readProxy = readProxy;
