// A page imports this module for the option `serializer: 'msgpack'`. It exports nothing.
export {};
