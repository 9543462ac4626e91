// This service has one careless habit, which its first argument names. See ../habits_test.go.
'use strict';
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Service, register } = require('wamp-service');

const NOTES = 'com.witness.notes';
const THREE = [0, 1, 2];

const service = new Service();

/**
 * @param {string} event
 * @param {string} id
 * @param {object} [fields]
 */
function emit(event, id, fields) {
  console.log(JSON.stringify({ event, id, ...fields }));
}

/** @param {string[]} args */
function got([item]) {
  emit('got', item);
}

service.subscribe('com.app.events', async ([item]) => {
  await sleep(20);
  if (item === 'bad') throw new Error('handler broke');
  got([item]);
});

service.procedure('com.app.single', ([action, item]) => {
  if (action === 'unencodable') return new Set();
  if (action === 'exit') process.exit(3);
  if (action === 'stop') {
    service.stop();
    service.stop();
  }
  if (action === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000);
  if (action === 'publish') service.publish(NOTES, [item]);
  return item;
}, { concurrency: 1 });

/** @type {Record<string, (turn: string) => unknown>} */
const HABITS = {
  async IgnoresPublications(turn) {
    for (const n of THREE) {
      service.publish(NOTES, [`${turn}/${n}`]);
      await sleep(10);
    }
  },

  async AwaitsPublications(turn) {
    for (const n of THREE) await service.publish(NOTES, [`${turn}/${n}`]);
  },

  async PublishesBeforeStart(turn) {
    await new Service().publish(NOTES, [`${turn}/0`]);
  },

  PublishesAndStops(turn) {
    service.publish(NOTES, [`${turn}/0`]);
    service.stop();
  },

  IgnoresFailingCall() {
    service.call('com.witness.refuse');
  },

  async SubscribesThenCalls(turn) {
    for (const n of THREE) {
      const topic = `com.app.${turn}.${n}`;
      service.subscribe(topic, got);
      await service.call('com.witness.announce', [topic, `${turn}/${n}`]);
    }
  },

  async ReusesArguments(turn) {
    const items = [''];
    const calls = [];
    for (const n of THREE) {
      items[0] = `${turn}/${n}`;
      calls.push(service.call('com.witness.note', [items]));
    }
    await Promise.all(calls);
  },

  ReadsEndlessStream(turn) {
    async function read() {
      for await (const item of service.stream('com.witness.feed', [`${turn}/0`])) got([item]);
    }
    read().catch((error) => emit('failed', turn, { error: String(error) }));
  },

  async BreaksFromStream(turn) {
    for await (const item of service.stream('com.witness.feed', [`${turn}/0`])) {
      got([item]);
      break;
    }
  },

  async AbandonsCall(turn) {
    const signal = AbortSignal.timeout(100);
    try {
      await service.call('com.witness.feed', [`${turn}/0`], { signal, timeout: null });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  },

  async FailsInEventHandler(turn) {
    await service.call('com.witness.announce', ['com.app.events', 'bad']);
    await service.call('com.witness.announce', ['com.app.events', `${turn}/0`]);
  },

  async CallsItself(turn) {
    const items = await Promise.all(THREE.map((n) => service.call('com.app.single', ['echo', `${turn}/${n}`])));
    for (const item of items) got([item]);
  },

  async ReturnsUnencodable() {
    await service.call('com.app.single', ['unencodable', ''], { idempotent: true });
  },

  async ExitsInHandler() {
    await service.call('com.app.single', ['exit', ''], { idempotent: true });
  },

  async StopsTwiceInHandler(turn) {
    got([await service.call('com.app.single', ['stop', `${turn}/0`], { idempotent: true })]);
  },

  async BlocksInHandler(turn) {
    got([await service.call('com.app.single', ['block', `${turn}/0`], { timeout: null })]);
  },

  async GetsCtrlCTwice(turn) {
    got([await service.call('com.witness.slow', [`${turn}/0`])]);
  },

  async PublishesInHandler(turn) {
    await service.call('com.app.single', ['publish', `${turn}/0`]);
  },

  async SwitchesTopics(turn) {
    for (const n of THREE) {
      const topic = `com.app.${turn}.${n}`;
      const unsubscribe = service.subscribe(topic, got);
      unsubscribe();
      service.subscribe(topic, got);
      await service.call('com.witness.announce', [topic, `${turn}/${n}`]);
    }
  },

  async CallsInEventHandler(turn) {
    const topic = `com.app.${turn}`;
    const unsubscribe = service.subscribe(topic, async ([item]) => {
      unsubscribe();
      await service.call('com.witness.note', [[item]]);
    });
    await service.call('com.witness.announce', [topic, `${turn}/0`]);
  },

  async FansOutCalls(turn) {
    const calls = [service.call('com.witness.refuse')];
    for (let n = 0; n < 30; n++) calls.push(service.call('com.witness.note', [[`${turn}/${n}`]]));
    await Promise.all(calls);
  },

  async RegistersThenCalls(turn) {
    for (const n of THREE) {
      const uri = `com.app.${turn}.${n}`;
      register(service, uri, got);
      await service.call('com.witness.call_back', [uri, `${turn}/${n}`]);
    }
  },
};

/** @param {string} turn */
async function practice(turn) {
  emit('began', turn);
  try {
    await HABITS[process.argv[2]](turn);
  } catch (error) {
    emit('failed', turn, { error: String(error) });
  }
  emit('ended', turn);
}

/** The handlers of com.app.work that wait for a turn. @type {((turn: string) => void)[]} */
const waiting = [];

service.procedure('com.app.work', async () => {
  emit('working', '');
  await practice(await new Promise((resolve) => waiting.push(resolve)));
});

service.run().then(() => process.stdin.destroy());
for (const turn of process.argv.slice(3)) practice(turn);
createInterface({ input: process.stdin }).on('line', (turn) => (waiting.pop() ?? practice)(turn));
