// This program simulates the shop's customers, and prints the records that journal.go defines. Each line of standard input
// is a command: open, report, download, or call URI.
'use strict';
const { randomBytes } = require('node:crypto');
const { createInterface } = require('node:readline');
const { CallError, Service, run } = require('wamp-service');
const customers = require('../../../examples/shop/front/customers');

/** @import { CallOptions } from 'wamp-service' */

/**
 * @param {string} kind
 * @param {object} [fields]
 */
function record(kind, fields) {
  console.log(JSON.stringify({ kind, at: Date.now() * 1000, ...fields }));
}

/**
 * Records the beginning of an operation, and returns its id.
 * @param {string} kind
 * @param {string} uri
 * @param {any[]} args
 * @param {boolean} [idempotent]
 */
function begin(kind, uri, args, idempotent) {
  const id = randomBytes(8).toString('hex');
  record(kind, { id, uri, subject: args[0], idempotent });
  return id;
}

/**
 * Returns the fields of a record for an error.
 * @param {unknown} error
 */
function failure(error) {
  if (error instanceof CallError) return { error: error.error, text: error.message, notExecuted: error.notExecuted };
  return { error: 'exception', text: String(error) };
}

/**
 * Records the end of an operation.
 * @param {string} id
 * @param {() => Promise<any>} perform
 */
async function ended(id, perform) {
  try {
    const result = await perform();
    record('end', { id });
    return result;
  } catch (error) {
    record('end', { id, ...failure(error) });
    throw error;
  }
}

class RecordingService extends Service {
  /** @type {(uri: string, args?: any[], options?: CallOptions) => Promise<any>} */
  call(uri, args = [], options = {}) {
    const id = begin('call', uri, args, options.idempotent);
    return ended(id, () => super.call(uri, args, { ...options, transactionHash: id }));
  }

  /** @type {(uri: string, args?: any[], options?: CallOptions) => AsyncGenerator<any, void>} */
  async *stream(uri, args = [], options = {}) {
    const id = begin('stream', uri, args);
    let parts = 0;
    let outcome = {};
    try {
      for await (const part of super.stream(uri, args, { ...options, transactionHash: id })) {
        parts++;
        yield part;
      }
    } catch (error) {
      outcome = failure(error);
      throw error;
    } finally {
      record('end', { id, parts, ...outcome });
    }
  }

  /** @type {(topic: string, args?: any[]) => Promise<void>} */
  publish(topic, args = []) {
    return ended(begin('publication', topic, args), () => super.publish(topic, args));
  }
}

const service = new RecordingService();
// Downloads use their own session, as in the shop's real front end.
const downloads = new RecordingService({ instance: `${service.instance}-downloads` });
// Outcomes can be ignored, because RecordingService has already recorded each result and error.
const ignore = () => {};

service.subscribe('com.shop.news.', (args, _, event) => record('event', { uri: event.topic, subject: args[0] }), {
  match: 'prefix',
  resume: true,
  onGap: () => record('gap'),
});

/** @type {Record<string, (uri: string) => Promise<unknown>>} */
const commands = {
  open() {
    setInterval(() => customers.browse(service).catch(ignore), 700);
    setInterval(() => customers.order(service).catch(ignore), 1100);
    setInterval(() => customers.listOrders(service).catch(ignore), 600);
    return customers.watch(service, ignore);
  },
  report: () => customers.report(service),
  download: () => customers.download(downloads),
  call: (uri) => service.call(uri),
};

run([service, downloads], async () => {
  await Promise.all([service.ready(), downloads.ready()]);
  record('ready');
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, uri] = line.split(' ');
    commands[command](uri).catch(ignore);
  }
  // Standard input closes when the simulation ends.
  process.exit();
});
