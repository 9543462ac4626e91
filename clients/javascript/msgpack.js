// A page imports this module for the option serializer: 'msgpack'. Node.js loads MessagePack by itself.
'use strict';
const { msgpack } = require('./lib/msgpack');
const { loaded } = require('./lib/serializers');

loaded.set('msgpack', msgpack);
