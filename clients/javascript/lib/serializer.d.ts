// The interface of a serialization: json.js and msgpack.js are the two implementations.

/** A value or message to send: JSON text, or the consecutive parts of MessagePack. */
export type Encoded = string | Uint8Array[];

/** A message as it has arrived. */
export type Received = string | Uint8Array;

export interface Serializer<E extends Encoded = any, R extends Received = any> {
  /** The subprotocol of WebSocket. */
  protocol: string;
  /** The number of bytes between two items of an array. */
  separatorSize: number;
  /** Encodes a program's value. It throws a PayloadError that names the place in the value, beginning with name. */
  encode(value: unknown, name: string): E;
  kindOf(value: E): 'array' | 'object' | 'other';
  /** Reports whether an array or object is empty. */
  isEmpty(value: E): boolean;
  /** Joins values into one run of items for array. */
  join(values: E[]): E;
  /** Returns an array of count items, given as values or as runs of join. */
  array(items: E[], count: number): E;
  /** Returns a message that begins with the package's own values, which are plain data, and ends with values that are already encoded. */
  message(fields: unknown[], values: readonly E[]): E;
  /** Returns the number of bytes. */
  size(value: E): number;
  /** Reports whether a value has at most limit bytes. It may be quicker than size. */
  fits(value: E, limit: number): boolean;
  /** Returns a message as its receiver would get it. */
  asReceived(message: E): R;
  decode(data: R): any[];
}
