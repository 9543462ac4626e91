const { Service } = require(process.env.PACKAGE);

// The database is locked until the source has sent all pieces. An empty piece is the last one.
let unlock, ended;
const lock = new Promise((resolve) => { unlock = resolve; });
const end = new Promise((resolve) => { ended = resolve; });
let stored = 0;

const service = new Service(JSON.parse(process.env.OPTIONS));
service.subscribe('com.source.piece', async ([piece]) => {
  await lock;
  if (piece) stored++;
  else ended();
});
service.procedure('com.import.ping', () => {});
service.procedure('com.import.finish', async () => {
  unlock();
  await end;
  return stored;
});
service.run();
