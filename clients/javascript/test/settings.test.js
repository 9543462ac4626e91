'use strict';
const assert = require('node:assert/strict');
const { mkdtempSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const path = require('node:path');
const { test } = require('node:test');
const { inspect } = require('node:util');
const { attemptOrder } = require('../lib/route');
const { readSettings } = require('../lib/settings');

test('a secret that is not UTF-8 is refused, and not altered', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'secret-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'ticket');
  for (const bytes of [Buffer.from('clé', 'latin1'), Buffer.from('\ufeffkey', 'utf16le')]) {
    writeFileSync(file, bytes);
    assert.throws(() => readSettings({}, { WAMP_TICKET_FILE: file }), /is not UTF-8 text/);
  }
});

test('a secret in place of its file is not shown', () => {
  for (const [name, value, others] of [
    ['WAMP_TICKET_FILE', 'sesame', {}],
    ['WAMP_SECRET_FILE', 'sesame'.repeat(500), { WAMP_AUTHMETHOD: 'wampcra' }],
    ['WAMP_KEY_FILE', 'sesame', { WAMP_CERT_FILE: __filename }],
  ]) {
    const isDiscreet = (error) => error.message.startsWith(name) && !inspect(error).includes('sesame');
    assert.throws(() => readSettings({}, { [name]: value, ...others }), isDiscreet, name);
  }
});

test('a bad variable is named', () => {
  for (const [name, value] of [
    ['WAMP_ADDRESS', 'localhost:8080'],
    ['WAMP_ADDRESS', 'ws://localhost:port'],
    ['WAMP_ADDRESS', ' , '],
    ['WAMP_SILENCE_TIMEOUT', '2s'],
    ['WAMP_REDIAL_AFTER', '0'],
    ['WAMP_MAX_BACKOFF', '30s'],
    ['WAMP_MAX_BACKOFF', '0'],
    ['WAMP_MAX_BACKOFF', '-1'],
    ['WAMP_MAX_BACKOFF', 'Infinity'],
    ['WAMP_SERIALIZER', 'cbor'],
    ['WAMP_AUTHMETHOD', 'scram'],
    ['WAMP_AUTHMETHOD', 'wampcra'],
    ['WAMP_SECRET_FILE', __filename],
    ['WAMP_TICKET_FILE', '/nonexistent'],
    ['WAMP_CA_FILE', __filename],
    ['WAMP_CERT_FILE', __filename],
  ]) {
    assert.throws(() => readSettings({}, { [name]: value }), new RegExp(name), `${name}=${value}`);
  }
  assert.throws(() => readSettings({ adress: 'ws://a' }, {}), /"adress" is not one of/);
});

test('options win, and empty variables are unset', () => {
  const env = { WAMP_ADDRESS: 'bad', INSTANCE: 'one', WAMP_REALM: '', WAMP_SILENCE_TIMEOUT: '1.5' };
  const { addresses, instance, realm, silenceTimeout } = readSettings({ address: 'ws://a, ws://b' }, env);
  assert.deepEqual([addresses, instance, realm, silenceTimeout], [['ws://a', 'ws://b'], 'one', 'realm1', 1500]);
});

test('the serializer is JSON unless MessagePack is chosen', () => {
  const protocol = (options, env) => readSettings(options, env).serializer.protocol;
  assert.equal(protocol({}, { WAMP_SERIALIZER: '' }), 'wamp.2.json');
  assert.equal(protocol({}, { WAMP_SERIALIZER: 'msgpack' }), 'wamp.2.msgpack');
  assert.equal(protocol({ serializer: 'json' }, { WAMP_SERIALIZER: 'msgpack' }), 'wamp.2.json');
  assert.throws(() => protocol({ serializer: 'cbor' }, {}), { message: 'serializer: "cbor" is not one of json, msgpack' });
});

test('the lost router is tried last', () => {
  assert.deepEqual(attemptOrder(['a', 'b', 'c'], false, undefined), ['a', 'b', 'c']);
  assert.deepEqual(attemptOrder(['a', 'b', 'c'], false, 'a'), ['b', 'c', 'a']);
  const orders = Array.from({ length: 100 }, () => attemptOrder(['a', 'b', 'c'], true, 'b').join(''));
  assert.deepEqual(new Set(orders), new Set(['acb', 'cab']));
});

test('an authid without a ticket or method is logged', () => {
  for (const [options, env, warnings] of [
    [{}, { WAMP_AUTHID: 'ann' }, 1],
    [{ authid: 'ann' }, {}, 1],
    [{}, {}, 0],
    [{ authid: 'ann', authmethod: 'anonymous' }, {}, 0],
    [{ authid: 'ann', token: () => 't' }, {}, 0],
    [{ authid: 'ann' }, { WAMP_AUTHMETHOD: 'anonymous' }, 0],
    [{ authid: 'ann' }, { WAMP_TICKET_FILE: __filename }, 0],
  ]) {
    const log = [];
    readSettings({ ...options, logger: { warn: (line) => log.push(line.split(';')[0]) } }, env);
    assert.deepEqual(log, Array(warnings).fill('joining anonymously: the authid "ann" has no ticket'));
  }
});
