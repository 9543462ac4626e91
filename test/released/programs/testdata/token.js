const { Service } = require(process.env.PACKAGE);

// A page has no token at its first attempt. MISSING says what the token function does then.
const missing = {
  null: () => null,
  undefined: () => undefined,
  promise: () => new Promise((resolve) => setTimeout(resolve, 100, 'secret')),
  throw: () => { throw new Error('loading'); },
}[process.env.MISSING];
let attempts = 0;

const service = new Service({ authid: 'ann', token: () => (attempts++ === 0 ? missing() : 'secret') });
service.onState((state) => state === 'refused' && console.log('log-in form,'));
service.start();
service.ready().then(() => console.log('done'));
