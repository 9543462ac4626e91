// The verified facts about a caller or publisher.
'use strict';

const NONE = Object.freeze(Object.create(null));

/**
 * Returns the attributes in a detail. They have no prototype, because an attribute may be named constructor.
 * @param {Record<string, string> | undefined} detail
 * @returns {Readonly<Record<string, string>>}
 */
function toAttributes(detail) {
  return detail ? Object.assign(Object.create(null), detail) : NONE;
}

module.exports = { toAttributes };
