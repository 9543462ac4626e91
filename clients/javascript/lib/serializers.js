// Chooses the serialization. A page gets MessagePack only by importing it, so that other pages have a smaller bundle.
'use strict';
const { checkChoice } = require('./checks');
const { json } = require('./json');
const { platform } = require('./node/index');

/** @import { Serializer } from './serializer' */

/** The serializers that the program has loaded, by name. @type {Map<string, Serializer>} */
const loaded = new Map([['json', json]]);

/**
 * @param {string} source the option or variable that has the name
 * @param {string} name
 */
function findSerializer(source, name) {
  checkChoice(source, name, ['json', 'msgpack']);
  const serializer = loaded.get(name) ?? platform.loadMessagePack?.();
  if (!serializer) throw new TypeError(`${source}: "${name}" needs import 'wamp-service/msgpack' in a browser`);
  return serializer;
}

module.exports = { findSerializer, loaded };
