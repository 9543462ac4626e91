const { Service, ApplicationError } = require(process.env.PACKAGE);

class Order {
  id = 7;
  cache = new Map();
}

const failure = () => Object.assign(new Error('duplicate key'), { code: '23505' });
const service = new Service();
service.procedure('com.shop.average', () => ({ average: 0 / 0 }));
service.procedure('com.shop.batch', () => Promise.allSettled([Promise.reject(failure())]));
service.procedure('com.shop.entity', () => new Order());
service.procedure('com.shop.conflict', () => {
  throw new ApplicationError('com.shop.conflict', [], { cause: failure() });
});
service.procedure('com.shop.publish', async () => {
  service.publish('com.sensor.reading', [{ celsius: NaN }]); // a rejection would end the process
  await new Promise((resolve) => setTimeout(resolve, 100));
  return 'published';
});
service.run();
