// Custom call options.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Service, callAll } = require('..');
const { TestClient } = require('../testing');
const { CALL, ERROR, RESULT, setUp } = require('./router');

for (const [kind, begin] of Object.entries({
  'a call': (service, custom) => service.call('com.p', [], { custom }),
  'a stream': (service, custom) => service.stream('com.p', [], { custom }).next(),
  'a call of one worker': (service, custom) => service.call('com.p', [], { custom, instance: 'a' }),
  'a call of all workers': (service, custom) => callAll(service, 'com.p', [], { custom }),
})) {
  test(`each attempt of ${kind} has the custom options`, async (t) => {
    const { service, join } = await setUp(t);
    const peer = await join({ x_addressed_calls: true });
    const custom = { _request_id: 'r1' };
    const calling = begin(service, custom);
    custom._request_id = 'changed';
    if (kind.includes('worker')) await peer.answer('wamp.registration.find_callees', [{ session: 11, instance: 'a' }]);
    const first = await peer.expect(CALL, 'com.p');
    peer.send(ERROR, CALL, first[1], {}, 'wamp.error.unavailable', [], { refused_by_router: true });
    const retry = await peer.expect(CALL, 'com.p');
    peer.send(RESULT, retry[1], {});
    await calling;
    assert.deepEqual([first[2]._request_id, retry[2]._request_id], ['r1', 'r1']);
  });
}

test('a handler gets the custom options, and its own call does not', async (t) => {
  const service = new Service();
  service.procedure('com.inner', (args, kwargs, { details }) => details._lang);
  service.procedure('com.outer', async (args, kwargs, { details }) => [details._lang, await service.call('com.inner')]);
  const client = new TestClient(service);
  t.after(() => client.close());
  assert.deepEqual(await client.call('com.outer', [], { custom: { _lang: 'de' } }), ['de', null]);
});

test('bad custom options are refused', async () => {
  const names = ['timeout', '_id', '_Lang', '_a-b', '_lang\n', '_term', '_traceparent', '_tracestate'];
  for (const custom of ['', null, [], new Map([['_lang', 'de']]), { _lang: 1 }, ...names.map((name) => ({ [name]: 'x' }))]) {
    await assert.rejects(new Service().call('com.p', [], { custom }), /^TypeError: custom/);
  }
});
