const { Service } = require(process.env.PACKAGE);

const service = new Service();
service.run(async () => {
  console.log(await service.call('com.desk.work', [], { timeout: 100_000 }).catch(() => 'failed'));
});
