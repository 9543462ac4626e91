'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { CALL, ERROR, PUBLISH, PUBLISHED, RESULT, setUp } = require('./router');

/** Returns a connected service, its further log, and a function that publishes and returns the options at the router. */
async function connect(t) {
  const { service, join, log } = await setUp(t);
  const peer = await join();
  await service.ready();
  log.length = 0;
  async function publish(...options) {
    const publishing = service.publish('com.t', [], ...options);
    const [, request, sent] = await peer.expect(PUBLISH);
    peer.send(PUBLISHED, request, 1);
    await publishing;
    delete sent.acknowledge;
    return sent;
  }
  return { service, peer, log, publish };
}

test('each attribute becomes an option, and an empty list reaches nobody whatever the realm declares', async (t) => {
  const { publish, log } = await connect(t);
  assert.deepEqual(
    await publish({ eligibleAttributes: { tenant: ['acme'], region: ['eu', 'us'] }, excludeAttributes: { plan: [] } }),
    { eligible_tenant: ['acme'], eligible_region: ['eu', 'us'], exclude_plan: [] },
  );
  const nobody = await publish({ eligibleAttributes: { tenant: [] }, eligibleAuthid: ['ann'] });
  assert.deepEqual(nobody, { eligible_tenant: [], eligible_authid: [] });
  assert.deepEqual(log, []);
});

test('malformed attributes are refused', async (t) => {
  const { service } = await connect(t);
  const badValues = ['acme', undefined, null, [42], [undefined], new Array(1)].map((tenant) => ({ tenant }));
  const badNames = ['', 'authid', 'authrole'].map((name) => ({ [name]: ['a'] }));
  for (const option of ['eligibleAttributes', 'excludeAttributes']) {
    for (const value of [{}, 'acme', [['acme']], new Map([['tenant', ['acme']]]), ...badValues, ...badNames]) {
      await assert.rejects(service.publish('com.t', [], { [option]: value }), new RegExp(`^TypeError: ${option}`));
    }
  }
  await assert.rejects(service.publish('com.t', [], { excludeAttributes: { me: ['a'] } }), /"me" is not/);
});

test("an option in the place of Autobahn's options is refused", async (t) => {
  const { service, publish } = await connect(t);
  for (const options of [{ eligible_authid: ['ann'] }, { retain: true }, { timeout: 1 }]) {
    await assert.rejects(service.publish('com.t', [], {}, options), /^TypeError: .* fourth argument of publish/);
    await assert.rejects(service.call('com.p', [], { timeout: 1 }, options), /^TypeError: .* fourth argument of call/);
    await assert.rejects(service.stream('com.p', [], { timeout: 1 }, options).next(), /^TypeError: .* fourth argument of stream/);
  }
  await assert.rejects(service.call('com.p', [], 5000), /options must be an object/);
  assert.deepEqual(await publish({}, {}), {});
});

test('an audience that is null or undefined is refused, and such an exclusion excludes no subscriber', async (t) => {
  const { service, publish, log } = await connect(t);
  for (const value of [null, undefined]) {
    for (const option of ['eligible', 'eligibleAuthid', 'eligibleAuthrole', 'eligibleAttributes']) {
      await assert.rejects(service.publish('com.t', [], { [option]: value }), /omit the option to reach everybody/);
    }
    assert.deepEqual(await publish({ exclude: value, excludeAuthid: value, excludeAttributes: value }), {});
  }
  assert.deepEqual(log, []);
});

test('each attempt of a call has its options', async (t) => {
  const { service, peer } = await connect(t);
  const calling = service.call('com.p', [], { routingKey: 0, discloseMe: true, timeout: null });
  const first = await peer.expect(CALL);
  peer.send(ERROR, CALL, first[1], {}, 'wamp.error.no_such_procedure', [], { refused_by_router: true });
  const second = await peer.expect(CALL);
  peer.send(RESULT, second[1], {});
  await calling;
  for (const [, , options] of [first, second]) assert.deepEqual([options.rkey, options.disclose_me], [0, true]);
  for (const options of [{ routingKey: null }, { routingKey: NaN }, { routingKey: {} }, { discloseMe: 1 }]) {
    await assert.rejects(service.call('com.p', [], options), TypeError);
  }
});

test('an audience counts also if a getter of a class returns it', async (t) => {
  const { publish } = await connect(t);
  class ForAnn {
    get eligibleAuthid() {
      return ['ann'];
    }
  }
  assert.deepEqual(await publish(new ForAnn()), { eligible_authid: ['ann'] });
});

test('a malformed inherited option is refused', async (t) => {
  const { service } = await connect(t);
  for (const inherited of [{ retain() {} }, { eligibleAuthid: 'ann' }, { eligible: null }]) {
    await assert.rejects(service.publish('com.t', [], Object.create(inherited)), TypeError);
  }
});
