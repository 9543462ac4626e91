// This program places one order like the shop's front end, and prints each span of its trace.
'use strict';
const { SpanKind } = require('@opentelemetry/api');
const { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } = require('@opentelemetry/sdk-trace-node');
const { Service } = require('wamp-service');

const exporter = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();

const service = new Service();
service.run(async () => {
  await service.call('com.shop.orders.place', ['traced', 'lamp'], { timeout: 600_000 });
  for (const span of exporter.getFinishedSpans()) {
    const { traceId, spanId } = span.spanContext();
    console.log(traceId, spanId, span.parentSpanContext?.spanId ?? 'none', SpanKind[span.kind], span.name);
  }
});
