// The last line is the only mistake.
import { Service, type ApiOf } from 'wamp-service';
import type { operations } from './generated/rooms.js';

const service = new Service<ApiOf<operations>>();
const { start } = await service.call('com.rooms.book', [{ room: 'lab', people: 2 }]);
start.toUpperCase();
await service.call('com.rooms.book', [{ room: 'lab', people: 2, nights: 3 }, 'a note']);
(await service.call('com.rooms.count')).toFixed();
await service.call('com.rooms.book', [{ room: 'lab' }]);
