// This program is the JavaScript client of the soak test. soak.py documents its procedures.
'use strict';
const { EventEmitter, once } = require('node:events');
const { Service } = require('wamp-service');

const service = new Service();

service.procedure('com.javascript.echo.', ([value]) => value, { match: 'prefix', invoke: 'last' });

service.procedure('com.javascript.use', async ([name]) => {
  const topic = `com.javascript.topic.${name}`;
  const events = new EventEmitter();
  const received = once(events, 'event');
  const unsubscribe = service.subscribe(topic, () => events.emit('event'));
  await service.ready();
  await service.publish(topic, [], { excludeMe: false });
  await received;
  unsubscribe();
  await service.call(`com.javascript.echo.${name}`, [name], { timeout: null });
}, { invoke: 'last' });

service.procedure('com.javascript.forget', ([name]) => (
  service.call(`com.forgetful.${name}`, [], { timeout: 100 }).then(() => 'answered', (failure) => failure.error)
), { invoke: 'last' });

service.procedure('com.javascript.measure', () => {
  globalThis.gc?.();
  return { heap: process.memoryUsage().heapUsed, tasks: process.getActiveResourcesInfo().length };
}, { invoke: 'last' });

service.subscribe('com.news', () => undefined, { resume: true });

service.run();
