const { Service } = require(process.env.PACKAGE);

const service = new Service();
const publish = (options) => service.publish('com.orders', [], {}, options).then(() => 'published', (error) => error.name);
service.procedure('com.addressed', () => publish({ eligible_authid: ['ann'] }));
service.procedure('com.acknowledged', () => publish({ acknowledge: true, exclude_me: true }));
service.run();
