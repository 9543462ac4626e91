const { Service } = require(process.env.PACKAGE);

const service = new Service({ silenceTimeout: 60000 });
service.procedure('com.ledger.book', () => 1);
service.job(async (lease) => {
  console.log('started');
  await lease.sleep();
  console.log('stopped');
});
service.run();
