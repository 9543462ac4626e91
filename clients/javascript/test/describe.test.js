'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { z } = require('zod');
const { Service } = require('..');

const schemaOf = (message) => message.content['application/json'].schema;

function describe(options) {
  const service = new Service({ realm: 'com.shop' });
  service.procedure('com.p', () => {}, options);
  const document = service.describe();
  const { requestBody, responses } = document.paths['/com.shop/call/com.p'].post;
  return { document, request: schemaOf(requestBody), result: schemaOf(responses[200]).properties.args.prefixItems[0] };
}

test('exact procedures with one result are described', () => {
  const service = new Service({ realm: 'com.shop' });
  service.procedure('com.plain', () => {});
  service.procedure('com.pattern.', () => {}, { match: 'prefix' });
  service.procedure('com.stream', async function* () {});
  service.subscribe('com.t', () => {});
  const { openapi, info, paths } = service.describe({ version: '2' });
  assert.deepEqual([openapi, info], ['3.1.0', { title: 'com.shop', version: '2' }]);
  assert.deepEqual(Object.entries(paths).map(([path, { post }]) => [path, post.operationId]), [['/com.shop/call/com.plain', 'com.plain']]);
});

test('arguments are described as they are sent, and results as they arrive', () => {
  const Order = z.object({ quantity: z.number().default(1), at: z.coerce.date() });
  const { request, result } = describe({ args: z.tuple([Order, z.string().optional()]), returns: Order });
  assert.deepEqual(request.anyOf.map(({ prefixItems, minItems }) => [prefixItems.length, minItems]), [[1, 1], [2, 2]]);
  assert.deepEqual(request.anyOf[0].prefixItems[0].required, ['at']);
  assert.deepEqual(result.required, ['quantity', 'at']);
  assert.deepEqual(result.properties.at, { type: 'string', format: 'date-time' });
});

test('a required keyword argument needs the body with args and kwargs', () => {
  assert.deepEqual(describe({ kwargs: z.object({ limit: z.number() }) }).request.required, ['kwargs']);
  const { request } = describe({ kwargs: z.object({ limit: z.number().optional() }) });
  assert.deepEqual(request.anyOf.map(({ type }) => type), ['array', 'object']);
});

test('each reference of a recursive schema leads to a component', () => {
  const Tree = z.object({ name: z.string(), children: z.lazy(() => z.array(Tree)) });
  const { document } = describe({ args: z.tuple([Tree]), returns: Tree });
  const references = [...JSON.stringify(document).matchAll(/"\$ref":"([^"]*)"/g)].map(([, target]) => target);
  assert.ok(references.length >= 3);
  for (const target of references) assert.ok(document.components.schemas[target.replace('#/components/schemas/', '')].properties.name);
});

test('a schema without JSON Schema is named', () => {
  assert.throws(() => describe({ returns: { '~standard': { validate: (value) => ({ value }) } } }), /cannot describe com.p.returns/);
});

test('an optional result may be null', () => {
  const service = new Service();
  service.procedure('com.p', () => {}, { returns: z.string().optional() });
  const { schema } = Object.values(service.describe().paths)[0].post.responses[200].content['application/json'];
  assert.deepEqual(schema.properties.args.prefixItems, [{ anyOf: [{ type: 'string' }, { type: 'null' }] }]);
});

test('a date that refuses its described argument is logged', () => {
  const toDate = (value) => new Date(value);
  for (const date of [
    z.date(), z.date().optional(), z.date().min(new Date(0)), z.coerce.date(), z.preprocess(toDate, z.date()),
    z.string().transform(toDate).pipe(z.date()), z.date().or(z.string()),
  ]) {
    const warned = [];
    const service = new Service({ logger: { warn: (line) => warned.push(line.split(' ')[0]) } });
    service.procedure('com.args', () => {}, { args: z.tuple([z.array(date)]) });
    service.procedure('com.kwargs', () => {}, { kwargs: z.object({ date }) });
    service.procedure('com.returns', () => {}, { returns: date });
    service.describe();
    assert.deepEqual(warned, date.safeParse('2026-05-01T09:00:00Z').success ? [] : ['com.args', 'com.kwargs']);
  }
});
