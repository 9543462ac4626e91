// The attributes of a caller or publisher, as verified by the router.
'use strict';

const NONE = Object.freeze(Object.create(null));

/**
 * Copies the detail caller_attributes or publisher_attributes. The copy has no prototype, because an attribute may be named constructor.
 * @param {Record<string, string> | undefined} detail
 * @returns {Readonly<Record<string, string>>}
 */
function toAttributes(detail) {
  return detail ? Object.assign(Object.create(null), detail) : NONE;
}

module.exports = { toAttributes };
