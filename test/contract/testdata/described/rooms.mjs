// Prints the description of a service.
import { Service } from 'wamp-service';
import { z } from 'zod';

const Booking = z.object({ room: z.string(), people: z.number(), nights: z.number().default(1) });
const Confirmation = z.object({ id: z.number(), start: z.date(), doorCode: z.string() }).meta({ id: 'Confirmation' });

const service = new Service();
service.procedure('com.rooms.book', () => ({ id: 1, start: new Date(), doorCode: '17' }), {
  args: z.tuple([Booking, z.string().optional()]),
  returns: Confirmation,
});
service.procedure('com.rooms.count', () => 1, { args: z.tuple([]), returns: z.number() });

console.log(JSON.stringify(service.describe({ title: 'rooms' })));
