const { Service } = require(process.env.PACKAGE);

const service = new Service();
service.procedure('com.mail.count', () => 0);
service.job(async (lease) => {
  for await (const { args } of service.events('com.orders', { onPosition: () => console.log('reading') })) {
    console.log('sending', args);
    await lease.sleep(); // the mail server does not answer
  }
});
service.run();
