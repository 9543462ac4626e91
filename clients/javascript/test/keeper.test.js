// The order of events, loads and saves, for notices that a router can send.
'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { setImmediate: settle } = require('node:timers/promises');
const { Flag } = require('../lib/flag');
const { Keeper } = require('../lib/keeper');
const { Timeline } = require('../lib/timeline');

function setUp(t) {
  const steps = [];
  const timeline = new Timeline(console);
  const session = { abilities: { x_keeps_state: true }, request: () => ({ answer: Promise.resolve() }) };
  const keeper = new Keeper(function* () {
    steps.push('load');
    yield;
    steps.push('save');
  }, [], { timeline, logger: { warn() {}, error: assert.fail } });
  keeper.beginSession(session);
  void keeper.run();
  const disconnected = new Flag();
  disconnected.set();
  t.after(() => keeper.finish(disconnected));

  async function notify(step, term = 0, within = 0) {
    session.onStateNotice({ step, term, since: Math.min(term, 1), within });
    await settle();
  }
  // receiveEvent returns the function that handles the event.
  function receiveEvent() {
    const period = timeline.latest;
    period.open++;
    return async () => {
      steps.push(`event, active ${timeline.active}`);
      timeline.finishEvent(period);
      await settle();
    };
  }
  async function electBusyStandby(within) {
    await notify('standby');
    const handle = receiveEvent();
    await notify('wait');
    await notify('load', 1, within);
    return handle;
  }
  return { steps, timeline, session, keeper, notify, receiveEvent, electBusyStandby };
}

test('the events of a lost session precede the save', async (t) => {
  const { steps, session, keeper, notify, receiveEvent } = setUp(t);
  await notify('load', 1);
  const handle = receiveEvent();
  keeper.endSession();
  keeper.beginSession(session);
  await notify('save', 2, 600_000);
  await handle();
  assert.deepEqual(steps, ['load', 'event, active true', 'save']);
});

test('a planned load follows the events of the standby', async (t) => {
  const { steps, electBusyStandby } = setUp(t);
  const handle = await electBusyStandby(600_000);
  await handle();
  assert.deepEqual(steps, ['event, active false', 'load']);
});

test('a load after a crash waits for no event', async (t) => {
  const { steps, electBusyStandby } = setUp(t);
  const handle = await electBusyStandby(0);
  await handle();
  assert.deepEqual(steps, ['load', 'event, active false']);
});

test('a load does not wait for a handler that awaits it', async (t) => {
  const { steps, timeline, electBusyStandby } = setUp(t);
  timeline.waitingHandlers++;
  await electBusyStandby(600_000);
  assert.deepEqual(steps, ['load']);
});
