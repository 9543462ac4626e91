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
  const failures = [];
  const logger = { warn() {}, error() {} };
  const timeline = new Timeline(logger, () => steps.push('loss'));
  function request(_, [, , [step], { failed }]) {
    if (failed) failures.push(step);
    else if (step === 'finish') steps.push('finished');
    return { answer: Promise.resolve() };
  }
  const session = { abilities: { x_keeps_state: true }, request };
  const keeper = new Keeper(function* () {
    steps.push('load');
    yield;
    steps.push('save');
  }, [], { timeline, logger });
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
    const period = timeline.addEvent();
    return async () => {
      timeline.beginEvent(period);
      timeline.noteRead();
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
  return { steps, failures, timeline, session, keeper, notify, receiveEvent, electBusyStandby };
}

test('the events of a lost session precede the save', async (t) => {
  const { steps, session, keeper, notify, receiveEvent } = setUp(t);
  await notify('load', 1);
  const handle = receiveEvent();
  keeper.endSession();
  keeper.beginSession(session);
  await notify('finish', 2);
  await handle();
  await notify('save', 2);
  assert.deepEqual(steps, ['load', 'event, active true', 'finished', 'save']);
});

test('only the router limits the time for the events of an earlier term', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { steps, timeline, notify, receiveEvent } = setUp(t);
  await notify('load', 1);
  const handle = receiveEvent();
  await notify('load', 2);
  timeline.hurry();
  await notify('finish', 2);
  t.mock.timers.tick(600_000);
  await settle();
  await handle();
  assert.deepEqual(steps, ['load', 'event, active true', 'finished']);
});

test('events that miss the save are a loss', async (t) => {
  const { steps, notify, receiveEvent } = setUp(t);
  await notify('load', 1);
  receiveEvent();
  await notify('finish', 1);
  await notify('save', 1);
  assert.deepEqual(steps, ['load', 'loss', 'save']);
});

test('events that have waited for a load in vain are reported', async (t) => {
  const { steps, failures, notify, receiveEvent } = setUp(t);
  receiveEvent();
  await notify('finish', 1);
  assert.deepEqual([steps, failures], [['loss'], ['finish']]);
});

test('events of the standby that outlast the wait of the load are reported', async (t) => {
  const { failures, timeline, electBusyStandby } = setUp(t);
  await electBusyStandby(1);
  while (!timeline.active) await settle();
  assert.deepEqual(failures, ['finish']);
});

test('a change waits while earlier events end, and the rest is a loss if they stall', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { steps, timeline, receiveEvent } = setUp(t);
  timeline.noteRead();
  timeline.change(true);
  const handlers = [receiveEvent(), receiveEvent(), receiveEvent()];
  timeline.change(false);
  for (const pause of [19_000, 19_000, 21_000]) {
    t.mock.timers.tick(pause);
    await handlers.shift()();
  }
  assert.deepEqual(steps, ['event, active true', 'event, active true', 'loss', 'event, active false']);
});

test('late events are no loss unless active is read meanwhile', (t) => {
  const { steps, timeline } = setUp(t);
  timeline.noteRead();
  timeline.change(true);
  const period = timeline.addEvent();
  timeline.change(false);
  timeline.giveUp();
  timeline.beginEvent(period);
  timeline.finishEvent(period);
  timeline.noteRead();
  assert.deepEqual(steps, []);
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
  const { steps, failures, timeline, electBusyStandby } = setUp(t);
  await electBusyStandby(600_000);
  await timeline.awaitingActivation(settle);
  assert.deepEqual([steps, failures], [['load'], []]);
});
