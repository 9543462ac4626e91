'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { SpanKind, context, trace } = require('@opentelemetry/api');
const { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } = require('@opentelemetry/sdk-trace-node');
const { CALL, ERROR, INVOCATION, PUBLISH, PUBLISHED, setUp, until } = require('./router');

const TRACE = 'a'.repeat(32);
const PARENT = `00-${TRACE}-${'b'.repeat(16)}-01`;

/** Returns the options of a publication and of a failing call that a handler makes. */
async function passThrough(t, details) {
  const { service, join } = await setUp(t);
  service.procedure('com.outer', async () => {
    await service.publish('com.t');
    await service.call('com.inner');
  });
  const peer = await join();
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, details);
  const publish = await peer.expect(PUBLISH);
  peer.send(PUBLISHED, publish[1], 1);
  const call = await peer.expect(CALL);
  peer.send(ERROR, CALL, call[1], {}, 'com.sold_out');
  await peer.expect(ERROR);
  return [publish[2], call[2]];
}

test('a trace continues without a tracer', async (t) => {
  for (const options of await passThrough(t, { traceparent: PARENT, _tracestate: 'a=1' })) {
    assert.deepEqual([options._traceparent, options._tracestate], [PARENT, 'a=1']);
  }
});

for (const [name, contextManager] of [['with', undefined], ['without', null]]) {
  test(`handlers and requests are spans, ${name} a context manager`, async (t) => {
    const exporter = new InMemorySpanExporter();
    new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register({ contextManager, propagator: null });
    t.after(() => {
      trace.disable();
      context.disable();
    });
    const sent = await passThrough(t, { _traceparent: PARENT, _tracestate: 'a=1' });
    const spans = exporter.getFinishedSpans();
    assert.deepEqual(spans.map((span) => [span.name, SpanKind[span.kind], span.attributes['error.type']]), [
      ['com.t', 'PRODUCER', undefined], ['com.inner', 'CLIENT', 'com.sold_out'], ['com.outer', 'SERVER', 'com.sold_out'],
    ]);
    const values = (attribute) => spans.map((span) => span.attributes[attribute]);
    assert.deepEqual(values('server.address'), Array(3).fill('127.0.0.1'));
    assert.deepEqual(values('rpc.response.status_code'), [undefined, 'com.sold_out', 'com.sold_out']);
    assert.deepEqual(values('messaging.operation.name'), ['publish', undefined, undefined]);
    assert.equal(spans[2].parentSpanContext.spanId, 'b'.repeat(16));
    for (const [i, options] of sent.entries()) {
      assert.equal(spans[i].parentSpanContext.spanId, spans[2].spanContext().spanId);
      assert.deepEqual([options._traceparent, options._tracestate], [`00-${TRACE}-${spans[i].spanContext().spanId}-01`, 'a=1']);
    }
  });
}

test('the handler of a pattern has one span name, and the URI in an attribute', async (t) => {
  const exporter = new InMemorySpanExporter();
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register({ contextManager: null, propagator: null });
  t.after(() => trace.disable());
  const { service, join } = await setUp(t);
  service.subscribe('com.state.', () => {}, { match: 'prefix' });
  service.procedure('com.device.', () => {}, { match: 'prefix' });
  const peer = await join();
  await peer.acceptSubscription(5, [{ topic: 'com.state.7' }]);
  await until(() => exporter.getFinishedSpans().length === 1);
  await peer.acceptRegistration();
  peer.send(INVOCATION, 1, 1, { procedure: 'com.device.7' });
  await until(() => exporter.getFinishedSpans().length === 2);
  const [event, call] = exporter.getFinishedSpans();
  assert.deepEqual([event.name, event.attributes['messaging.destination.name']], ['com.state.', 'com.state.7']);
  assert.deepEqual([call.name, call.attributes['rpc.method']], ['com.device.', 'com.device.7']);
  assert.deepEqual([event.attributes['messaging.operation.name'], call.attributes['rpc.response.status_code']], ['process', 'OK']);
});
