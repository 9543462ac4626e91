'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Flag } = require('../lib/flag');
const { Jobs } = require('../lib/jobs');

test('the retry delay of a slowly failing job grows enough for another instance to take over', async (t) => {
  const runs = [31, 31, 31, 29, 299, 301];
  const pauses = [];
  const stopping = new Flag();
  let now = 0;
  t.mock.method(performance, 'now', () => now);

  async function failing() {
    now += 1000 * runs.shift();
    if (runs.length === 0) stopping.set();
    throw new Error('no database');
  }

  let held = false;
  function request(_type, fields) {
    if (String(fields).includes('wamp.service.release')) {
      held = false;
      now += 1000 * pauses.at(-1);
      return { answer: Promise.resolve() };
    }
    if (held) return { answer: Promise.reject(new Error('no renewal')) };
    held = true;
    return { answer: Promise.resolve([0, 0, {}, [{ held, term: 1, release: false, duration: 600_000 }]]) };
  }

  const logger = { info() {}, warn() {}, error: (line) => pauses.push(Number(/next attempt in (\S+) s/.exec(line)[1])) };
  const jobs = new Jobs([failing], { logger, timeline: { hurry() {} } }, stopping);
  jobs.offer({ request, retired: new Flag() }, [{ uri: 'com.p' }]);
  await jobs.run();
  assert.deepEqual(pauses, [0.5, 1, 2, 4, 2, 0.5]);
});
