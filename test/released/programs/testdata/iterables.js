const { Service } = require(process.env.PACKAGE);

async function* tokens() {
  yield 'a';
  yield 'b';
}

const service = new Service();
service.procedure('com.stream', () => ({ controller: new AbortController(), [Symbol.asyncIterator]: tokens }));
service.procedure('com.page', () => ({ toJSON: () => 'first page', [Symbol.asyncIterator]: tokens }));
service.procedure('com.list', () => ({ data: ['a'], more: true, [Symbol.asyncIterator]: tokens }));
service.run();
