const { PassThrough, Readable } = require('node:stream');
const { Service } = require(process.env.PACKAGE);

const feed = new PassThrough().on('data', () => {}).on('error', () => {});
let sent = 0;

const service = new Service();
service.procedure('com.pause', () => feed.pause());
service.procedure('com.destroyed', () => feed.destroyed);
service.procedure('com.letters', () => Readable.from(['a', 'b']));
service.procedure('com.counted', () => Readable.from(['a', 'b']).on('data', () => sent++));
service.run();
