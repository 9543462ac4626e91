// Tests the custom options of calls and events.
'use strict';
const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const { test } = require('node:test');
const { Service, callAll } = require('..');
const { RESERVED_IN_EVENTS } = require('../lib/custom');
const { TestClient } = require('../testing');
const { CALL, ERROR, EVENT, GOODBYE, PUBLISH, PUBLISHED, RESULT, SUBSCRIBE, SUBSCRIBED, setUp } = require('./router');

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
    assert.deepEqual([first[2].x_share_custom, retry[2].x_share_custom], [true, true]);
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

test('each attempt of a publication has the custom options', async (t) => {
  const { service, join } = await setUp(t);
  const leaving = await join();
  const custom = { _request_id: 'r1' };
  const publishing = service.publish('com.news', [], { custom, retain: true });
  custom._request_id = 'changed';
  const first = await leaving.expect(PUBLISH);
  leaving.send(GOODBYE, { x_last_request: 0 }, 'wamp.close.system_shutdown');
  const peer = await join();
  const retry = await peer.expect(PUBLISH);
  peer.send(PUBLISHED, retry[1], 1);
  await publishing;
  const want = { acknowledge: true, retain: true, _request_id: 'r1', x_share_custom: true };
  assert.deepEqual([first[2], retry[2]], [want, want]);
});

test('a subscriber gets the custom options, and its own publication does not', async (t) => {
  const { service, join } = await setUp(t);
  service.subscribe('com.news', (args, kwargs, { details }) => service.publish('com.echo', [details._lang]));
  const peer = await join();
  peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 7);
  peer.send(EVENT, 7, 1, { _lang: 'de' });
  const echo = await peer.expect(PUBLISH);
  peer.send(PUBLISHED, echo[1], 1);
  assert.deepEqual(echo.slice(2, 5), [{ acknowledge: true }, 'com.echo', ['de']]);
});

test('the test client delivers and records the custom options of events', async (t) => {
  const service = new Service();
  const echoes = [];
  service.subscribe('com.news', (args, kwargs, { details }) => (
    service.publish('com.echo', [], { custom: { _echo: details._lang }, excludeMe: false })
  ));
  service.subscribe('com.echo', (args, kwargs, { details }) => echoes.push(details._echo));
  const client = new TestClient(service, { realistic: true });
  t.after(() => client.close());
  await client.deliver('com.news', [], { custom: { _lang: 'de' } });
  await client.settle();
  assert.deepEqual(client.published.map(({ options }) => options), [{ exclude_me: false, _echo: 'de' }]);
  assert.deepEqual(echoes, ['de']);
  await assert.rejects(client.deliver('com.news', [], { custom: { _notice: 'gap' } }), /"_notice" is reserved/);
});

test('bad custom options of a publication are refused', async () => {
  const names = ['retain', '_id', '_Lang', '_a-b', '_lang\n'];
  for (const custom of ['', null, [], new Map([['_lang', 'de']]), { _lang: 1 }, ...names.map((name) => ({ [name]: 'x' }))]) {
    await assert.rejects(new Service().publish('com.news', [], { custom }), /^TypeError: custom/);
  }
});

test('the names that routers reserve are refused only in events', async (t) => {
  const source = readFileSync(`${__dirname}/../../../router/internal/broker/reservedoptions.go`, 'utf8');
  const reserved = [...source.matchAll(/^\t"(_\w+)",/gm)].map(([, name]) => name);
  assert.deepEqual(RESERVED_IN_EVENTS.toSorted(), reserved.toSorted());
  const service = new Service();
  service.procedure('com.p', (args, kwargs, { details }) => details._position);
  const client = new TestClient(service);
  t.after(() => client.close());
  for (const name of reserved) {
    await assert.rejects(service.publish('com.news', [], { custom: { [name]: 'x' } }), new TypeError(`custom: "${name}" is reserved`));
  }
  assert.equal(await client.call('com.p', [], { custom: { _position: 'x' } }), 'x');
});
