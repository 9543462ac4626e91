// The procedures of the shop. `make shop-types` generates the two imports from the services' descriptions.
import type { ApiOf } from 'wamp-service';
import type { operations as Orders } from './generated/orders.js';
import type { operations as Stock } from './generated/stock.js';

type Described = ApiOf<Orders> & ApiOf<Stock>;

/** Descriptions leave streams out. */
interface Streams {
  'com.shop.orders.watch': () => AsyncIterable<ReturnType<Described['com.shop.orders.report']>>;
  'com.shop.stock.catalog': () => AsyncIterable<string>;
}

export type Shop = Omit<Described, keyof Streams> & Streams & {
  'com.shop.front.discount': () => { tenant: string; percent: number };
};
