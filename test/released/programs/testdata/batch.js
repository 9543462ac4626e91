const { Service } = require(process.env.PACKAGE);

const service = new Service({ address: process.env.ROUTERS, spread: false });
let announce;
const announced = new Promise((resolve) => { announce = resolve; });

service.onSession(() => service.call('com.announce', [], { timeout: 100_000 }).then(announce));
service.run(async () => {
  await announced;
  const work = (n) => service.call('com.jobs.work', [n], { timeout: 100_000 }).then(String, () => 'refused');
  console.log(...await Promise.all([0, 1, 2, 3].map(work)));
});
