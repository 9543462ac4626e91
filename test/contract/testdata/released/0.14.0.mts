// Uses of the types that 0.14.0 has added, and of names that later releases have a meaning for.
import { Service, type PublishOptions } from 'wamp-service';
import type { DeliverOptions } from 'wamp-service/testing';

// A program may have a register of its own, with any signature.
export class Gateway extends Service {
  register(device: number): string {
    return `device ${device}`;
  }
}

// A test fake has each member of Service in 0.14.0, and no other.
type Members =
  | 'instance' | 'term' | 'session' | 'stopping' | 'state' | 'refusal' | 'onState' | 'onSession' | 'use' | 'procedure' | 'subscribe'
  | 'events' | 'describe' | 'job' | 'call' | 'stream' | 'publish' | 'run' | 'start' | 'ready' | 'stop';
declare const fake: Pick<Service, Members> & { register(device: number): string };
export const faked: Service = fake;

const publication: PublishOptions = { custom: { _request_id: 'r1' } };
export const published = new Gateway().publish('com.example.news', ['text'], publication);
export const delivery: DeliverOptions = { custom: publication.custom };
