const { Service } = require(process.env.PACKAGE);

const service = new Service();
service.procedure('com.ledger.book', () => 1);
service.procedure('com.search.find', () => 1);
let started = false;
service.job(async (lease) => {
  if (!started) console.log('working');
  started = true;
  while (!lease.finishing) await lease.sleep(200);
});
service.run();
